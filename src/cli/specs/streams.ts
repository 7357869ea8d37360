import { command } from "./command-spec.ts";
import { groupDelete, groupDescribe, groupList, groupReset } from "./group.ts";
import { texts } from "./option.ts";

// These commands have the arguments and options of those for groups of every type.

const { type: _type, ...listOptions } = groupList.options;

export const streamsList = command({
  ...groupList,
  name: "streams list",
  options: listOptions,
  about: "List the programs of moldau/streams and Kafka Streams with their state",
  examples: [["moldau streams list", "of Kafka Streams, those with group.protocol=streams"]],
});

export const streamsDescribe = command({
  ...groupDescribe,
  name: "streams describe",
  about: "Show state, topology, tasks, committed offsets and lag of stream programs",
  examples: [
    ["moldau streams describe word-count", "offsets, lag and subtopologies"],
    ["moldau streams describe word-count --members", "members with their partitions"],
  ],
});

export const streamsReset = command({
  ...groupReset,
  name: "streams reset",
  options: {
    step: texts({
      takes: "name",
      about: "rebuild only this step of a moldau/streams program and the steps that depend on it",
    }),
    ...groupReset.options,
  },
  about: "Move the committed offsets of a stream program, and delete its internal topics",
  details:
    "The program must be stopped. It starts without state: the topics that were created for it are deleted. " +
    "moldau group reset keeps them. A program of moldau/streams reads its tables from the beginning, unless --topic " +
    "names them. With --step, its other steps keep their state. The plan names each state that the remaining input " +
    "cannot rebuild. If its reset is interrupted, it does not start until you have repeated the command.",
  examples: [
    ["moldau streams reset word-count --to earliest --dry-run", "show what is reset and deleted"],
    ["moldau streams reset word-count --to current", "only delete the internal topics"],
    ["moldau streams reset shop --step revenue --to earliest", "compute one total again"],
  ],
});

export const streamsDelete = command({
  ...groupDelete,
  name: "streams delete",
  about: "Delete groups of stopped stream programs, with offsets and internal topics",
  examples: [["moldau streams delete word-count --dry-run", "show what is deleted"]],
});
