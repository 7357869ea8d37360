import {
  describeBrokersAt,
  type BrokerDescription,
} from "../../../../libraries/client/calls/brokers.ts";
import { damagedLogs, damageProblems } from "../../../admin/health/damage-health.ts";
import { named } from "../../../admin/health/health-check.ts";
import { askScrubber, scrubNode, type NodeScrub } from "../../../admin/scrub.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { bytesText, durationText } from "../../../../common/core/quantity-text.ts";
import type { DamageReport } from "../../../../common/protocol/damage-report.ts";
import { dryRunOption, brokerOption } from "../../command-line/common-options.ts";
import { flag } from "../../command-line/option.ts";
import { warnWith } from "../../command-line/flag-rules.ts";
import { printItems } from "../../output/listing.ts";
import { field, nullable, shape, type ItemOf } from "../../output/shape.ts";
import type { Column } from "../../output/table.ts";
import { reportDryRun } from "../../terminal/dry-run.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { printProblem, Problem } from "../../terminal/problem.ts";
import { drawProgress, progressBar } from "../../terminal/progress.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { queryCommand } from "../query-command.ts";

const scrubShape = shape("Scrub", "the running or last scrub of one node", {
  nodeId: field.integer("id of the node"),
  state: field.choice(
    ["running", "complete", "never run", "unknown"],
    "unknown if the node does not report it",
  ),
  scrubbedBytes: nullable(field.integer("bytes of partitions that the scrub has verified")),
  totalBytes: nullable(field.integer("bytes that it has to verify")),
  found: nullable(field.integer("damaged files that it has found, even if they are repaired now")),
  damaged: nullable(field.list(field.text(""), "up to 100 partitions that are damaged now")),
  repairs: nullable(field.integer("repairs since the start of the node")),
  completeAgeMs: nullable(field.integer("time since the last complete scrub ended")),
  intervalMs: nullable(field.integer("time between scheduled scrubs; 0 if they are off")),
  error: nullable(field.text("why the state is unknown")),
});

type ScrubRow = ItemOf<typeof scrubShape>;

export const clusterScrub = queryCommand({
  name: "cluster scrub",
  about: "Verify all stored records now, so that damaged files are found and repaired",
  options: {
    broker: brokerOption("only this node"),
    status: flag({ about: "show the running or last scrub without starting one" }),
    "no-wait": flag({ about: "do not wait for the end of the scrub" }),
    ...dryRunOption,
  },
  examples: [
    ["moldau cluster scrub", "all brokers; exit code 1 if damage remains"],
    ["moldau cluster scrub --status", "progress, and the age of the last complete scrub"],
  ],
  shape: scrubShape,
  rules: [warnWith("--no-wait", "--status")],
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const cluster = await connect();
    const nodes = await chosenNodes(cluster, options.broker);
    const startsScrub = !options.status && !options["dry-run"];
    const results = await (startsScrub && !options["no-wait"]
      ? scrubWithProgress(terminal, cluster, nodes)
      : Promise.all(nodes.map((node) => askScrubber(cluster, node, { startsScrub }))));
    if (options["dry-run"] && !options.status) {
      const steps = results.map(({ nodeId, error }) =>
        error === undefined ? `scrub node ${nodeId}` : `skip node ${nodeId}: ${error}`,
      );
      return reportDryRun(terminal, steps);
    }
    const items = results.map(scrubRow);
    await printItems(terminal, options, {
      items,
      id: ({ nodeId }) => String(nodeId),
      columns,
    });
    const asJson = options.output === "json" || options.output === "ndjson";
    for (const problem of results.flatMap(problemsOf)) printProblem(terminal, problem, asJson);
    const known = results.filter(({ report }) => report !== undefined);
    if (known.length === 0 || known.flatMap(problemsOf).length > 0) return ExitCode.failed;
    return known.length < items.length ? ExitCode.partial : ExitCode.ok;
  },
});

async function chosenNodes(
  cluster: Cluster,
  only: number | undefined,
): Promise<readonly BrokerDescription[]> {
  const deadline = cluster.deadline();
  const { brokers } = await deadline.retry(async () =>
    describeBrokersAt(cluster, await cluster.anyConnection(deadline), deadline, {
      includeFencedBrokers: true,
    }),
  );
  const chosen = brokers.filter(({ id }) => only === undefined || id === only);
  if (only === undefined || chosen.length > 0) return chosen;
  throw new Problem(
    "MLD3012",
    `${only} is none of the nodes ${brokers.map(({ id }) => id).join(", ")}`,
    {
      exitCode: ExitCode.notFound,
      remedy:
        "reach brokers with -b, and nodes that are only controllers with --bootstrap-controller",
    },
  );
}

async function scrubWithProgress(
  terminal: Terminal,
  cluster: Cluster,
  nodes: readonly BrokerDescription[],
): Promise<NodeScrub[]> {
  const latest = new Map<number, DamageReport["scrub"]>();
  const show = (id: number, { scrub }: DamageReport): void => {
    if (latest.size === 0)
      drawProgress(terminal, "The nodes finish the scrub even if you stop this command.\n");
    const all = [...latest.set(id, scrub).values()];
    const done = all.reduce((sum, { scrubbedBytes }) => sum + scrubbedBytes, 0);
    const total = all.reduce((sum, { totalBytes }) => sum + totalBytes, 0);
    const state = all.some(({ isRunning }) => isRunning)
      ? `${bytesText(done)} of ${bytesText(total)}`
      : "verified; waiting for any repairs";
    drawProgress(terminal, `${progressBar(total === 0 ? 1 : done / total)}  ${state}`);
  };
  try {
    return await Promise.all(
      nodes.map((node) => scrubNode(cluster, node, (report) => show(node.id, report))),
    );
  } finally {
    drawProgress(terminal, "");
  }
}

function problemsOf({ nodeId, report, error }: NodeScrub): Problem[] {
  if (report === undefined)
    return [new Problem("MLD1045", `the state of node ${nodeId} is unknown: ${error}`)];
  const damaged = damageProblems(nodeId, report).map(
    ({ title, why, remedy }) => new Problem("MLD1044", `${title}. ${why}`, { remedy }),
  );
  const offline = report.offlineDirectories.map(
    (path) =>
      new Problem("MLD1008", `node ${nodeId} cannot verify ${path}, which is offline`, {
        remedy: "check the disk and the node's log, then restart the node",
      }),
  );
  return [...damaged, ...offline];
}

function scrubRow({ nodeId, report, error }: NodeScrub): ScrubRow {
  const scrub = report?.scrub;
  const completeAgeMs = scrub === undefined || scrub.completeAgeMs < 0 ? null : scrub.completeAgeMs;
  const pass = scrub?.isRunning === true || completeAgeMs !== null ? scrub : undefined;
  const idle = completeAgeMs === null ? "never run" : "complete";
  return {
    nodeId,
    state: scrub === undefined ? "unknown" : scrub.isRunning ? "running" : idle,
    scrubbedBytes: pass?.scrubbedBytes ?? null,
    totalBytes: pass?.totalBytes ?? null,
    found: pass?.damagedFiles ?? null,
    damaged: report === undefined ? null : damagedLogs(report),
    repairs: report?.repairs ?? null,
    completeAgeMs,
    intervalMs: scrub?.intervalMs ?? null,
    error: error ?? null,
  };
}

const columns: readonly Column<ScrubRow>[] = [
  { field: "nodeId", title: "node", right: true },
  { field: "state" },
  {
    field: "scrubbedBytes",
    title: "verified",
    text: ({ state, scrubbedBytes, totalBytes }) =>
      scrubbedBytes === null
        ? null
        : bytesText(scrubbedBytes) +
          (state === "running" ? ` of ${bytesText(totalBytes ?? 0)}` : ""),
    right: true,
  },
  { field: "totalBytes", programsOnly: true },
  { field: "found", right: true },
  {
    title: "still damaged",
    field: "damaged",
    of: ({ damaged }) => damaged?.join(" "),
    text: ({ damaged }) => (damaged === null ? "unknown" : named(damaged) || "none"),
    color: ({ damaged }) => (damaged !== null && damaged.length > 0 ? "red" : undefined),
  },
  { field: "repairs", right: true, wide: true },
  {
    field: "completeAgeMs",
    title: "last complete",
    text: ({ completeAgeMs }) =>
      completeAgeMs === null ? null : `${durationText(completeAgeMs)} ago`,
  },
  {
    field: "intervalMs",
    title: "interval",
    text: ({ intervalMs }) => (intervalMs === 0 ? "off" : intervalMs && durationText(intervalMs)),
  },
  { field: "error", programsOnly: true },
];
