import { ANSWER_MS_MAX, clusterFacts } from "../../../client/admin/health/cluster-facts.ts";
import { healthOf } from "../../../client/admin/health/cluster-health.ts";
import { checkWith, type HealthProblem } from "../../../client/admin/health/health-check.ts";
import { leftoversOf } from "../../../changes/placement/leftovers.ts";
import { isTransientFailure, Observer } from "../../../changes/placement/loop/observer.ts";
import { expectedError } from "../../../client/admin/requests/settle.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { KafkaError } from "../../../client/errors.ts";
import { largest } from "../../../core/lists.ts";
import { sleep } from "../../../platform/waiting.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { clusterHealth } from "../../specs/cluster.ts";
import { connectCall, timeoutMsOf, withCluster } from "../../connection/with-cluster.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { printItems } from "../../output/listing.ts";
import type { HealthItem } from "../../shapes/cluster.ts";
import { wrap } from "../../output/wrap.ts";
import { paintFor, type Paint, type Terminal } from "../../terminal/terminal.ts";

/** Time between two checks with `--wait`. */
const CHECK_EVERY_MS = 500;
const LEFTOVERS = "moves-left";

/** `moldau cluster health`. */
export function run(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof clusterHealth>,
): Promise<ExitCode> {
  const waitMs = options.wait ?? 0;
  const { clock } = terminal.platform;
  const untilMs = clock.monotonicMs() + waitMs;
  // The broker at the bootstrap address may be the one that restarts.
  const call =
    waitMs > (options.timeout ?? 0)
      ? { timeoutMs: Math.max(waitMs, timeoutMsOf(options)), patienceMs: waitMs }
      : connectCall(options);
  const report = async (cluster: Cluster): Promise<ExitCode> => {
    let items = await examine(cluster, waitMs > 0);
    while (isBroken(items) && clock.monotonicMs() < untilMs) {
      await sleep(clock, CHECK_EVERY_MS);
      items = await examine(cluster, true);
    }
    if (!isBroken(items)) items = [...items, ...(await examineLeftovers(cluster))];
    const listing = {
      items,
      id: ({ check }: HealthItem) => check,
      empty: "",
      columns: [
        { title: "check", of: ({ check }: HealthItem) => check },
        { title: "status", of: ({ status }: HealthItem) => status },
        { title: "detail", of: ({ detail }: HealthItem) => detail },
        { title: "items", of: ({ items: of }: HealthItem) => of.join(" ") },
      ],
    };
    await printItems(terminal, options, listing, (wide) => inWords(terminal, items, wide));
    return isBroken(items) ? ExitCode.failed : ExitCode.ok;
  };
  // A connection to a node that hangs would otherwise keep the process alive after the report.
  return withCluster(
    terminal,
    { ...options, timeout: options.timeout ?? ANSWER_MS_MAX },
    report,
    call,
  );
}

function isBroken(items: readonly HealthItem[]): boolean {
  return items.some(({ status }) => status === "failed");
}

/** While it waits, a cluster that does not answer is not healthy yet. */
async function examine(cluster: Cluster, isWaiting: boolean): Promise<HealthItem[]> {
  try {
    const checks = healthOf(await clusterFacts(cluster), { needsAllVoters: isWaiting });
    return checks.map((check) => ({ ...check, problems: check.problems.map(problemText) }));
  } catch (thrown) {
    const isPassing =
      thrown instanceof KafkaError && (thrown.retriable || thrown.code === "TIMED_OUT");
    if (!isWaiting || !isPassing) throw thrown;
    return [
      { check: "brokers", status: "failed", detail: thrown.message, items: [], problems: [] },
    ];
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
  return [{ ...checkWith(LEFTOVERS, problems, []), problems: problems.map(problemText) }];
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
    const named = wide ? of : of.slice(0, NAMED_MAX);
    const more = of.length > named.length ? ` and ${of.length - named.length} more` : "";
    const indent = " ".repeat(width + 4);
    const columns = Math.max(COLUMNS_MIN, (terminal.stdout.columns ?? COLUMNS) - indent.length);
    const list = wrap(named.join(" ") + more, columns).map((line) => indent + paint.dim(line));
    return [`${mark} ${check.padEnd(width)}  ${detail}`, ...list, ""].join("\n");
  });
  const lineWidth = Math.max(COLUMNS_MIN, terminal.stdout.columns ?? COLUMNS);
  const paragraphs = items
    .flatMap(({ problems }) => problems)
    .map((text) => `${wrap(text, lineWidth).join("\n")}\n\n`);
  return `${lines.join("")}\n${paragraphs.join("")}${verdict(paint, items)}\n`;
}

function verdict(paint: Paint, items: readonly HealthItem[]): string {
  if (isBroken(items)) return paint.red("The cluster is not healthy.");
  const hasWarnings = items.some(({ status }) => status === "warning");
  return hasWarnings
    ? paint.yellow("The cluster is healthy, with warnings.")
    : paint.green("The cluster is healthy.");
}
