import { resetOffsets, seekOffsets, type Reset } from "../../../changes/declared/groups.ts";
import { internalTopicsOfGroup } from "../../../changes/groups/internal-topics.ts";
import type { OffsetMove, WantedOffset } from "../../../changes/groups/offset-moves.ts";
import { wantedOffsets, within, type ResetFacts } from "../../../changes/groups/wanted-offsets.ts";
import { choosePartitions } from "../../../changes/input/partitions.ts";
import { flagsOf } from "../../command-line/declared-flags.ts";
import { planOffsetReset } from "../../../changes/groups/offset-reset.ts";
import { readGroup } from "../../../changes/groups/read-groups.ts";
import type { Change, Plan } from "../../../changes/plan.ts";
import { describeGroups } from "../../../../libraries/client/calls/describe-groups.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { countText } from "../../../../common/core/quantity-text.ts";
import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { Options } from "../../command-line/command.ts";
import { undoOption, type UndoOptions } from "../../command-line/common-options.ts";
import { flag, fileName } from "../../command-line/option.ts";
import { refuseWith } from "../../command-line/flag-rules.ts";
import { noOffsets, offsetsCsv, parseOffsetsCsv } from "../../files/offsets-csv.ts";
import { readInput } from "../../files/read-file.ts";
import { mayWriteTo, writeText } from "../../files/write-file.ts";
import { renderTable } from "../../output/table.ts";
import { missingGroup, refuseOtherTypes } from "../../resources/groups.ts";
import { partitionNumbersOf } from "../../resources/topics.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { Problem, usageProblem } from "../../terminal/problem.ts";
import { paintFor, type Paint, type Terminal } from "../../terminal/terminal.ts";
import { changeCommand } from "../change-command.ts";
import { carryOutWithUndo } from "../undo.ts";
import { groupArgument } from "./group-options.ts";

/** The options that `streams reset` has too. */
export const resetOptions = {
  ...flagsOf(resetOffsets),
  "from-file": fileName({
    about: "offsets from a file of topic,partition,offset lines, as --to-file writes them",
  }),
  "to-file": fileName({ about: "write the new offsets to a file, for --from-file" }),
  ...undoOption,
};

export const groupReset = changeCommand({
  name: "group reset",
  about: "Move the committed offsets of a group, for all its topics or some",
  details:
    "The group must have no members. The new offsets are shown first; an offset outside of the log becomes its " +
    "start or its end. The group's dead letter topic moves only if you name it.",
  args: [groupArgument],
  options: {
    ...resetOptions,
    "clear-failures": flag({
      about: "restart the counts of attempts and retry.giveUpMax, even if the offset stays",
    }),
  },
  examples: [
    ["moldau group reset billing --to earliest --dry-run", "show the new offsets"],
    ["moldau group reset billing --to 2026-01-31T12:00 -t orders", "to a time, for one topic"],
    [
      "moldau group reset billing --shift -100 -t orders:0,1",
      "a hundred records back, for two partitions",
    ],
  ],
  rules: [refuseWith("--shift", "--to")],
  async run({ terminal, args: [group = ""], options, connect }): Promise<ExitCode> {
    const reset = resetOf(group, options);
    return resetGroup(terminal, options, await connect(), reset);
  },
});

type ResetOptions = Omit<Options<typeof groupReset>, "clear-failures"> & {
  readonly "clear-failures"?: boolean;
};

export function resetOf(name: string, options: ResetOptions): Reset {
  const { to, shift, topic: topics } = options;
  if (((to ?? shift) === undefined) === (options["from-file"] === undefined))
    throw usageProblem("use one of --to, --shift and --from-file");
  return { name, to, shift, topics };
}

/** With `type` it also deletes the internal topics. */
export async function resetGroup(
  terminal: Terminal,
  options: ResetOptions,
  cluster: Cluster,
  reset: Reset,
  type?: "Streams",
): Promise<ExitCode> {
  const group = await readGroup(cluster, reset.name);
  if (type !== undefined) {
    if (group.description === undefined)
      throw group.error?.code === "GROUP_ID_NOT_FOUND"
        ? await missingGroup(cluster, reset.name)
        : group.error;
    refuseOtherTypes([group.description], type);
  }
  const deletedTopics = type === undefined ? [] : internalTopicsOfGroup(group);
  const sources = group.partitions.filter(({ topic }) => !deletedTopics.includes(topic));
  const wanted = await wantedBy(terminal, options, reset, factsOf(cluster, sources));
  const plan = await planOffsetReset(cluster, [{ group, wanted, deletedTopics }], {
    clearsFailures: options["clear-failures"] === true,
  });
  return carryOutReset(terminal, options, cluster, plan, { group: reset.name });
}

export function factsOf(cluster: Cluster, partitions: readonly TopicPartition[] = []): ResetFacts {
  const nowMs = cluster.platform.clock.nowMs();
  return { partitions, nowMs, numbersOf: (topic) => partitionNumbersOf(cluster, topic) };
}

/** The targets of the flags, or the offsets of `--from-file`. With `--topic`, only those of its partitions. */
export async function wantedBy(
  terminal: Terminal,
  { "from-file": file }: ResetOptions,
  reset: Reset,
  facts: ResetFacts,
): Promise<WantedOffset[]> {
  if (file === undefined) return wantedOffsets(reset, facts);
  const { name, topics } = reset;
  const all = wantedIn(await readInput(terminal, file), file, name);
  const wanted = within(all, topics && (await choosePartitions(topics, facts.numbersOf)));
  if (wanted.length > 0) return wanted;
  throw noOffsets(
    file,
    name,
    topics?.map(({ topic, partitions }) =>
      partitions ? `${topic}:${partitions.join()}` : topic,
    ) ?? [],
  );
}

/** The offsets in a file of `topic,partition,offset` lines. */
export function wantedIn(text: string, file: string, group: string): WantedOffset[] {
  return parseOffsetsCsv(text, file, group).map(({ topic, partition, offset }) => ({
    topic,
    partition,
    target: { kind: "offset", offset },
  }));
}

export const groupSeek = changeCommand({
  name: "group seek",
  about: "Set the committed offsets of single partitions",
  args: [
    groupArgument,
    {
      name: "<topic:partition=position...>",
      about: "orders:0=120, orders:1=latest; positions as for group reset --to",
      completes: "topics",
    },
  ],
  options: undoOption,
  examples: [["moldau group seek billing orders:0=120 orders:1=earliest", "two partitions"]],
  async run({ terminal, args: [name = "", ...texts], options, connect }): Promise<ExitCode> {
    const to = seekOffsets.input.to.check(texts, "the positions");
    const cluster = await connect();
    const wanted = await wantedOffsets({ name, to }, factsOf(cluster));
    const group = await readGroup(cluster, name);
    const plan = await planOffsetReset(cluster, [{ group, wanted }], { action: "seek" });
    return carryOutReset(terminal, options, cluster, plan, { group: name });
  },
});

type MoveOptions = UndoOptions & Partial<Pick<Options<typeof groupReset>, "to-file">>;

/** Writes the file of `--to-file`. Returns false if the user keeps an existing one. */
async function saveMoves(
  terminal: Terminal,
  options: MoveOptions,
  moves: readonly OffsetMove[],
): Promise<boolean> {
  const file = options["to-file"];
  if (file === undefined) return true;
  if (!(await mayWriteTo(terminal, options, file))) return false;
  writeText(file, offsetsCsv(moves));
  return true;
}

/** Presents a reset as a table of offsets, followed by the deleted topics and by `lines`. */
export async function carryOutReset<C extends Change>(
  terminal: Terminal,
  options: MoveOptions,
  cluster: Cluster,
  plan: Plan<C> & { readonly moves: readonly OffsetMove[] },
  { group, lines = "" }: { readonly group: string; readonly lines?: string },
): Promise<ExitCode> {
  if (!(await saveMoves(terminal, options, plan.moves))) return ExitCode.failed;
  if (!options["dry-run"]) await refuseMembers(cluster, group);
  const deletions = plan.changes.flatMap(({ kind, name }) =>
    kind === "topic" ? `delete topic ${name}\n` : [],
  );
  return carryOutWithUndo(terminal, options, cluster, {
    ...plan,
    view: (wide) => movesTable(terminal, plan.moves, wide) + deletions.join("") + lines,
  });
}

/** Refuses a group with members: they would overwrite the new offsets with their own. */
export async function refuseMembers(cluster: Cluster, group: string): Promise<void> {
  const [described] = await describeGroups(cluster, [group]);
  const { state, members = [] } = described?.value ?? {};
  if (members.length === 0) return;
  const clients = [...new Set(members.map(({ clientId, host }) => `${clientId} (${host})`))];
  const who = `${clients.slice(0, NAMED_MAX).join(", ")}${clients.length > NAMED_MAX ? ", …" : ""}`;
  throw new Problem(
    "MLD3013",
    `group ${group} is ${state} with ${countText(members.length, "member")}: ${who}`,
    { remedy: "stop its members first: they would overwrite the new offsets" },
  );
}

const NAMED_MAX = 3;

/** A table of old and new offsets, with the offsets that wait afterwards. */
function movesTable(terminal: Terminal, moves: readonly OffsetMove[], wide: boolean): string {
  const colorOf = ({ committed, offset }: OffsetMove): keyof Paint | undefined => {
    if (committed === offset) return "dim";
    return offset < (committed ?? 0) ? "yellow" : "green";
  };
  const sum = moves.reduce((all, { end, offset }) => all + end - offset, 0);
  const table = renderTable(
    terminal,
    {
      items: moves,
      columns: [
        { field: "topic", shrinks: true },
        { field: "partition", right: true },
        { field: "committed", right: true },
        { title: "new", of: ({ offset }) => offset, color: colorOf, right: true },
        { title: "change", of: changeText, color: colorOf, right: true },
        { field: "end", right: true },
        { title: "lag after", of: ({ end, offset }) => end - offset, right: true },
      ],
    },
    wide,
  );
  const { dim } = paintFor(terminal, terminal.stdout);
  return `${table}${dim(`lag after: ${sum}`)}\n`;
}

function changeText({ committed, offset }: OffsetMove): string {
  if (committed === null) return "new";
  const by = offset - committed;
  return by === 0 ? "none" : by > 0 ? `+${by}` : String(by);
}
