import { describeCluster } from "../../../client/admin/brokers.ts";
import { ConfigResourceType } from "../../../client/admin/config-values.ts";
import { describeConfigs } from "../../../client/admin/configs.ts";
import { listTopics, type TopicDescription } from "../../../client/admin/describe-topics.ts";
import { describeLogDirs } from "../../../client/admin/log-dirs.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { KafkaError } from "../../../client/errors.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { clusterHealth } from "../../specs/cluster.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { bytesText, countText, printItems } from "../../output/listing.ts";
import { optionalResponse } from "../../terminal/problem.ts";
import type { HealthItem } from "../../shapes/cluster.ts";
import { wrap } from "../../output/wrap.ts";
import { paintFor, type Paint, type Terminal } from "../../terminal/terminal.ts";
import { NO_CONTROLLER, quorumHealth } from "./quorum-health.ts";

/** Time between two checks with `--wait`. */
const CHECK_EVERY_MS = 500;
/** A volume with a smaller share of free space gives a warning. */
const FREE_SHARE_MIN = 0.1;

/** `moldau cluster health`. */
export function run(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof clusterHealth>,
): Promise<ExitCode> {
  const waitMs = options.wait ?? 0;
  const { clock } = terminal.platform;
  return withCluster(terminal, options, async (cluster) => {
    const untilMs = clock.monotonicMs() + waitMs;
    let items = await examine(cluster, waitMs > 0);
    while (isBroken(items) && clock.monotonicMs() < untilMs) {
      await new Promise<void>((resolve) => clock.setTimer(CHECK_EVERY_MS, resolve));
      items = await examine(cluster, true);
    }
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
  });
}

function isBroken(items: readonly HealthItem[]): boolean {
  return items.some(({ status }) => status === "failed");
}

/** While it waits, a cluster that does not answer is not healthy yet. */
async function examine(cluster: Cluster, isWaiting: boolean): Promise<HealthItem[]> {
  try {
    if (cluster.isOfControllers) return [await quorumHealth(cluster, isWaiting)];
    const [topics, directories] = await Promise.all([
      listTopics(cluster, { includeInternal: true }),
      directoriesHealth(cluster),
    ]);
    const writes = await writesHealth(cluster, topics);
    // These come last: without a controller they hold up other requests on their connection.
    const quorum = await quorumHealth(cluster, isWaiting);
    const brokers =
      quorum.detail === NO_CONTROLLER
        ? item("brokers", "unknown", "not known without a controller")
        : await brokersHealth(cluster);
    return [brokers, ...topicsHealth(topics), ...writes, ...directories, quorum];
  } catch (thrown) {
    const isPassing =
      thrown instanceof KafkaError && (thrown.retriable || thrown.code === "TIMED_OUT");
    if (!isWaiting || !isPassing) throw thrown;
    return [item("brokers", "failed", thrown.message)];
  }
}

/** Partitions that refuse records of producers with acks=all. */
async function writesHealth(
  cluster: Cluster,
  topics: readonly TopicDescription[],
): Promise<HealthItem[]> {
  const behind = topics.filter(({ partitions }) => partitions.some(isBehind));
  if (behind.length === 0) return [];
  const resources = behind.map(({ name }) => ({ type: ConfigResourceType.topic, name }));
  const configs = await optionalResponse(describeConfigs(cluster, resources));
  const closed = behind.flatMap(({ name, partitions }, index) => {
    const entry = configs?.[index]?.value?.find((one) => one.name === "min.insync.replicas");
    const least = Number(entry?.value ?? 1);
    return partitions
      .filter(({ isr }) => isr.length < least)
      .map(({ partition }) => `${name}-${partition}`);
  });
  if (closed.length === 0) return [];
  const detail = `${countText(closed.length, "partition")} with fewer replicas in sync than min.insync.replicas, which refuse acks=all`;
  return [item("writes", "failed", detail, closed)];
}

function isBehind({ leader, isr, replicas }: TopicDescription["partitions"][number]): boolean {
  return leader !== null && isr.length < replicas.length;
}

function item(
  check: string,
  status: HealthItem["status"],
  detail: string,
  items: readonly string[] = [],
): HealthItem {
  return { check, status, detail, items };
}

async function brokersHealth(cluster: Cluster): Promise<HealthItem> {
  const described = await describeCluster(cluster, { includeFencedBrokers: true });
  const fenced = described.brokers.filter(({ isFenced }) => isFenced).map(({ id }) => String(id));
  const alive = described.brokers.length - fenced.length;
  if (described.controllerId === null) {
    return item("brokers", "failed", `${countText(alive, "broker")}, but no controller`);
  }
  if (fenced.length > 0) {
    return item("brokers", "warning", `${fenced.length} registered, but not in service`, fenced);
  }
  return item("brokers", "ok", `${countText(alive, "broker")} in service`);
}

function topicsHealth(topics: readonly TopicDescription[]): HealthItem[] {
  const all = topics.flatMap(({ name, partitions }) =>
    partitions.map((partition) => ({ name: `${name}-${partition.partition}`, ...partition })),
  );
  const names = (wanted: (one: (typeof all)[number]) => boolean): string[] =>
    all.filter(wanted).map(({ name }) => name);
  const leaderless = names(({ leader }) => leader === null);
  const behind = names(isBehind);
  const astray = names(({ leader, replicas }) => leader !== null && leader !== replicas[0]);
  const count = countText(all.length, "partition");
  return [
    leaderless.length > 0
      ? item(
          "leaders",
          "failed",
          `${countText(leaderless.length, "partition")} without a leader`,
          leaderless,
        )
      : item("leaders", "ok", `${count}, each with a leader`),
    behind.length > 0
      ? item(
          "replicas",
          "failed",
          `${countText(behind.length, "partition")} with replicas out of sync`,
          behind,
        )
      : item(
          "replicas",
          "ok",
          leaderless.length > 0 ? "in sync where there is a leader" : "all in sync",
        ),
    ...(astray.length > 0
      ? [item("balance", "warning", `${astray.length} not led by the preferred replica`, astray)]
      : []),
  ];
}

async function directoriesHealth(cluster: Cluster): Promise<HealthItem[]> {
  const answers = await optionalResponse(describeLogDirs(cluster, null));
  if (answers === undefined) return [item("directories", "unknown", "not reported by the brokers")];
  const dirs = answers.flatMap(({ value }) =>
    (value?.logDirs ?? []).map((dir) => ({ ...dir, name: `${value?.brokerId}:${dir.path}` })),
  );
  const offline = dirs.filter(({ error }) => error !== undefined).map(({ name }) => name);
  if (offline.length > 0) {
    return [item("directories", "failed", `${offline.length} offline`, offline)];
  }
  const full = dirs.filter(
    ({ totalBytes, usableBytes }) =>
      totalBytes !== null && usableBytes !== null && usableBytes < totalBytes * FREE_SHARE_MIN,
  );
  if (full.length > 0) {
    const names = full.map(
      ({ name, usableBytes }) => `${name} (${bytesText(usableBytes ?? 0)} free)`,
    );
    return [item("directories", "warning", `${full.length} nearly full`, names)];
  }
  const silent = answers.filter(({ value }) => value === undefined).length;
  if (silent > 0) {
    return [item("directories", "unknown", `not reported by ${countText(silent, "broker")}`)];
  }
  return [
    item(
      "directories",
      "ok",
      `${countText(dirs.length, "directory").replace(/ys$/, "ies")} online`,
    ),
  ];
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
  const width = Math.max(...items.map(({ check }) => check.length));
  const lines = items.map(({ check, status, detail, items: of }) => {
    const mark = paint[COLORS[status]](MARKS[status]);
    const named = wide ? of : of.slice(0, NAMED_MAX);
    const more = of.length > named.length ? ` and ${of.length - named.length} more` : "";
    const indent = " ".repeat(width + 4);
    const columns = Math.max(COLUMNS_MIN, (terminal.stdout.columns ?? COLUMNS) - indent.length);
    const list = wrap(named.join(" ") + more, columns).map((line) => indent + paint.dim(line));
    return [`${mark} ${check.padEnd(width)}  ${detail}`, ...list, ""].join("\n");
  });
  return `${lines.join("")}\n${verdict(paint, items)}\n`;
}

function verdict(paint: Paint, items: readonly HealthItem[]): string {
  if (isBroken(items)) return paint.red("The cluster is not healthy.");
  const hasWarnings = items.some(({ status }) => status === "warning");
  return hasWarnings
    ? paint.yellow("The cluster is healthy, with warnings.")
    : paint.green("The cluster is healthy.");
}
