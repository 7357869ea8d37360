import { commandFor } from "../../../common/core/shell-word.ts";
import { describeGroups } from "../calls/describe-groups.ts";
import { commitsOf } from "../calls/letter-topics.ts";
import { listGroupOffsets } from "../calls/group-offsets.ts";
import { listGroups } from "../calls/groups.ts";
import { logBounds } from "../calls/log-positions.ts";
import type { CallOptions } from "../cluster/cluster.ts";
import type { ConsumerCore } from "../consumer/core/consumer-core.ts";

/** How long each request of the check may delay the start. */
const REQUEST_MS = 5_000;
/** In a rolling deployment, the former group stops some time after the new one has started. */
const DEPLOYMENT_MS = 600_000;
const LOOK_AGAIN_MS = 30_000;

/** Another group has processed records of a topic in which this group has no offsets. */
interface Predecessor {
  readonly group: string;
  readonly topic: string;
}

/**
 * Warns once if the group looks renamed: it has no offsets in a topic, and a group that has processed its records has stopped.
 * Call it before the group is joined. It is silent about what the user may not describe. Never rejects.
 */
export async function warnOfReplay(core: ConsumerCore, group: string): Promise<void> {
  const { cluster, closing: signal } = core;
  const call = { timeoutMs: REQUEST_MS, signal };
  const others = await predecessorsOf(core, group, call).catch(() => []);
  const hasWarned = async (): Promise<boolean> => {
    const names = [...new Set(others.map((one) => one.group))];
    const described = await describeGroups(cluster, names, call).catch(() => []);
    const stopped = described.find(({ value }) => value?.members.length === 0)?.value?.group;
    const former = others.find((one) => one.group === stopped);
    if (former !== undefined) warn(core, group, former);
    return former !== undefined;
  };
  if (others.length === 0 || (await hasWarned())) return;
  const watch = async (): Promise<void> => {
    const deployment = cluster.deadline({ timeoutMs: DEPLOYMENT_MS, signal });
    do await deployment.wait(LOOK_AGAIN_MS);
    while (!signal.aborted && deployment.remainingMs() > 0 && !(await hasWarned()));
  };
  void watch();
}

async function predecessorsOf(
  { cluster, selection, deadLetter }: ConsumerCore,
  group: string,
  call: CallOptions,
): Promise<Predecessor[]> {
  const known = new Set((await commitsOf(cluster, group, call)).map(({ topic }) => topic));
  if (selection.names?.every((name) => known.has(name)) === true) return [];
  const topics = await cluster.metadataOf(selection.names ?? null, call);
  const fresh = topics.flatMap(({ name, isInternal, partitions }) =>
    name === null || name === deadLetter || known.has(name) || !selection.includes(name, isInternal)
      ? []
      : partitions.map(({ partitionIndex }) => ({ topic: name, partition: partitionIndex })),
  );
  if (fresh.length === 0) return [];
  const filled = (await logBounds(cluster, fresh, call)).filter(({ first, end }) => first < end);
  if (filled.length === 0) return [];
  const firsts = new Map(filled.map((one) => [`${one.partition} ${one.topic}`, one.first]));
  const groups = (await listGroups(cluster, call))
    .filter((one) => one.group !== group && (one.type === "Consumer" || one.type === "Classic"))
    .map((one) => one.group);
  const commits = await listGroupOffsets(cluster, groups, call);
  return groups.flatMap((other, index) => {
    const passed = commits[index]?.value?.find(
      ({ topic, partition, offset }) => offset > (firsts.get(`${partition} ${topic}`) ?? Infinity),
    );
    return passed === undefined ? [] : { group: other, topic: passed.topic };
  });
}

function warn({ cluster }: ConsumerCore, group: string, former: Predecessor): void {
  const save = commandFor("group reset", former.group, ["--to current", "--to-file offsets.csv"]);
  const load = commandFor("group reset", group, ["--from-file offsets.csv"]);
  cluster.logger.warn("a new group repeats the records that a stopped group has processed", {
    group,
    topic: former.topic,
    stoppedGroup: former.group,
    remedy:
      `If the group was renamed, stop it and copy the offsets with \`${save}\` and \`${load}\`. ` +
      'If it is meant to read all records, set from: "earliest".',
  });
}
