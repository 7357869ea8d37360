import type { UndoObstacle, UndoSubject } from "./undo.ts";
import { hideLogins } from "../../common/core/settings/hide-logins.ts";
import type { Undo } from "./declared/declaration.ts";

export const CHANGE_ACTIONS = [
  "create",
  "alter",
  "delete",
  "empty",
  "set",
  "unset",
  "reset",
  "seek",
  "abort",
  "use",
  "rename",
  "add",
  "remove",
  "restore",
  "rerun",
  "discard",
] as const;

export type ChangeAction = (typeof CHANGE_ACTIONS)[number];

/** A changed field. A value is `null` if the field is missing on that side. */
export interface Difference {
  readonly field: string;
  readonly before: string | null;
  readonly after: string | null;
}

/** A planned change of one thing. */
export interface Change {
  readonly kind: string;
  readonly name: string;
  readonly action: ChangeAction;
  readonly differences: readonly Difference[];
  /** The state that must be the same when the change is confirmed. Default: the `before` of the differences. */
  readonly basis?: Readonly<Record<string, string | number | null | undefined>>;
  /** Further fields of the item in the formats that programs read. */
  readonly details?: Readonly<Record<string, unknown>>;
  /** Says what the change destroys beyond its own name. Such a change always needs a confirmation. */
  readonly loss?: string | readonly string[] | undefined;
  /** Risks that are printed like a loss, but need no confirmation. */
  readonly warnings?: readonly string[];
  /** A side effect that needs no confirmation. It is left out of the formats that programs read. */
  readonly note?: string | undefined;
  /** A result that is known in advance: nothing to change, or an error. */
  readonly settled?: { readonly result: "unchanged" | "failed"; readonly error?: unknown };
}

/** The outcome of a change; successful if there is no error. */
export interface Outcome<Value = unknown> {
  /** The response of the cluster. */
  readonly value?: Value | undefined;
  readonly error?: unknown;
  /** A part of the change was made in spite of the error, so the user needs its undo. */
  readonly isPartial?: boolean;
  /** There was nothing to change. */
  readonly unchanged?: boolean;
  /** Differences that are only known afterwards. */
  readonly differences?: readonly Difference[];
  readonly undoCommands?: readonly string[];
}

/** The changes that a request is going to make. Planning changes nothing. */
export interface Plan<C extends Change = Change, Value = unknown> {
  readonly changes: readonly C[];
  /** A question to confirm changes that lose data. */
  readonly question?: string;
  /** The risks of all changes together. They need no confirmation. */
  readonly warnings?: readonly string[];
  /** The topics that lose records now. A plan has this if it also destroys records that arrive later. */
  readonly losingTopics?: readonly string[] | undefined;
  /** The ids of the topics that the plan is about, by name. */
  readonly topicIds?: ReadonlyMap<string, string | undefined>;
  /** Makes the changes that are not settled; resolves with their outcomes in the same order. */
  readonly apply: (changes: readonly C[]) => Promise<readonly Outcome<Value>[]>;
  /** Plans the same request again, so that a command can check its plan after the question. */
  readonly replan?: (() => Promise<Shown>) | undefined;
  undo?(made: readonly C[]): Undo | undefined;
  /** The command that makes only the failed changes. A plan needs it if repeating its request would repeat the others. */
  rest?(failed: readonly C[]): string | undefined;
  /** The topics and groups that a change harms. A recovery point saves them first. */
  readonly subjectsOf?: (change: C) => readonly UndoSubject[];
  /** A reason, known in advance, why no recovery point can undo the changes. */
  readonly undoObstacle?: UndoObstacle | undefined;
  /** An everyday change, which does not mention that a cluster has no backup at all. */
  readonly isRoutine?: boolean;
  /** The preview has numbers that count offsets instead of records. */
  readonly countsOffsets?: boolean;
  /** The message if there are no changes. */
  readonly empty?: string;
}

export type Losses = Pick<Plan, "warnings" | "losingTopics">;
export type Shown = Losses & Pick<Plan, "changes" | "topicIds">;

export interface PlanOptions {
  /** The time limit of each request that the change needs. */
  readonly timeoutMs?: number | undefined;
  /** Checks whether the cluster would refuse the change. A dry run needs this. */
  readonly validates?: boolean;
  /** Settles the changes that make no difference, so that the cluster is not asked to make them. */
  readonly skipsUnchanged?: boolean;
}

export const UNCHANGED = { settled: { result: "unchanged" } } as const;

/** The fields of a change that is known to fail. There are none without an error. */
export function failedBy(error: unknown): Pick<Change, "settled"> {
  return error === undefined ? {} : { settled: { result: "failed", error } };
}

/** A difference with its values as text for the output. */
export function difference(
  field: string,
  before: string | number | boolean | null | undefined,
  after: string | number | boolean | null | undefined,
): Difference {
  const text = (value: typeof before): string | null =>
    value === null || value === undefined ? null : hideLogins(String(value));
  return { field, before: text(before), after: text(after) };
}

/** The changes that `apply` must make. */
export function openChanges<C extends Change>({ changes }: Pick<Plan<C>, "changes">): C[] {
  return changes.filter(({ settled }) => settled === undefined);
}

export function lossesOf(plan: Pick<Plan, "changes">): string[] {
  return [...new Set(openChanges(plan).flatMap(({ loss }) => loss ?? []))];
}

/** The sentences that every front end shows before the change. The losses come first. */
export function warningsOf(plan: Pick<Plan, "changes" | "warnings">): string[] {
  const ofChanges = openChanges(plan).flatMap(({ warnings = [] }) => warnings);
  return [...new Set([...lossesOf(plan), ...ofChanges, ...(plan.warnings ?? [])])];
}

export function notesOf(plan: Pick<Plan, "changes">): string[] {
  return [...new Set(openChanges(plan).flatMap(({ note }) => note ?? []))];
}

/** The `subjectsOf` of a plan whose changes harm the topic or group that they name. */
export function ownSubject({ kind, name }: Change): UndoSubject[] {
  return kind === "topic" || kind === "group" ? [{ kind, name }] : [];
}

/** A change together with its outcome. */
export interface Result<C extends Change = Change, Value = unknown> extends Outcome<Value> {
  readonly change: C;
}

/** One result for each change of the plan, from the outcomes of the open changes. A dry run has no outcomes. */
export function resultsOf<C extends Change, Value = never>(
  { changes }: Pick<Plan<C>, "changes">,
  outcomes: readonly Outcome<Value>[] = [],
): Result<C, Value>[] {
  let next = 0;
  return changes.map((change) => {
    const { settled } = change;
    if (settled === undefined) return { ...outcomes[next++], change };
    return { change, error: settled.error, unchanged: settled.result === "unchanged" };
  });
}

/** Makes the open changes. The caller has shown the warnings, and has made the recovery point. */
export async function applyPlan<C extends Change, Value>(
  plan: Plan<C, Value>,
): Promise<Result<C, Value>[]> {
  const open = openChanges(plan);
  return resultsOf(plan, open.length === 0 ? [] : await plan.apply(open));
}

/** Makes one change at a time. A failure does not stop the later ones. */
export async function applyInTurn<C>(
  changes: readonly C[],
  apply: (change: C) => Promise<Outcome>,
): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (const one of changes) outcomes.push(await apply(one).catch((error: unknown) => ({ error })));
  return outcomes;
}
