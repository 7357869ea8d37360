import { command } from "./command-spec.ts";
import { changeOptions, connectionOptions, outputOptions } from "./common.ts";
import { duration, flag, text } from "./option.ts";

const changeShape = async () => (await import("../shapes/change.ts")).changeShape;
const changing = { ...changeOptions, ...outputOptions, ...connectionOptions };
const holdName = text({ takes: "name", about: "the name of the hold (default: manual)" });

export const backupList = command({
  name: "backup list",
  about: "List the recovery points, and why each is kept",
  args: [],
  options: { ...outputOptions, ...connectionOptions },
  examples: [["moldau backup list", "the points of the running cluster"]],
  shape: async () => (await import("../shapes/backup.ts")).pointShape,
});

export const backupNow = command({
  name: "backup now",
  about: "Make a complete recovery point that is not thinned out",
  args: [],
  options: changing,
  examples: [["moldau backup now", "before a risky change or a move"]],
  changes: true,
  shape: changeShape,
});

export const backupHold = command({
  name: "backup hold",
  about: "Keep a recovery point beyond its retention",
  args: [{ name: "[point]", about: "such as 1.42 (default: the newest complete one)" }],
  options: {
    name: holdName,
    for: duration({ takes: "duration", about: "end the hold after this time (default: never)" }),
    ...changing,
  },
  examples: [["moldau backup hold 1.42 --name audit --for 90d", "keep a point for 90 days"]],
  changes: true,
  shape: changeShape,
});

export const backupRelease = command({
  name: "backup release",
  about: "Release the hold of a recovery point",
  args: [{ name: "<point>", about: "such as 1.42" }],
  options: { name: holdName, ...changing },
  examples: [["moldau backup release 1.42 --name audit", "let the point expire"]],
  changes: true,
  shape: changeShape,
});

export const backupForget = command({
  name: "backup forget",
  about: "Erase the past of topics, or whole recovery points, from the bucket",
  args: [{ name: "[point...]", about: "such as 1.42" }],
  options: {
    topic: text({ takes: "name,…", about: "erase these topics from all earlier points" }),
    before: text({ takes: "time", about: "all points before 2026-01-31T12:00, or 2d (ago)" }),
    unused: flag({ about: "erase only leftover bytes that no point uses" }),
    damaged: flag({ about: "accept a loss: the topics or points that cannot be restored in full" }),
    ...changing,
  },
  examples: [
    ["moldau backup forget --topic customers", "erase the records that were deleted from it"],
    ["moldau backup forget --before 2d", "keep only the last two days"],
  ],
  changes: true,
  shape: changeShape,
});
