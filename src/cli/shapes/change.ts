import {
  choice,
  integer,
  list,
  nullable,
  object,
  optional,
  shape,
  text,
  type ItemOf,
} from "./shape.ts";
import { CHANGE_ACTIONS } from "../../changes/plan.ts";

export const CHANGE_RESULTS = ["planned", "done", "unchanged", "failed"] as const;

/** The output of every command that changes something: one item per changed thing. */
export const changeShape = shape("Change", "one change, done or planned", {
  kind: text("topic, group, partition, config, …"),
  name: text("name of the changed thing"),
  action: choice(CHANGE_ACTIONS, "the requested change"),
  result: choice(CHANGE_RESULTS, "planned with --dry-run; unchanged if there was nothing to do"),
  differences: list(
    object(
      {
        field: text("such as partitions, or the name of a setting"),
        before: nullable(text("null if there was no value")),
        after: nullable(text("null if there is no value any more")),
      },
      "",
    ),
    "changed fields",
  ),
  copyBytes: optional(nullable(integer("the bytes that a move copies; null if unknown"))),
  undoCommands: optional(list(text(""), "the commands that undo the change from the backup")),
  error: optional(text("why it failed")),
  code: optional(text("the code of the error")),
});

export type ChangeItem = ItemOf<typeof changeShape>;
export type ChangeResult = (typeof CHANGE_RESULTS)[number];
