import { isDown } from "../../admin/health/broker-health.ts";
import type { ClusterFacts } from "../../admin/health/cluster-facts.ts";
import { healthOf } from "../../admin/health/cluster-health.ts";
import { named } from "../../admin/health/health-check.ts";
import { failureText, remedyFor } from "../../../libraries/client/failures/failure-text.ts";
import type { GroupRow } from "../shared/group-api.ts";
import type { HealthInfo, Warning } from "../shared/health-api.ts";
import type { ClusterView } from "./cluster-view.ts";
import { isUpperBound } from "../shared/upper-bounds.ts";
import { HEALTH_LEVELS } from "../../admin/stream-programs/health-levels.ts";
import { withoutRerunGroups } from "../../../libraries/client/failures/rerun-group.ts";
import { commandFor } from "../../../common/core/shell-word.ts";

/** What is known of the cluster. */
type Cluster = Pick<ClusterView, "sample" | "groupRows">;

type KnownGroup = GroupRow & { readonly lag: number; readonly members: number };

function isKnown(row: GroupRow): row is KnownGroup {
  return row.lag !== undefined && row.members !== undefined;
}

const SEVERITIES = ["error", "warning", "info"] as const;
/** Groups of one kind that get a warning of their own. */
const NAMED_MAX = 3;
const MINUTE_MS = 60_000;

/** The problems that `moldau cluster health` reports too, the worst first. */
export function healthInfoOf(facts: ClusterFacts): HealthInfo {
  const { nodes, quorum } = facts;
  const warnings = healthOf(facts)
    .flatMap(({ problems }) => problems)
    .sort((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity))
    .map((problem) => ({ ...problem, link: "#/nodes" }));
  return {
    brokers: nodes.length,
    brokersUp: nodes.filter((node) => !isDown(node)).length,
    controller: typeof quorum === "string" ? quorum : quorum.leaderId,
    ...(nodes.some(({ bucket }) => bucket?.restore.isSupported === true) && { hasBackup: true }),
    warnings,
  };
}

function counted(count: number, noun: string): string {
  return `${count.toLocaleString("en")} ${noun}${count === 1 ? "" : "s"}`;
}

/** The stream programs that may need an operator, the worst first. A stopped one is named if records wait for it. */
export function programWarnings({ groupRows, sample }: Cluster): Warning[] {
  return [...(sample.programs ?? [])]
    .flatMap(([name, { state, reason, remedy }]): Warning[] => {
      const level = HEALTH_LEVELS[state];
      if (level === "ok" || remedy === undefined) return [];
      const group = groupRows.find((row) => row.name === name);
      const lag = group && isKnown(group) && group.lag > 0 ? ` Its lag is ${lagText(group)}.` : "";
      if (state === "stopped" && lag === "") return [];
      return [
        {
          severity: level === "info" && group?.isLate === true ? "warning" : level,
          title: `Stream program ${name}: ${state}`,
          why: reason + lag,
          remedy,
          link: `#/streams/${encodeURIComponent(name)}`,
        },
      ];
    })
    .sort((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity));
}

export function captureWarnings({ groupRows }: Cluster): Warning[] {
  return groupRows.flatMap((row): Warning[] => {
    if (row.capture === undefined || row.capture.isHealthy) return [];
    const { name, state, reason = "", error, remedy = "" } = row.capture;
    const why = error === undefined ? reason : `${reason} Last error: ${error}`;
    return [
      { severity: "error", title: `Capture ${name} is ${state}`, why, remedy, link: linkTo(row) },
    ];
  });
}

/** The advice for consumers could destroy the state of a stream program. Only that for a slow group fits both. */
function takesGroupAdvice({ program, members, isStuck }: KnownGroup): boolean {
  if (program === undefined) return true;
  if (members === 0) return false;
  return (
    program.state === "unknown" ||
    (!isStuck && ["running", "waiting", "degraded"].includes(program.state))
  );
}

/** Groups that fail at a record, then those that make no progress, then late ones, then those that fall behind, then those without members. */
export function groupWarnings({ groupRows: listed, sample }: Cluster): Warning[] {
  const all = withoutRerunGroups(listed, ({ name }) => name);
  const groupRows = all
    .filter(isKnown)
    .filter(takesGroupAdvice)
    .filter(({ failure }) => failure === undefined);
  const byLag = (a: KnownGroup, b: KnownGroup): number => b.lag - a.lag;
  const isUsed = ({ members, isRestarting }: KnownGroup): boolean => members > 0 || isRestarting;
  const active = groupRows.filter(isUsed);
  const stuck = active.filter(({ isStuck }) => isStuck).sort(byLag);
  const late = groupRows
    .filter((row) => row.isLate && !(row.isStuck && isUsed(row)))
    .sort((a, b) => (a.oldestMs ?? 0) - (b.oldestMs ?? 0));
  const growing = active
    .filter((row) => !row.isStuck && !row.isLate && row.isFallingBehind === true)
    .filter(({ waitingKeys }) => waitingKeys === undefined)
    .sort(byLag);
  const unused = groupRows.filter((row) => !isUsed(row) && row.isStuck && !row.isLate).sort(byLag);
  return [
    ...failureWarnings(all, sample.atMs),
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
      why: `Its lag is ${lagText(row)}${growth(row)}.`,
      remedy:
        row.members === 0 ? "It has no members. Start a consumer of the group." : moreMembers(row),
      link: linkTo(row),
    })),
    ...growing.slice(0, NAMED_MAX).map((row) => ({
      severity: "warning" as const,
      title: `Group ${row.name} falls behind`,
      why: `Its lag is ${lagText(row)}${growth(row)}.`,
      remedy: moreMembers(row),
      link: linkTo(row),
    })),
    ...withoutMembers(unused),
  ];
}

/** The groups that report a failing record: those with members first, and of these the oldest failure. */
function failureWarnings(rows: readonly GroupRow[], nowMs: number): Warning[] {
  const failing = rows
    .flatMap((row) =>
      row.failure === undefined
        ? []
        : [{ row, failure: row.failure, isStopped: row.members === 0 }],
    )
    .sort(
      (a, b) => Number(a.isStopped) - Number(b.isStopped) || a.failure.sinceMs - b.failure.sinceMs,
    );
  const warnings = failing.slice(0, NAMED_MAX).map(({ row, failure, isStopped }): Warning => {
    if (row.waitingKeys !== undefined && !isStopped) {
      return {
        severity: "warning",
        title: `Group ${row.name} has ${counted(row.waitingKeys, "waiting key")}`,
        why: `${failureText(failure, nowMs)} The other keys continue.`,
        remedy: `List the keys with \`${commandFor("group failures", row.name, [])}\`.`,
        link: linkTo(row),
      };
    }
    const lag = isKnown(row) ? ` The group's lag is ${lagText(row)}.` : "";
    return {
      severity: "warning",
      title: `Group ${row.name} fails ${failure.partitions === 1 ? "at a record" : `in ${failure.partitions} partitions`}`,
      why: failureText(failure, nowMs) + lag,
      remedy: isStopped
        ? "It has no members. Fix the cause, and start a consumer of the group."
        : remedyFor(row.name, failure),
      link: linkTo(row),
    };
  });
  const rest = failing.slice(NAMED_MAX).map(({ row }) => row.name);
  if (rest.length === 0) return warnings;
  const title = `Records fail in ${counted(rest.length, "more group")}`;
  const remedy = "The page of each group shows the reason.";
  return [
    ...warnings,
    { severity: "warning", title, why: `Look at ${named(rest)}.`, remedy, link: "#/groups" },
  ];
}

/** A group that sets records aside has no lag, so nothing else shows that they were not processed. */
export function letterWarnings(byGroup: ReadonlyMap<string, number>): Warning[] {
  const found = [...byGroup].filter(([, letters]) => letters > 0).sort((a, b) => b[1] - a[1]);
  const [first, ...others] = found.map(([name]) => name);
  if (first === undefined) return [];
  const more = others.length === 0 ? "" : ` There are dead letters of ${named(others)} too.`;
  return [
    {
      severity: "warning",
      title: `Group ${first} has ${counted(byGroup.get(first)!, "dead letter")}`,
      why: `It has set records aside that it could not process.${more}`,
      remedy:
        "The group's page lists their causes. Fix those and run the letters again, or discard them.",
      link: linkTo({ name: first }),
    },
  ];
}

function whyStuck(row: KnownGroup): string {
  const { type, members, isRestarting } = row;
  const records = lagText(row);
  return isRestarting
    ? `Its members restart repeatedly, and its lag is ${records}.`
    : `It has ${counted(members, "member")} and a lag of ${records}, but ${type === "share" ? "acknowledges no records" : "commits no offsets"}.`;
}

function moreMembers({ type }: KnownGroup): string {
  const limit = type === "share" ? "" : " as many as there are partitions,";
  return `Start more members,${limit} or make each faster.`;
}

function growth({ lagTrend = 0 }: KnownGroup): string {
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

function lagText(row: KnownGroup): string {
  return `${isUpperBound(row, "lag") ? "at most " : ""}${counted(row.lag, "record")}`;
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
        ? `Its lag is ${lagText(first)}.`
        : `Records wait for ${named(unused.map(({ name }) => name))}.`,
      remedy: isOne
        ? "Start a consumer of the group, or delete it."
        : "Start their consumers, or delete the unused groups all at once.",
      link: isOne ? linkTo(first) : "#/groups?members=0&by=lag&desc=1",
    },
  ];
}

function linkTo({ name }: Pick<GroupRow, "name">): string {
  return `#/groups/${encodeURIComponent(name)}`;
}
