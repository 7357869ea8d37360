import { listOf, oneOf, text } from "../input/checks.ts";
import { answer, argument, declare, field, literal } from "./declaration.ts";
import { emptyingProgram } from "./topics.ts";

const COMMANDS = {
  "delete-topics": "topic delete",
  "empty-topics": "topic empty",
  "delete-groups": "group delete",
};

export type BulkAction = keyof typeof COMMANDS;

export interface BulkResult {
  readonly name: string;
  /** The deleted records of an emptied topic. */
  readonly deleted?: number;
  /** Missing after a success. */
  readonly problem?: { readonly code: string; readonly message: string; readonly remedy?: string };
}

/** One action for several topics or groups. A failure of one does not affect the others. */
export const changeMany = declare({
  route: "POST /api/bulk",
  input: {
    action: field(oneOf("delete-topics", "empty-topics", "delete-groups")),
    names: argument(listOf(text)),
  },
  command: ({ action }) => [COMMANDS[action]],
  answer: answer<{ readonly results: readonly BulkResult[] }>(),
  program: ({ action, names }) =>
    action === "empty-topics"
      ? emptyingProgram(names)
      : `await kafka.admin.${action === "delete-topics" ? "deleteTopics" : "deleteGroups"}(${literal(names)});`,
});
