import { changeShape } from "./change.ts";
import { integer, list, object, optional, shape, text } from "./shape.ts";

export const restoreChangeShape = shape("RestoreChange", "one restore, done or planned", {
  ...changeShape.fields,
  restoreDifferences: optional(
    list(
      object(
        {
          kind: text("such as records-missing or more-readers"),
          subject: text("the topic, group, principal, subject or setting that differs"),
          message: text("the difference in words"),
          count: optional(integer("the number of records in the message, or their upper bound")),
          command: optional(text("the command that the message advises")),
          partition: integer("-1 unless the difference concerns one partition"),
          fromOffset: integer("the first affected offset, or -1"),
          toOffset: integer("the offset after the last affected one, or -1"),
          fromMs: integer("the start of the affected time, or -1"),
          toMs: integer("the end of the affected time, or -1"),
        },
        "",
      ),
      "how the result differs from the state at the requested time",
    ),
  ),
});
