import type { BrokerInfo, GroupRow, Warning } from "../shared/api.ts";
import type { ClusterView } from "./cluster-view.ts";

/** What is known of the cluster. */
type Cluster = Pick<ClusterView, "sample" | "topicRows" | "groupRows">;

/** A disk with less free space than this share is nearly full. */
const FREE_SHARE_MIN = 0.1;
/** Names listed in one warning. */
const NAMED_MAX = 3;
const MINUTE_MS = 60_000;

/** Problems of the cluster, the worst first. */
export function warningsOf(view: Cluster, brokers: readonly BrokerInfo[]): Warning[] {
  return [...offline(view), ...disks(brokers), ...underReplicated(view), ...groups(view)];
}

function named(names: readonly string[]): string {
  const rest = names.length - NAMED_MAX;
  return names.slice(0, NAMED_MAX).join(", ") + (rest > 0 ? ` and ${rest} more` : "");
}

function counted(count: number, noun: string): string {
  return `${count.toLocaleString("en")} ${noun}${count === 1 ? "" : "s"}`;
}

function offline(view: Cluster): Warning[] {
  const without = view.sample.topics
    .filter(({ partitions }) => partitions.some(({ leader }) => leader < 0))
    .map(({ name }) => name);
  if (without.length === 0) return [];
  return [
    {
      severity: "error",
      title: `${named(without)}: partitions without a leader`,
      why: "Clients cannot write to these partitions or read from them, because no broker with an in-sync replica is running.",
      remedy: "Start the brokers that have their replicas.",
    },
  ];
}

function disks(brokers: readonly BrokerInfo[]): Warning[] {
  const warnings: Warning[] = [];
  for (const { id, logDirs } of brokers) {
    for (const { path, totalBytes, freeBytes, error } of logDirs) {
      if (error !== undefined) {
        warnings.push({
          severity: "error",
          title: `Broker ${id} cannot use ${path}`,
          why: error,
          remedy: "Check the disk and the broker's log, then restart the broker.",
          link: "#/nodes",
        });
      } else if (
        totalBytes !== undefined &&
        freeBytes !== undefined &&
        freeBytes < totalBytes * FREE_SHARE_MIN
      ) {
        warnings.push({
          severity: "warning",
          title: `The disk of broker ${id} is nearly full`,
          why: `${path} has ${Math.round((freeBytes / totalBytes) * 100)} % free. Writes fail if the disk is full.`,
          remedy:
            "Free some space, or shorten the retention of topics (retention.ms, retention.bytes).",
          link: "#/nodes",
        });
      }
    }
  }
  return warnings;
}

function underReplicated(view: Cluster): Warning[] {
  const topics = view.topicRows.filter((row) => row.underReplicated > 0).map(({ name }) => name);
  if (topics.length === 0) return [];
  return [
    {
      severity: "warning",
      title: `${named(topics)}: not all replicas are in sync`,
      why: "A broker is down or too slow. If another one fails, partitions may go offline.",
      remedy: "Check which brokers are missing.",
      link: "#/nodes",
    },
  ];
}

/** Groups that make no progress, then late ones, then those that fall behind, then those without members. */
function groups({ groupRows, sample }: Cluster): Warning[] {
  const byLag = (a: GroupRow, b: GroupRow): number => b.lag - a.lag;
  const isUsed = ({ members, isRestarting }: GroupRow): boolean => members > 0 || isRestarting;
  const active = groupRows.filter(isUsed);
  const stuck = active.filter(({ isStuck }) => isStuck).sort(byLag);
  const late = groupRows
    .filter((row) => row.isLate && !(row.isStuck && isUsed(row)))
    .sort((a, b) => (a.oldestMs ?? 0) - (b.oldestMs ?? 0));
  const growing = active
    .filter((row) => !row.isStuck && !row.isLate && fallsBehind(row))
    .sort(byLag);
  const unused = groupRows.filter((row) => !isUsed(row) && row.isStuck && !row.isLate).sort(byLag);
  return [
    ...stuck.slice(0, NAMED_MAX).map((row) => ({
      severity: "warning" as const,
      title: `Group ${row.name} makes no progress`,
      why: `${whyStuck(row)}${waits(row, sample.atMs)}`,
      remedy: "Its page shows the reason.",
      link: linkTo(row),
    })),
    ...late.slice(0, NAMED_MAX).map((row) => ({
      severity: "warning" as const,
      title: `Group ${row.name} is ${ageText(sample.atMs - (row.oldestMs ?? 0))} behind`,
      why: `Its lag is ${counted(row.lag, "record")}${growth(row)}.`,
      remedy:
        row.members === 0
          ? "It has no members. Start a consumer of the group."
          : "Start more members, as many as there are partitions, or make each faster.",
      link: linkTo(row),
    })),
    ...growing.slice(0, NAMED_MAX).map((row) => ({
      severity: "warning" as const,
      title: `Group ${row.name} falls behind`,
      why: `Its lag is ${counted(row.lag, "record")}${growth(row)}.`,
      remedy: "Start more members, as many as there are partitions, or make each faster.",
      link: linkTo(row),
    })),
    ...withoutMembers(unused),
  ];
}

function whyStuck({ members, lag, isRestarting }: GroupRow): string {
  const records = counted(lag, "record");
  return isRestarting
    ? `Its members start again and again, and its lag is ${records}.`
    : `It has ${counted(members, "member")} and a lag of ${records}, but commits no offsets.`;
}

function growth({ lagTrend }: GroupRow): string {
  const perSecond = Math.round(lagTrend);
  return perSecond < 1 ? "" : ` and grows by ${counted(perSecond, "record")} a second`;
}

/** How long the oldest record waits, if that is a minute or longer. */
function waits({ oldestMs }: GroupRow, nowMs: number): string {
  if (oldestMs === undefined || nowMs - oldestMs < MINUTE_MS) return "";
  return ` The oldest of them is ${ageText(nowMs - oldestMs)} old.`;
}

/** 40 min, 3 h, 12 days. */
function ageText(ms: number): string {
  const minutes = Math.floor(ms / MINUTE_MS);
  if (minutes < 120) return `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  return hours < 48 ? `${hours} h` : `${Math.floor(hours / 24)} days`;
}

/** Whether the lag has grown at this rate for a minute or longer. */
function fallsBehind({ lag, lagTrend }: GroupRow): boolean {
  return lagTrend >= 1 && lag >= lagTrend * 60;
}

function withoutMembers(unused: readonly GroupRow[]): Warning[] {
  const [first] = unused;
  if (first === undefined) return [];
  const isOne = unused.length === 1;
  return [
    {
      severity: "info",
      title: isOne
        ? `Group ${first.name} has no members`
        : `${unused.length.toLocaleString("en")} groups have no members`,
      why: isOne
        ? `Its lag is ${counted(first.lag, "record")}.`
        : `Records wait for ${named(unused.map(({ name }) => name))}.`,
      remedy: isOne
        ? "Start a consumer of the group, or delete it."
        : "Start their consumers, or delete the unused groups all at once.",
      link: isOne ? linkTo(first) : "#/groups?members=0&by=lag&desc=1",
    },
  ];
}

function linkTo({ name }: GroupRow): string {
  return `#/groups/${encodeURIComponent(name)}`;
}
