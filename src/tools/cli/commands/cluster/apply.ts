import { applyChanges } from "../../../apply/apply-changes.ts";
import { assessChanges } from "../../../apply/assess-changes.ts";
import type { ChangeOutcome, Change as Planned } from "../../../apply/change.ts";
import { checkChanges } from "../../../apply/check-changes.ts";
import type { Declaration } from "../../../apply/declaration.ts";
import { observe } from "../../../apply/observe.ts";
import { planChanges } from "../../../apply/plan.ts";
import { presentDigests } from "../../../apply/present-acls.ts";
import { readDeclaration } from "../../../apply/read-declaration.ts";
import { readAppliedAcls, rememberAcls } from "../../../changes/security/applied-acls.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { command } from "../../command-line/command.ts";
import {
  changeOptions,
  connectionOptions,
  outputOptions,
  shownRegistry,
  undoOption,
} from "../../command-line/common-options.ts";
import { flag } from "../../command-line/option.ts";
import { refuseWith } from "../../command-line/flag-rules.ts";
import { identityOf } from "../../connection/identity.ts";
import { registryOf } from "../../connection/registry.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { userFiles } from "../../files/read-file.ts";
import { collectGarbageEarly } from "../../start/v8-options.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { Problem, problemOf, usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { printWarnings } from "../../terminal/warnings.ts";
import { changeShape } from "../change-plan.ts";
import { carryOutWithUndo } from "../undo.ts";

const LARGE_FILE_BYTES = 128 * 1024;
const MANY_ITEMS = 5000;

export const apply = command({
  name: "apply",
  about: "Create and change topics, schemas and ACLs as a YAML file declares them",
  details:
    "It checks everything before the first change, leaves alone what the file does not name, and never deletes a topic or a schema. More partitions, shorter retention, another cleanup policy and pruning need confirmation.",
  args: [{ name: "<file>", about: "such as kafka.yaml", completes: "files" }],
  options: {
    check: flag({ about: "change nothing, and exit with 1 if the cluster differs from the file" }),
    "prune-acls": flag({ about: "remove the other ACLs of the principals that the file names" }),
    export: flag({ about: "write the file and its schema files from the cluster instead" }),
    ...changeOptions,
    ...undoOption,
    ...outputOptions,
    ...connectionOptions,
    ...shownRegistry,
  },
  examples: [
    ["moldau apply kafka.yaml --dry-run", "show the changes"],
    ["moldau apply kafka.yaml", "make them"],
    ["moldau apply kafka.yaml --check", "fail if anything differs"],
    ["moldau apply kafka.yaml --export", "write the file for an existing cluster"],
  ],
  changes: true,
  shape: changeShape,
  rules: [refuseWith("--export", "--check --prune-acls --allow-no-undo")],
  async run({ terminal, args: [file = ""], options }): Promise<ExitCode> {
    const { check, "prune-acls": pruneAcls } = options;
    if (options["bootstrap-controller"] !== undefined) {
      throw usageProblem("this command needs brokers", "use -b in place of --bootstrap-controller");
    }
    if (options.export)
      return (await import("./apply-export.ts")).runExport(terminal, file, options);
    const declaration = await readInLittleMemory(file);
    await printWarnings(
      terminal,
      declaration.principals.flatMap(({ warning }) => warning ?? []),
    );
    const registry =
      declaration.subjects.length === 0 ? undefined : await registryOf(terminal, options);
    return withCluster(terminal, options, async (cluster, properties) => {
      const target = { cluster, registry };
      const pruning = pruneAcls
        ? { pruneAcls, identity: await identityOf(properties, terminal.platform) }
        : {};
      const observed = await observe(target, declaration);
      const plan = planChanges(declaration, observed, pruning);
      // Brokers validate only for users who may make the change, and `--check` must work for users who only read.
      const changes = check ? plan : await checkChanges(target, plan);
      const refusal = refusalOf(changes);
      const isDry = check || options["dry-run"];
      if (refusal !== undefined && !isDry) throw refusal;
      await printWarnings(
        terminal,
        changes.flatMap((change) => (change.kind === "topic" ? (change.deferral ?? []) : [])),
      );
      const assessed = await assessChanges(cluster, changes, {
        declared: plan,
        acls: observed.acls,
      });
      const outcomes = new Map<Planned, ChangeOutcome | undefined>();
      const exitCode = await carryOutWithUndo(terminal, { ...options, "dry-run": isDry }, cluster, {
        ...assessed,
        async replan() {
          const now = await observe(target, declaration);
          const declared = planChanges(declaration, now, pruning);
          return assessChanges(cluster, declared, { declared, acls: now.acls });
        },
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
  },
});

async function readInLittleMemory(file: string): Promise<Declaration> {
  if ((userFiles.status(file)?.sizeBytes ?? 0) > LARGE_FILE_BYTES) collectGarbageEarly();
  const declaration = await readDeclaration(file, userFiles);
  // With aliases, a small file can declare much.
  const settings = declaration.topics.reduce((sum, { config }) => sum + 1 + config.size, 0);
  const acls = declaration.principals.reduce((sum, principal) => sum + principal.acls.length, 0);
  if (settings + acls > MANY_ITEMS) collectGarbageEarly();
  return declaration;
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
    const cause = "that needs describe-configs and alter-configs on the cluster";
    await printWarnings(terminal, [`The ACLs are not recorded, because ${cause}. ${risk}`]);
  }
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
