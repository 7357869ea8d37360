/**
 * The advice in the plan of a restore. Its main case is a bad deployment that was rolled back, so that valid records follow the
 * bad ones. `test/backup/week/bad-deployment.ts` follows these sentences word for word.
 */
import { commandFor } from "../../../common/core/shell-word.ts";

export interface Remedy {
  readonly advice: string;
  /** Ends the message, and can be run as it is. */
  readonly command?: string;
}

/** Where the newer records of a topic are. */
export interface NewerSource {
  readonly name: string;
  /** Whether `topic keep-newer` can append the records. */
  readonly canKeep: boolean;
  /** The recovery point that has them. It is missing for the topic that a restore replaces. */
  readonly point?: string;
}

/** What a group can read again in the restored topic. */
export interface History {
  readonly hasFirstRecords: boolean;
  readonly isCompacted: boolean;
}

/** How to get the valid ones among the newer records back. */
export function keepingValid(source: NewerSource): Remedy {
  if (!source.canKeep) return copying(source);
  const around = keepCommand(source, ["--all", "--until DEPLOY_TIME", "--from ROLLBACK_TIME"]);
  return {
    advice: `If a bad deployment wrote some of them, keep the others after the restore with "${around}". If all are valid, keep them all`,
    command: keepCommand(source, ["--all"]),
  };
}

export function keepingUnprocessed(source: NewerSource): Remedy {
  if (!source.canKeep) return copying(source);
  return {
    advice: "If all newer records are valid, you can keep just the unprocessed ones",
    command: keepCommand(source, []),
  };
}

export function keepingDeleted(source: NewerSource): Remedy {
  if (!source.canKeep)
    return {
      advice:
        "Other recovery points may have them; see docs/operate/restore.md#newer-records-that-were-deleted",
    };
  return {
    advice: "keep-newer finds those that the backup has. If all newer records are valid, run",
    command: keepCommand(source, ["--all"]),
  };
}

/**
 * How a group gets rid of the effects of wrong records. It gets all valid ones again, also if it has passed no wrong one.
 * It may clear its data only if the topic can fill them again, and a reset without that would count records twice.
 */
export function correctingGroup(
  group: string,
  topic: NewerSource & History & { readonly restoresGroups: boolean },
): Remedy {
  const { name, hasFirstRecords, isCompacted, restoresGroups } = topic;
  const command = commandFor("group reset", group, [`--topic=${name}`, "--to earliest"]);
  const start = "If any newer records were wrong, stop the group before the restore";
  if (hasFirstRecords && !isCompacted)
    return {
      advice: `${start}. Then ${returnStep(topic)}, clear its data from this topic, and let it read all records again`,
      command,
    };
  const [reason, alternative] = hasFirstRecords
    ? ["the topic is compacted", "clear its data from this topic"]
    : [
        "the oldest records of the topic are gone",
        "delete the keys of the wrong records (a key whose valid records are gone then has no value)",
      ];
  return {
    advice:
      `${start}${restoresGroups ? "" : ", which needs --groups"}. Then ${returnStep(topic)}, and undo all that it has stored from this topic since the restored time. ` +
      `It cannot rebuild sums, because ${reason}, and a reset would count records twice. ` +
      `Only if it keeps just the last value of each key can you instead ${alternative}, and let it read all records again`,
    command,
  };
}

export function correctingProgram(program: string, topic: NewerSource & History): Remedy {
  const limit = topic.hasFirstRecords ? "" : ", without the oldest records, which are gone";
  return {
    advice: `After the restore, ${returnStep(topic)}, and compute its state again${limit}`,
    command: commandFor("streams reset", program, ["--to earliest"]),
  };
}

function returnStep({ canKeep }: NewerSource): string {
  return canKeep ? "keep the valid records with --all" : "copy the valid records back";
}

function keepCommand({ name, point }: NewerSource, flags: readonly string[]): string {
  const source = point === undefined ? [] : [`--point ${point}`];
  return commandFor("topic keep-newer", name, [...source, ...flags]);
}

function copying({ name, point }: NewerSource): Remedy {
  if (point === undefined)
    return { advice: "They stay in the recovery point that the restore prints" };
  return {
    advice:
      'To get them in another topic, from which "moldau replay" can copy the valid ones back, run after the restore',
    command: copyCommand(name, point),
  };
}

/** Restores the topic of a recovery point under another name. */
export function copyCommand(name: string, point: string): string {
  return commandFor("topic restore", name, [`--point ${point}`, "--groups", `--as=${name}-newer`]);
}
