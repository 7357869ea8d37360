import { listNames } from "../../../../common/core/quantity-text.ts";
import { leftoversOf } from "../../../changes/placement/leftovers.ts";
import { isTransientFailure, Observer } from "../../../changes/placement/loop/observer.ts";
import {
  ANSWER_MS_MAX,
  clusterFacts,
  type NodeFacts,
} from "../../../admin/health/cluster-facts.ts";
import { healthOf } from "../../../admin/health/cluster-health.ts";
import {
  checkWith,
  plainCheck,
  type HealthCheck,
  type HealthProblem,
} from "../../../admin/health/health-check.ts";
import { pendingChecks } from "../../../admin/health/pending-checks.ts";
import { PERMISSION_CHECK, permissionHealth } from "../../../admin/health/permission-health.ts";
import { strayHealth } from "../../../admin/health/stray-health.ts";
import { expectedError } from "../../../../libraries/client/calls/requests/settle.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { KafkaError } from "../../../../libraries/client/errors/errors.ts";
import { largest } from "../../../../common/core/lists.ts";
import { finalCommand } from "../../../../common/core/shell-word.ts";
import { sleep } from "../../../../common/platform/waiting.ts";
import { duration, flag } from "../../command-line/option.ts";
import { connectCall, timeoutMsOf, withCluster } from "../../connection/with-cluster.ts";
import { printItems } from "../../output/listing.ts";
import { field, shape, type ItemOf } from "../../output/shape.ts";
import { wrap } from "../../output/wrap.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { loggedInUser } from "../../terminal/logged-in-user.ts";
import { paintFor, type Terminal } from "../../terminal/terminal.ts";
import { queryCommand } from "../query-command.ts";
import { refuseWith } from "../../command-line/flag-rules.ts";

/** Time between two checks with `--wait`. */
const CHECK_EVERY_MS = 500;
const LEFTOVERS = "moves-left";

const healthShape = shape("Health", "the result of one check", {
  check: field.text("such as leaders, replicas, directories"),
  status: field.choice(
    ["ok", "warning", "failed", "unknown"],
    "unknown if brokers do not report it",
  ),
  detail: field.text("the result in words"),
  items: field.list(field.text(""), "affected partitions, brokers or directories"),
  problems: field.list(field.text(""), "each problem with its reason and its remedy"),
});

type HealthItem = ItemOf<typeof healthShape>;

interface Findings {
  readonly items: readonly HealthItem[];
  readonly nodes: readonly NodeFacts[];
  /** The names of the unknown checks that will become known by themselves. */
  readonly pending: readonly string[];
}

export const clusterHealth = queryCommand({
  name: "cluster health",
  about: "Check leaders, replicas, directories, controllers and damage",
  options: {
    wait: duration({ takes: "duration", about: "wait this long for the cluster to be healthy" }),
    strict: flag({
      about: "fail on warnings too, such as an outdated backup (default, except with --wait)",
    }),
    "no-strict": flag({ about: "do not fail on warnings" }),
  },
  rules: [refuseWith("--no-strict", "--strict")],
  examples: [
    ["moldau cluster health", "exit code 0 if healthy, 1 if not"],
    ["moldau cluster health --wait 2m", "for scripts that restart brokers"],
    ["moldau cluster health --strict --wait 5m", "for cron jobs"],
  ],
  shape: healthShape,
  run({ terminal, options }): Promise<ExitCode> {
    const waitMs = options.wait ?? 0;
    const isStrict = options.strict || (options.wait === undefined && !options["no-strict"]);
    const { clock } = terminal.platform;
    const untilMs = clock.monotonicMs() + waitMs;
    // The broker at the bootstrap address may be the one that restarts.
    const call =
      waitMs > (options.timeout ?? 0)
        ? { timeoutMs: Math.max(waitMs, timeoutMsOf(options)), patienceMs: waitMs }
        : connectCall(options);
    const report = async (cluster: Cluster): Promise<ExitCode> => {
      const doubted = (found: Findings): string[] =>
        isStrict ? strictFailures(found, waitMs > 0) : [];
      const fails = (found: Findings): boolean =>
        isBroken(found.items) || doubted(found).length > 0;
      const user = loggedInUser(terminal);
      let findings = await examine(cluster, user, waitMs > 0);
      while ((fails(findings) || findings.pending.length > 0) && clock.monotonicMs() < untilMs) {
        await sleep(clock, CHECK_EVERY_MS);
        findings = await examine(cluster, user, true);
      }
      const items = [
        ...findings.items,
        ...(await strayHealth(cluster, findings.nodes)).map(itemOf),
      ];
      const listing = {
        items,
        id: ({ check }: HealthItem) => check,
        columns: [
          { title: "check", of: ({ check }: HealthItem) => check },
          { title: "status", of: ({ status }: HealthItem) => status },
          { title: "detail", of: ({ detail }: HealthItem) => detail },
          { title: "items", of: ({ items: of }: HealthItem) => of.join(" ") },
        ],
      };
      await printItems(
        terminal,
        options,
        listing,
        (wide) =>
          `${inWords(terminal, items, wide)}${verdict(terminal, findings, doubted(findings))}\n`,
      );
      return fails(findings) ? ExitCode.failed : ExitCode.ok;
    };
    // A connection to a node that hangs would otherwise keep the process alive after the report.
    return withCluster(
      terminal,
      { ...options, timeout: options.timeout ?? ANSWER_MS_MAX },
      report,
      call,
    );
  },
});

function isBroken(items: readonly HealthItem[]): boolean {
  return items.some(({ status }) => status === "failed");
}

/**
 * A broker reports its backup together with its directories. If either is unknown, the backup may be out of date. A new
 * cluster's first recovery point counts only after a wait, because a backup that fails causes a warning. So does an imbalance
 * of leaders that the controller corrects, because each restart leaves one.
 */
function strictFailures({ items, nodes, pending }: Findings, hasWaited: boolean): string[] {
  const isPassing = (check: string): boolean =>
    check === "balance" && !hasWaited && returnsLeaders(nodes);
  const isNeeded = (check: string): boolean =>
    check === "directories" || (check === "backup" && (hasWaited || !pending.includes(check)));
  return items
    .filter(
      ({ check, status }) =>
        (status === "warning" && !isPassing(check)) || (status === "unknown" && isNeeded(check)),
    )
    .map(({ check }) => check);
}

/** Only brokers that are controllers too report this setting. Otherwise its default counts. */
function returnsLeaders(nodes: readonly NodeFacts[]): boolean {
  return !nodes
    .flatMap(({ settings }) => settings?.shared ?? [])
    .some(({ name, value }) => name === "auto.leader.rebalance.enable" && value === "false");
}

function itemOf(check: HealthCheck): HealthItem {
  return { ...check, problems: check.problems.map(problemText) };
}

/** While it waits, a cluster that does not answer is not healthy yet. */
async function examine(
  cluster: Cluster,
  user: string | undefined,
  isWaiting: boolean,
): Promise<Findings> {
  try {
    const facts = await clusterFacts(cluster);
    const checks = healthOf(facts, { needsAllVoters: isWaiting });
    const items = [...checks, ...permissionHealth(facts, user)].map(itemOf);
    const leftovers = isBroken(items) ? [] : await examineLeftovers(cluster);
    const pending = [
      ...pendingChecks(facts, checks),
      ...leftovers.filter(({ status }) => status === "unknown").map(({ check }) => check),
    ];
    return { items: [...items, ...leftovers], nodes: facts.nodes, pending };
  } catch (thrown) {
    const isPassing =
      thrown instanceof KafkaError && (thrown.retriable || thrown.code === "TIMED_OUT");
    if (!isWaiting || !isPassing) throw thrown;
    return {
      items: [itemOf(plainCheck("brokers", "failed", thrown.message))],
      nodes: [],
      pending: [],
    };
  }
}

/** Adds a check only if a throttle or a cordon is left. */
async function examineLeftovers(cluster: Cluster): Promise<HealthItem[]> {
  if (cluster.isOfControllers) return [];
  const observed = await new Observer(cluster).observe().catch(expectedError);
  if (observed instanceof KafkaError) {
    if (!isTransientFailure(observed)) return [];
    return [
      { check: LEFTOVERS, status: "unknown", detail: observed.message, items: [], problems: [] },
    ];
  }
  const problems = leftoversOf(observed).filter(({ severity }) => severity !== "info");
  if (problems.length === 0) return [];
  return [itemOf(checkWith(LEFTOVERS, problems, []))];
}

function problemText({ title, why, remedy, lastSeenMs }: HealthProblem): string {
  const seen =
    lastSeenMs === undefined
      ? ""
      : ` It was last seen at ${new Date(lastSeenMs).toISOString().replace(/\.\d+/, "")}.`;
  return `${title}. ${why}${seen} ${remedy}`;
}

const MARKS = { ok: "✓", warning: "!", failed: "✗", unknown: "?" } as const;
const COLORS = { ok: "green", warning: "yellow", failed: "red", unknown: "dim" } as const;
/** Items that are named; the others are counted. */
const NAMED_MAX = 10;
/** Width of a line if that of the terminal is unknown. */
const COLUMNS = 100;
const COLUMNS_MIN = 20;

function inWords(terminal: Terminal, items: readonly HealthItem[], wide: boolean): string {
  const paint = paintFor(terminal, terminal.stdout);
  const width = largest(items.map(({ check }) => check.length));
  const lines = items.map(({ check, status, detail, items: of }) => {
    const mark = paint[COLORS[status]](MARKS[status]);
    const named = listNames(of, wide ? Infinity : NAMED_MAX, " ");
    const indent = " ".repeat(width + 4);
    const columns = Math.max(COLUMNS_MIN, (terminal.stdout.columns ?? COLUMNS) - indent.length);
    const list = wrap(named, columns).map((line) => indent + paint.dim(line));
    return [`${mark} ${check.padEnd(width)}  ${detail}`, ...list, ""].join("\n");
  });
  const lineWidth = Math.max(COLUMNS_MIN, terminal.stdout.columns ?? COLUMNS);
  const paragraphs = items
    .flatMap(({ problems }) => problems)
    .map((text) => `${paragraphLines(text, lineWidth).join("\n")}\n\n`);
  return `${lines.join("")}\n${paragraphs.join("")}`;
}

/** A final command stays on one line, so that it can be pasted. */
function paragraphLines(text: string, width: number): string[] {
  const command = finalCommand(text);
  if (command === undefined) return wrap(text, width);
  return [...wrap(text.slice(0, -command.length).trimEnd(), width), `  ${command}`];
}

function verdict(
  terminal: Terminal,
  { items, pending }: Findings,
  failing: readonly string[],
): string {
  const paint = paintFor(terminal, terminal.stdout);
  if (isBroken(items)) return paint.red("The cluster is not healthy.");
  if (failing.length > 0)
    return paint.red(`Unless you pass --no-strict, these checks fail: ${failing.join(", ")}.`);
  if (items.some(({ check }) => check === PERMISSION_CHECK))
    return paint.yellow("No check has failed, but some were left out for lack of a permission.");
  if (pending.length > 0)
    return paint.yellow(
      `The cluster is healthy so far. These checks are not known yet: ${pending.join(", ")}.`,
    );
  const hasWarnings = items.some(({ status }) => status === "warning");
  return hasWarnings
    ? paint.yellow("The cluster is healthy, with warnings.")
    : paint.green("The cluster is healthy.");
}
