import { presentDigests, readAppliedAcls, rememberAcls } from "../../../apply/applied-acls.ts";
import { applyChanges } from "../../../apply/apply-changes.ts";
import type { Change as Planned, ChangeOutcome } from "../../../apply/change.ts";
import { checkChanges } from "../../../apply/check-changes.ts";
import { observe } from "../../../apply/observe.ts";
import { planChanges } from "../../../apply/plan.ts";
import { readDeclaration } from "../../../apply/read-declaration.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { identityOf } from "../../connection/identity.ts";
import { registryOf } from "../../connection/registry.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { userFiles } from "../../files/read-file.ts";
import type { apply } from "../../specs/apply.ts";
import type { Options } from "../../specs/command-spec.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { Problem, problemOf, usageProblem } from "../../terminal/problem.ts";
import { paintFor, write, type Terminal } from "../../terminal/terminal.ts";
import type { Change } from "../change-plan.ts";
import { carryOutWithUndo, ownSubject } from "../undo.ts";

interface Item extends Change {
  readonly planned: Planned;
}

/** `moldau apply`. */
export async function run(
  terminal: Terminal,
  [file = ""]: readonly string[],
  options: Options<typeof apply>,
): Promise<ExitCode> {
  const { check, "prune-acls": pruneAcls } = options;
  if (options["bootstrap-controller"] !== undefined) {
    throw usageProblem("this command needs brokers", "use -b in place of --bootstrap-controller");
  }
  if (options.export) {
    if (check || pruneAcls)
      throw usageProblem("--export cannot be used with --check or --prune-acls");
    return (await import("./apply-export.ts")).runExport(terminal, file, options);
  }
  const declaration = await readDeclaration(file, userFiles);
  const registry =
    declaration.subjects.length === 0 ? undefined : await registryOf(terminal, options);
  return withCluster(terminal, options, async (cluster, properties) => {
    const target = { cluster, registry };
    const pruning = pruneAcls
      ? { pruneAcls, identity: await identityOf(properties, terminal.platform) }
      : {};
    const plan = planChanges(declaration, await observe(target, declaration), pruning);
    // Brokers validate only for users who may make the change, and `--check` must work for users who only read.
    const changes = check ? plan : await checkChanges(target, plan);
    const refusal = refusalOf(changes);
    const isDry = check || options["dry-run"];
    if (refusal !== undefined && !isDry) throw refusal;
    const label = paintFor(terminal, terminal.stderr).yellow("warning:");
    for (const change of changes) {
      if (change.kind === "topic" && change.deferral !== undefined)
        await write(terminal.stderr, `${label} ${change.deferral}\n`);
    }
    const outcomes = new Map<Planned, ChangeOutcome | undefined>();
    const exitCode = await carryOutWithUndo(terminal, { ...options, "dry-run": isDry }, cluster, {
      changes: changes.map(itemOf),
      subjectsOf: (item) => (item.planned.risks.length > 0 ? ownSubject(item) : []),
      async apply(open) {
        const planned = open.map((item) => item.planned);
        const results = await applyChanges(target, planned);
        for (const [index, change] of planned.entries()) outcomes.set(change, results[index]);
        return results;
      },
    });
    // After a refused confirmation there is no outcome, and nothing may be written.
    if (!isDry && (outcomes.size > 0 || exitCode === ExitCode.ok))
      await recordAcls(terminal, cluster, presentDigests(changes, outcomes));
    if (check)
      return changes.every(({ isUnchanged }) => isUnchanged) ? ExitCode.ok : ExitCode.failed;
    // Nothing is partly done in a dry run, so its exit code is that of the real run.
    return refusal?.exitCode ?? exitCode;
  });
}

/** Records ACLs in the cluster, so that a start with `--apply` does not create them again after they are revoked. */
async function recordAcls(
  terminal: Terminal,
  cluster: Cluster,
  digests: readonly string[],
): Promise<void> {
  if (digests.length === 0) return;
  try {
    const applied = await readAppliedAcls(cluster);
    if (applied === undefined) return;
    await rememberAcls(
      cluster,
      digests.filter((digest) => !applied.has(digest)),
    );
  } catch (thrown) {
    const { code, message, exitCode } = problemOf(thrown);
    const risk =
      "If Moldau brokers start with --apply, a restart can create them again after they are revoked.";
    if (exitCode !== ExitCode.notAuthorised) {
      throw new Problem(code, `the ACLs exist, but are not recorded: ${message}`, {
        remedy: `Run the command again. ${risk}`,
        exitCode: ExitCode.partial,
      });
    }
    const label = paintFor(terminal, terminal.stderr).yellow("warning:");
    const cause = "that needs describe-configs and alter-configs on the cluster";
    await write(terminal.stderr, `${label} The ACLs are not recorded, because ${cause}. ${risk}\n`);
  }
}

function itemOf(planned: Planned): Item {
  const { kind, name, action, differences, risks, refusal, isUnchanged } = planned;
  const item = { kind, name, action, differences, loss: risks, planned };
  if (refusal !== undefined) return { ...item, settled: { result: "failed", error: refusal } };
  return isUnchanged ? { ...item, settled: { result: "unchanged" } } : item;
}

/** All refusals as one problem. */
function refusalOf(changes: readonly Planned[]): Problem | undefined {
  const [first, ...others] = [...new Set(changes.flatMap(({ refusal }) => refusal ?? []))].map(
    problemOf,
  );
  if (first === undefined) return undefined;
  const { code, message, remedy, exitCode } = first;
  return new Problem(code, message, { remedy, exitCode, others });
}
