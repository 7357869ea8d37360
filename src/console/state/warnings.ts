import type { BrokerInfo, GroupRow, Warning } from "../shared/api.ts";
import type { ClusterView } from "./cluster-view.ts";

/** What is known of the cluster. */
type Cluster = Pick<ClusterView, "sample" | "topicRows" | "groupRows">;

type KnownGroup = GroupRow & { readonly lag: number; readonly members: number };

function isKnown(row: GroupRow): row is KnownGroup {
  return row.lag !== undefined && row.members !== undefined;
}

/** A disk with less free space than this share is nearly full. */
const FREE_SHARE_MIN = 0.1;
/** Names listed in one warning. */
const NAMED_MAX = 3;
const MINUTE_MS = 60_000;

/** Problems of the cluster, the worst first. */
export function warningsOf(view: Cluster, brokers: readonly BrokerInfo[]): Warning[] {
  const down = brokers.filter(({ isFenced }) => isFenced === true);
  return [
    ...offline(view),
    ...fenced(down),
    ...disks(brokers),
    ...underReplicated(view, down),
    ...groups(view),
  ];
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

function fenced(down: readonly BrokerInfo[]): Warning[] {
  return down.map(({ id, host, port, partitions }) => ({
    severity: partitions === 0 ? "info" : "warning",
    title: `Broker ${id} is down`,
    why: `The controller gets no heartbeats from ${host}:${port}, and has fenced it. It has ${counted(partitions, "replica")}.`,
    remedy:
      partitions === 0
        ? "Start it, or unregister it."
        : "Start it, or move its replicas. If another broker fails, partitions may go offline.",
    link: "#/nodes",
  }));
}

/** Replicas that are not in sync, apart from those of brokers that are down. */
function underReplicated({ sample }: Cluster, down: readonly BrokerInfo[]): Warning[] {
  const topics = new Set<string>();
  const slow = new Set<number>();
  for (const { name, partitions } of sample.topics) {
    for (const { replicas, isr } of partitions) {
      if (isr.length >= replicas.length) continue;
      for (const id of replicas) {
        if (isr.includes(id) || down.some((broker) => broker.id === id)) continue;
        topics.add(name);
        slow.add(id);
      }
    }
  }
  if (topics.size === 0) return [];
  const ids = named([...slow].sort((a, b) => a - b).map(String));
  return [
    {
      severity: "warning",
      title: `${named([...topics])}: not all replicas are in sync`,
      why: `The replicas on ${slow.size === 1 ? "broker" : "brokers"} ${ids} are behind. If another broker fails, partitions may go offline.`,
      remedy:
        "Brokers catch up after a start or a move. Otherwise check their disks and their network.",
      link: "#/nodes",
    },
  ];
}

/** Groups that make no progress, then late ones, then those that fall behind, then those without members. */
function groups({ groupRows: all, sample }: Cluster): Warning[] {
  const groupRows = all.filter(isKnown);
  const byLag = (a: KnownGroup, b: KnownGroup): number => b.lag - a.lag;
  const isUsed = ({ members, isRestarting }: KnownGroup): boolean => members > 0 || isRestarting;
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
        row.members === 0 ? "It has no members. Start a consumer of the group." : moreMembers(row),
      link: linkTo(row),
    })),
    ...growing.slice(0, NAMED_MAX).map((row) => ({
      severity: "warning" as const,
      title: `Group ${row.name} falls behind`,
      why: `Its lag is ${counted(row.lag, "record")}${growth(row)}.`,
      remedy: moreMembers(row),
      link: linkTo(row),
    })),
    ...withoutMembers(unused),
  ];
}

function whyStuck({ type, members, lag, isRestarting }: KnownGroup): string {
  const records = counted(lag, "record");
  return isRestarting
    ? `Its members start again and again, and its lag is ${records}.`
    : `It has ${counted(members, "member")} and a lag of ${records}, but ${type === "share" ? "acknowledges no records" : "commits no offsets"}.`;
}

function moreMembers({ type }: KnownGroup): string {
  const limit = type === "share" ? "" : " as many as there are partitions,";
  return `Start more members,${limit} or make each faster.`;
}

function growth({ lagTrend }: KnownGroup): string {
  const perSecond = Math.round(lagTrend);
  return perSecond < 1 ? "" : ` and grows by ${counted(perSecond, "record")} a second`;
}

/** How long the oldest record waits, if that is a minute or longer. */
function waits({ oldestMs }: KnownGroup, nowMs: number): string {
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
function fallsBehind({ lag, lagTrend }: KnownGroup): boolean {
  return lagTrend >= 1 && lag >= lagTrend * 60;
}

function withoutMembers(unused: readonly KnownGroup[]): Warning[] {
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

function linkTo({ name }: KnownGroup): string {
  return `#/groups/${encodeURIComponent(name)}`;
}
