import { RecordCounter } from "../../../admin/counting/record-counter.ts";
import { compareText } from "../../../../common/core/lists.ts";
import { withoutRerunGroups } from "../../../../libraries/client/failures/rerun-group.ts";
import { listGroups, type GroupListing } from "../../../../libraries/client/calls/groups.ts";
import type { GroupLag, GroupPartitionLag } from "../../../../libraries/client/calls/lag.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { countText } from "../../../../common/core/quantity-text.ts";
import { nameOfPartition } from "../../../../common/core/topic-partition.ts";
import { sleep } from "../../../../common/platform/waiting.ts";
import { choice, duration, flag } from "../../command-line/option.ts";
import { warnWith } from "../../command-line/flag-rules.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { printItems, readByPeople, type Listing } from "../../output/listing.ts";
import { field, nullable, optional, shape, type ItemOf } from "../../output/shape.ts";
import { renderTable, type Column } from "../../output/table.ts";
import { matching } from "../../parsing/name-patterns.ts";
import { stateColor } from "../../resources/group-filter.ts";
import {
  lagNote,
  lagsOf,
  totalLag,
  type CountedLag,
  type CountedPartitionLag,
} from "../../resources/group-lag.ts";
import { missingGroup } from "../../resources/groups.ts";
import { escapeMessage } from "../../terminal/control-characters.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { withStop } from "../../terminal/stop-signal.ts";
import { paintFor, write, type Terminal } from "../../terminal/terminal.ts";
import { printWarnings } from "../../terminal/warnings.ts";
import { queryCommand } from "../query-command.ts";
import { lagIsUpperBound } from "./group-shape.ts";

const DEFAULT_EVERY_MS = 2_000;
/** Lines below the table, including an empty one. */
const FOOTER_LINES = 3;

type By = "group" | "topic" | "partition";

const lagShape = shape("Lag", "the lag of one group, topic or partition", {
  at: field.integer("time in milliseconds since 1970"),
  group: field.text("name of the group"),
  state: field.text("Stable, Empty, …"),
  topic: nullable(field.text("null with --by group")),
  partition: nullable(field.integer("only with --by partition")),
  members: nullable(field.integer("number of members that read it")),
  committed: nullable(field.integer("committed offset, with --by partition")),
  end: nullable(field.integer("end of the log, with --by partition")),
  lag: nullable(field.integer("uncommitted records; null if unknown")),
  lagIsUpperBound,
  waitingKeys: optional(field.integer('keys that others have passed in a worker with order "key"')),
  unread: optional(
    nullable(
      field.integer("with waitingKeys: the lag without the offsets that others have passed"),
    ),
  ),
  rate: nullable(field.integer("change of the lag in records per second; null the first time")),
});

type LagRow = ItemOf<typeof lagShape>;

export const lag = queryCommand({
  name: "lag",
  about: "Show the lag of groups; on a terminal, keep it up to date",
  args: [
    {
      name: "[group...]",
      about: "regular expressions that match whole names (default: all groups)",
      completes: "groups",
    },
  ],
  options: {
    every: duration({ takes: "duration", about: "time between updates (default: 2s)" }),
    once: flag({ about: "print once (default in a pipe)" }),
    watch: flag({ about: "keep printing, also in a pipe" }),
    by: choice({
      takes: "what",
      of: ["group", "topic", "partition"],
      about: "one row per group, topic (default) or partition",
    }),
    behind: flag({ about: "only rows with lag" }),
  },
  examples: [
    ["moldau lag", "all groups, live"],
    ["moldau lag billing --by partition", "each partition of one group"],
    ["moldau lag --once -o json", "once, for programs"],
  ],
  shape: lagShape,
  rules: [warnWith("--once", "--watch")],
  async run({ terminal, args: patterns, options }): Promise<ExitCode> {
    const by = options.by ?? "topic";
    const everyMs = options.every ?? DEFAULT_EVERY_MS;
    const isLive = readByPeople(terminal, options) && terminal.stdout.isTTY === true;
    const watches = options.watch || (isLive && !options.once);
    if (!watches && options.every !== undefined)
      await printWarnings(terminal, ["--every has no effect without --watch"]);
    const screen = watches && isLive ? new Screen(terminal) : undefined;
    const show = async (cluster: Cluster, stop: AbortSignal): Promise<ExitCode> => {
      const watch = new LagWatch(cluster, patterns, by, options.behind);
      for (;;) {
        const rows = await watch.sample();
        if (rows.length === 0 && patterns.length > 0 && !watches && watch.groupCount === 0) {
          throw await missingGroup(cluster, patterns[0] ?? "");
        }
        if (screen === undefined) {
          await printItems(terminal, options, listingOf(rows, by));
          if (readByPeople(terminal, options)) await write(terminal.stderr, lagNote(rows));
        } else screen.show(frame(terminal, rows, by, everyMs), terminal);
        if (!watches) return ExitCode.ok;
        await sleep(terminal.platform.clock, everyMs, stop);
        if (stop.aborted) return ExitCode.ok;
      }
    };
    try {
      return await withStop((stop) =>
        withCluster(terminal, options, (cluster) => show(cluster, stop)),
      );
    } finally {
      screen?.close();
    }
  },
});

/** Samples lags, and calculates how fast they change. */
class LagWatch {
  groupCount = 0;
  readonly #cluster: Cluster;
  readonly #counter: RecordCounter;
  readonly #patterns: readonly string[];
  readonly #by: By;
  readonly #onlyBehind: boolean;
  readonly #before = new Map<string, LagRow>();

  constructor(cluster: Cluster, patterns: readonly string[], by: By, onlyBehind: boolean) {
    this.#cluster = cluster;
    this.#counter = new RecordCounter(cluster);
    this.#patterns = patterns;
    this.#by = by;
    this.#onlyBehind = onlyBehind;
  }

  async sample(): Promise<LagRow[]> {
    const all = await listGroups(this.#cluster);
    const groups = matching(all, this.#patterns, ({ group }) => group);
    this.groupCount = groups.length;
    const selectors = groups.map(({ group, type }) => ({ group, type }));
    const found = await lagsOf(this.#cluster, selectors, this.#counter);
    const at = this.#cluster.platform.clock.nowMs();
    const states = new Map(groups.map((group) => [group.group, group]));
    const rows = found.flatMap(({ name, value, error }) =>
      value === undefined
        ? unknownRows(states.get(name), error?.code, at)
        : rowsOf(value, states.get(name), this.#by, at),
    );
    const rated = rows.map((row) => this.#rated(row));
    this.#before.clear();
    for (const row of rated) this.#before.set(keyOf(row), row);
    const wanted = this.#onlyBehind ? rated.filter(({ lag }) => lag !== 0) : rated;
    return wanted.sort(
      (a, b) =>
        compareText(a.group, b.group) ||
        compareText(a.topic ?? "", b.topic ?? "") ||
        (a.partition ?? 0) - (b.partition ?? 0),
    );
  }

  #rated(row: LagRow): LagRow {
    const before = this.#before.get(keyOf(row));
    if (before === undefined || row.at <= before.at) return row;
    if (row.lag === null || before.lag === null) return row;
    return { ...row, rate: Math.round(((row.lag - before.lag) * 1000) / (row.at - before.at)) };
  }
}

function keyOf({ group, topic, partition }: LagRow): string {
  return JSON.stringify([group, topic, partition]);
}

/** The row of a group whose coordinator does not answer, or not for this user. One that was just deleted has none. */
function unknownRows(
  listed: GroupListing | undefined,
  code: string | undefined,
  at: number,
): LagRow[] {
  if (listed === undefined || code === "GROUP_ID_NOT_FOUND") return [];
  const nothing = { topic: null, partition: null, members: null, committed: null, end: null };
  return [{ at, group: listed.group, state: listed.state, ...nothing, lag: null, rate: null }];
}

function rowsOf(
  { group, partitions: all, description, lacksReruns }: CountedLag,
  listed: GroupListing | undefined,
  by: By,
  at: number,
): LagRow[] {
  const partitions = all.filter(({ isDeadLetterTopic }) => !isDeadLetterTopic);
  const state = description?.state ?? listed?.state ?? "";
  const row = (of: readonly CountedPartitionLag[], topic: string | null): LagRow => ({
    at,
    group,
    state,
    topic,
    partition: null,
    members: readersOf(of, description),
    committed: null,
    end: null,
    ...totalLag(of),
    ...waitingOf(of),
    rate: null,
  });
  const unknown = lacksReruns && { lag: null };
  if (by === "group")
    return [{ ...row(partitions, null), ...unknown, members: description?.members.length ?? null }];
  const rows =
    by === "topic"
      ? [...Map.groupBy(partitions, ({ topic }) => topic)].map(([topic, of]) => row(of, topic))
      : partitions.map((one) => {
          const { topic, partition, committed, end } = one;
          return { ...row([one], topic), partition, committed, end };
        });
  return unknown ? [...rows, { ...row([], null), ...unknown, members: null }] : rows;
}

/** The lag counts from the oldest waiting record, although most later ones are done. */
function waitingOf(
  partitions: readonly GroupPartitionLag[],
): Pick<LagRow, "waitingKeys" | "unread"> {
  let [waitingKeys, unread] = [0, 0];
  for (const { waiting, end, lag } of partitions) {
    waitingKeys += waiting?.keys.length ?? 0;
    unread += Math.min(lag ?? NaN, Math.max(0, (end ?? NaN) - (waiting?.doneUntil ?? 0)));
  }
  return waitingKeys === 0 ? {} : { waitingKeys, unread: Number.isNaN(unread) ? null : unread };
}

function readersOf(
  partitions: readonly GroupPartitionLag[],
  description: GroupLag["description"],
): number {
  if (description?.type === "Share") {
    if (partitions.some(({ hasReruns }) => hasReruns)) return description.members.length;
    // Several members can read the same partition.
    const names = new Set(partitions.map(nameOfPartition));
    return description.members.filter(({ assignment }) =>
      assignment.some((one) => names.has(nameOfPartition(one))),
    ).length;
  }
  return new Set(partitions.flatMap(({ member }) => member?.memberId ?? [])).size;
}

function listingOf(items: readonly LagRow[], by: By): Listing<LagRow> {
  return {
    items,
    id: ({ group }) => group,
    empty: "No group has committed offsets.",
    columns: columnsFor(by, items),
  };
}

function columnsFor(by: By, rows: readonly LagRow[]): readonly Column<LagRow>[] {
  return [
    { field: "at", programsOnly: true },
    { field: "group", shrinks: true },
    { field: "state", color: ({ state }) => stateColor(state) },
    ...(by === "group" ? [] : [topicColumn]),
    ...(by === "partition" ? partitionColumns : []),
    { field: "members", right: true },
    {
      field: "lag",
      text: ({ lag }) => lag ?? "unknown",
      color: ({ lag }) => (lag === 0 ? "green" : "yellow"),
      right: true,
    },
    {
      field: "rate",
      title: "per second",
      text: ({ rate }) => (rate === null ? "" : rate > 0 ? `+${rate}` : String(rate)),
      color: ({ rate }) => ((rate ?? 0) > 0 ? "red" : (rate ?? 0) < 0 ? "green" : "dim"),
      right: true,
    },
    ...(rows.some(({ waitingKeys }) => waitingKeys !== undefined) ? waitingColumns : []),
  ];
}

const waitingColumns: readonly Column<LagRow>[] = [
  { field: "waitingKeys", title: "waiting keys", right: true },
  { field: "unread", right: true },
];
const topicColumn: Column<LagRow> = { field: "topic", shrinks: true };
const partitionColumns: readonly Column<LagRow>[] = [
  { field: "partition", right: true },
  { field: "committed", right: true },
  { field: "end", right: true },
];

/** The text of one update, truncated to the height of the screen. */
function frame(terminal: Terminal, rows: readonly LagRow[], by: By, everyMs: number): string {
  const { dim, bold } = paintFor(terminal, terminal.stdout);
  const rowsMax = Math.max(1, (terminal.stdout.rows ?? Infinity) - FOOTER_LINES - 1);
  const byLag = [...rows].sort((a, b) => (b.lag ?? Number.MAX_VALUE) - (a.lag ?? Number.MAX_VALUE));
  const shown = rows.length <= rowsMax ? rows : byLag.slice(0, rowsMax);
  const table =
    rows.length === 0
      ? dim("No group has committed offsets yet.\n")
      : renderTable(terminal, { items: shown, columns: columnsFor(by, shown) }, false);
  const counted = withoutRerunGroups(rows, ({ group }) => group);
  const { lag: sum } = totalLag(counted);
  const rate = counted.reduce((all, row) => all + (row.rate ?? 0), 0);
  const hidden =
    rows.length > shown.length
      ? `, ${rows.length - shown.length} rows with less lag not shown`
      : "";
  const groups = new Set(rows.map(({ group }) => group)).size;
  const time = new Date(terminal.platform.clock.nowMs()).toTimeString().slice(0, 8);
  const total = `${countText(groups, "group")}, lag ${bold(String(sum ?? "unknown"))} (${rate > 0 ? "+" : ""}${rate} per second)`;
  return `${table}${lagNote(rows) || "\n"}${total}  ${dim(`${time}, every ${everyMs / 1000} s${hidden}; stop with Ctrl-C`)}\n`;
}

/** Redraws the same lines of the terminal. */
class Screen {
  readonly #terminal: Terminal;
  #lines = 0;

  constructor(terminal: Terminal) {
    this.#terminal = terminal;
    terminal.stdout.write(HIDE_CURSOR);
  }

  show(text: string, { stdout }: Terminal): void {
    const up = this.#lines === 0 ? "" : `\u001b[${this.#lines}A`;
    const lines = escapeMessage(text).split("\n");
    this.#lines = lines.length - 1;
    stdout.write(`${up}${lines.join(`${CLEAR_LINE}\n`)}${CLEAR_BELOW}`);
  }

  close(): void {
    this.#terminal.stdout.write(SHOW_CURSOR);
  }
}

const HIDE_CURSOR = "\u001b[?25l";
const SHOW_CURSOR = "\u001b[?25h";
const CLEAR_LINE = "\u001b[K";
const CLEAR_BELOW = "\u001b[J";
