import { planFeatureUpdate } from "../../changes/cluster/feature-update.ts";
import { planUnregistration } from "../../changes/cluster/unregistration.ts";
import { planUncheckedVoterRemoval } from "../../changes/cluster/voter-change.ts";
import { describeFeatures, type FeatureUpdate } from "../../../libraries/client/calls/features.ts";
import { describeLogDirs } from "../../../libraries/client/calls/log-dirs.ts";
import { describeMetadataQuorum } from "../../../libraries/client/calls/quorum.ts";
import { messageOf } from "../../../common/core/errors.ts";
import {
  defaultFeatureLevel,
  features,
  METADATA_VERSION,
  METADATA_VERSION_LATEST,
  metadataVersionOfLevel,
  metadataVersionOfName,
} from "../../../server/metadata/features.ts";
import { command, type Options } from "../command-line/command.ts";
import { flag, pairs, text, texts, whole } from "../command-line/option.ts";
import { warnAlways, warnWithout } from "../command-line/flag-rules.ts";
import { stringifyJson } from "../output/listing.ts";
import { parseNumbers } from "../../changes/input/partitions.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { usageProblem } from "../terminal/problem.ts";
import { write } from "../terminal/terminal.ts";
import { quorumItem, type QuorumReplicaRow } from "../commands/cluster/quorum.ts";
import {
  kafkaCommand,
  kafkaOptions,
  needed,
  tabTable,
  validationFlag,
  withoutEffect,
} from "./options.ts";
import { runPlan, throwFirstError } from "./plans.ts";
import type { ClusterCall } from "../connection/with-cluster.ts";
import { ZERO_UUID } from "../../../common/core/uuid.ts";

export const kafkaLogDirs = kafkaCommand({
  name: "kafka-log-dirs",
  options: {
    ...kafkaOptions,
    describe: flag({ about: "show the contents of log directories" }),
    "broker-list": text({ takes: "ids", about: "only these brokers" }),
    "topic-list": text({ takes: "names", about: "only these topics" }),
  },
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const listed = options["broker-list"];
    const topics = new Set(
      (options["topic-list"] ?? "").split(",").filter((topic) => topic !== ""),
    );
    const cluster = await connect();
    const known = [...cluster.brokers.keys()].sort((a, b) => a - b);
    const ids = listed === undefined || listed === "" ? known : parseNumbers(listed);
    const missing = ids.filter((id) => !known.includes(id));
    if (missing.length > 0) {
      throw usageProblem(
        `there are no brokers ${missing.join(", ")}; the cluster has ${known.join(", ")}`,
      );
    }
    await write(terminal.stdout, "Querying brokers for log directories information\n");
    const outcomes = await describeLogDirs(cluster, ids);
    const brokers = outcomes.flatMap(({ value }) => (value === undefined ? [] : [value]));
    const json = {
      brokers: brokers.map(({ brokerId, logDirs }) => ({
        broker: brokerId,
        logDirs: logDirs.map(({ path, error, replicas }) => ({
          partitions: replicas
            .filter(({ topic }) => topics.size === 0 || topics.has(topic))
            .map(({ topic, partition, sizeBytes, offsetLag, isFuture }) => ({
              partition: `${topic}-${partition}`,
              size: sizeBytes,
              offsetLag,
              isFuture,
            })),
          error: error?.code ?? null,
          logDir: path,
        })),
      })),
      version: 1,
    };
    await write(
      terminal.stdout,
      `Received log directory information from brokers ${ids.join(",")}\n`,
    );
    await write(terminal.stdout, `${stringifyJson(json)}\n`);
    return ExitCode.ok;
  },
});

/** Formats the level of a feature like Kafka's tool. */
function levelText(feature: string, level: number | null): string {
  if (level === null) return "0";
  if (feature !== METADATA_VERSION) return String(level);
  return metadataVersionOfLevel(level)?.version ?? `UNKNOWN ${level}`;
}

export const kafkaFeaturesDescribe = kafkaCommand({
  name: "kafka-features describe",
  about: "Show features and their levels",
  options: {
    ...kafkaOptions,
    "node-id": withoutEffect("id"),
  },
  async run({ terminal, connect }): Promise<ExitCode> {
    const cluster = await connect();
    const described = await describeFeatures(cluster);
    const lines = described.features.map(({ name, level, minSupported, maxSupported }) =>
      [
        `Feature: ${name.padEnd(41)}`,
        `SupportedMinVersion: ${levelText(name, minSupported).padEnd(16)}`,
        `SupportedMaxVersion: ${levelText(name, maxSupported).padEnd(16)}`,
        `FinalizedVersionLevel: ${levelText(name, level).padEnd(16)}`,
        `Epoch: ${described.epoch ?? "-"}`,
      ].join(" "),
    );
    await write(terminal.stdout, lines.map((line) => `${line}\n`).join(""));
    return ExitCode.ok;
  },
});

const release = text({ takes: "release", about: "the feature levels of a release" });

const levelOptions = {
  ...kafkaOptions,
  feature: pairs({ takes: "name=level", about: "feature and its new level" }),
  "release-version": release,
  metadata: text({ takes: "release", about: "metadata.version alone" }),
};

export const kafkaFeaturesUpgrade = kafkaCommand({
  name: "kafka-features upgrade",
  about: "Upgrade features",
  options: { ...levelOptions, "dry-run": validationFlag },
  run(call): Promise<ExitCode> {
    return update(call, "upgrade", updatesOf(call.options, "upgrade"));
  },
});

export const kafkaFeaturesDowngrade = kafkaCommand({
  name: "kafka-features downgrade",
  about: "Downgrade features",
  options: {
    ...levelOptions,
    unsafe: flag({ about: "even if metadata is lost" }),
    "dry-run": validationFlag,
  },
  run(call): Promise<ExitCode> {
    return update(call, "downgrade", updatesOf(call.options, downgradeOf(call.options)));
  },
});

export const kafkaFeaturesDisable = kafkaCommand({
  name: "kafka-features disable",
  about: "Disable features",
  options: {
    ...kafkaOptions,
    feature: texts({ takes: "name", about: "name of the feature" }),
    unsafe: flag({ about: "even if metadata is lost" }),
    "dry-run": validationFlag,
  },
  run(call): Promise<ExitCode> {
    const change = downgradeOf(call.options);
    const updates = call.options.feature.map((feature) => ({ feature, level: 0, change }));
    return update(call, "disable", updates);
  },
});

function downgradeOf({ unsafe }: { readonly unsafe: boolean }): FeatureChange {
  return unsafe ? "unsafeDowngrade" : "safeDowngrade";
}

type FeatureChange = NonNullable<FeatureUpdate["change"]>;

async function update(
  { terminal, options, connect }: ClusterCall<{ readonly "dry-run": boolean }>,
  change: "upgrade" | "downgrade" | "disable",
  updates: readonly FeatureUpdate[],
): Promise<ExitCode> {
  if (updates.length === 0)
    throw usageProblem("name the features: --feature name=level, or --release-version");
  const cluster = await connect();
  const validateOnly = options["dry-run"];
  const plan = await planFeatureUpdate(cluster, updates, { validates: validateOnly });
  const outcomes = await runPlan(terminal, cluster, plan, options);
  let failed = 0;
  for (const [index, { change: feature, error }] of outcomes.entries()) {
    const { name } = feature;
    const level = levelText(name, updates[index]?.level ?? 0);
    const could = validateOnly ? "can be" : "was";
    if (error === undefined) {
      await write(terminal.stdout, `${name} ${could} ${change}d to ${level}.\n`);
    } else {
      failed++;
      await write(
        terminal.stdout,
        `Could not ${change} ${name} to ${level}. ${messageOf(error)}\n`,
      );
    }
  }
  if (failed === 0) return ExitCode.ok;
  return failed < outcomes.length ? ExitCode.partial : ExitCode.failed;
}

function updatesOf(
  options: Options<typeof kafkaFeaturesUpgrade>,
  kind: FeatureChange,
): FeatureUpdate[] {
  const release = options["release-version"];
  const metadata = options.metadata;
  const levels = new Map<string, number>();
  // An upgrade keeps the features that are off by default in its release.
  for (const [name, level] of release === undefined ? [] : levelsOf(release))
    if (kind !== "upgrade" || level > 0) levels.set(name, level);
  if (metadata !== undefined) levels.set(METADATA_VERSION, metadataLevel(metadata));
  for (const [name, level] of options.feature)
    levels.set(name.trim(), featureLevel(name.trim(), level.trim()));
  return [...levels].map(([feature, level]) => ({ feature, level, change: kind }));
}

function featureLevel(name: string, text: string): number {
  if (/^\d+$/.test(text)) return Number(text);
  if (name === METADATA_VERSION) return metadataLevel(text);
  throw usageProblem(`--feature ${name} needs a whole number, not "${text}"`);
}

function metadataLevel(text: string): number {
  const level = /^\d+$/.test(text) ? Number(text) : metadataVersionOfName(text)?.level;
  if (level !== undefined) return level;
  throw usageProblem(`there is no release "${text}"`, "write 4.4-IV2, 4.4, or a level");
}

/** The feature levels of a release. */
function levelsOf(release: string): (readonly [name: string, level: number])[] {
  const metadata = metadataLevel(release);
  return [
    [METADATA_VERSION, metadata],
    ...features.map(({ name }) => [name, defaultFeatureLevel(name, metadata)] as const),
  ];
}

/** Does not need a cluster. */
export const kafkaFeaturesVersionMapping = command({
  name: "kafka-features version-mapping",
  about: "Show the feature levels of a release",
  options: { ...kafkaOptions, "release-version": release },
  rules: [warnAlways("--bootstrap-server --bootstrap-controller --command-config")],
  async run({ terminal, options }): Promise<ExitCode> {
    const release = options["release-version"] ?? String(METADATA_VERSION_LATEST);
    const lines = levelsOf(release).map(([name, level]) =>
      name === METADATA_VERSION
        ? `${name}=${level} (${levelText(name, level)})\n`
        : `${name}=${level}\n`,
    );
    await write(terminal.stdout, lines.join(""));
    return ExitCode.ok;
  },
});

export const kafkaMetadataQuorumDescribe = kafkaCommand({
  name: "kafka-metadata-quorum describe",
  about: "Show the quorum of controllers",
  options: {
    ...kafkaOptions,
    status: flag({ about: "show leader, voters and observers" }),
    replication: flag({ about: "show the lag of each replica" }),
    "human-readable": flag({ about: "print times as ages" }),
  },
  rules: [warnWithout("--human-readable", "--replication")],
  async run({ terminal, options, connect }): Promise<ExitCode> {
    if (options.status === options.replication) {
      throw usageProblem("choose one of --status and --replication");
    }
    const cluster = await connect();
    const item = quorumItem(await describeMetadataQuorum(cluster), cluster.clusterId);
    const nodes = (rows: readonly QuorumReplicaRow[]): string =>
      `[${rows.map(nodeText).join(", ")}]`;
    if (options.status) {
      const facts: readonly (readonly [string, string | number])[] = [
        ["ClusterId:", item.clusterId ?? ""],
        ["LeaderId:", item.leaderId],
        ["LeaderEpoch:", item.leaderEpoch],
        ["HighWatermark:", item.highWatermark],
        ["MaxFollowerLag:", item.maxFollowerLag],
        ["MaxFollowerLagTimeMs:", item.maxFollowerLagTimeMs ?? -1],
        ["CurrentVoters:", nodes(item.voters)],
        ["CurrentObservers:", nodes(item.observers)],
      ];
      await write(
        terminal.stdout,
        facts.map(([name, value]) => `${name.padEnd(24)}${value}\n`).join(""),
      );
    } else {
      const rows = [...item.voters, ...item.observers];
      const nowMs = terminal.platform.clock.nowMs();
      await write(terminal.stdout, replicationTable(rows, options["human-readable"], nowMs));
    }
    return ExitCode.ok;
  },
});

const ROLE_WORDS = { leader: "Leader", voter: "Follower", observer: "Observer" } as const;

function nodeText({ id, directoryId, endpoints }: QuorumReplicaRow): string {
  const directory = directoryId === null ? "" : `, "directoryId": "${directoryId}"`;
  const list = endpoints.map((endpoint) => `"${endpoint}"`).join(", ");
  return `{"id": ${id}${directory}${endpoints.length === 0 ? "" : `, "endpoints": [${list}]`}}`;
}

function replicationTable(rows: QuorumReplicaRow[], isForPeople: boolean, nowMs: number): string {
  const time = (timestamp: number | null): string => {
    if (timestamp === null) return "-1";
    return isForPeople ? `${Math.max(0, nowMs - timestamp)} ms ago` : String(timestamp);
  };
  return tabTable(rows, {
    NodeId: (row) => row.id,
    DirectoryId: (row) => row.directoryId ?? ZERO_UUID,
    LogEndOffset: (row) => row.logEndOffset,
    Lag: (row) => row.lag,
    LastFetchTimestamp: (row) => time(row.lastFetchTimestamp),
    LastCaughtUpTimestamp: (row) => time(row.lastCaughtUpTimestamp),
    Status: (row) => ROLE_WORDS[row.role],
  });
}

export const kafkaMetadataQuorumRemoveController = kafkaCommand({
  name: "kafka-metadata-quorum remove-controller",
  about: "Remove a controller from the voters",
  options: {
    ...kafkaOptions,
    "controller-id": whole({ short: "i", takes: "id", min: 0, about: "id of the controller" }),
    "controller-directory-id": text({
      short: "d",
      takes: "id",
      about: "id of its metadata directory",
    }),
    unregister: flag({ about: "also unregister the controller" }),
    "dry-run": validationFlag,
  },
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const voterId = options["controller-id"];
    if (voterId === undefined) throw usageProblem("--controller-id is missing");
    const directoryId = needed(options, "controller-directory-id");
    const cluster = await connect();
    const what = `controller ${voterId} with directory id ${directoryId}`;
    const isDryRun = options["dry-run"];
    const removal = await planUncheckedVoterRemoval(cluster, { voterId, directoryId });
    const unregistration = options.unregister
      ? await planUnregistration(cluster, "controller", voterId)
      : undefined;
    throwFirstError(await runPlan(terminal, cluster, removal, options));
    await write(terminal.stdout, `${isDryRun ? "DRY RUN of removing" : "Removed"} KRaft ${what}\n`);
    if (unregistration === undefined) return ExitCode.ok;
    throwFirstError(await runPlan(terminal, cluster, unregistration, options));
    const verb = isDryRun ? "DRY RUN of unregistering" : "Unregistered";
    await write(terminal.stdout, `${verb} KRaft controller ${voterId}\n`);
    return ExitCode.ok;
  },
});
