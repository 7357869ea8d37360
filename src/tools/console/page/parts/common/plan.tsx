/** A dialog shows the server's plan of its change, computes no loss itself, and confirms the plan that it has shown. */
import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import {
  requestOf,
  type ChangeRequest,
  type Declaration,
  type Fields,
  type Typed,
} from "../../../../changes/declared/declaration.ts";
import type { Problem } from "../../../shared/api.ts";
import type { Warned } from "../../../shared/warned.ts";
import { ApiError, call, problemOf } from "../../state/api.ts";
import { callWithUndo } from "../backup/undo.tsx";
import { codeOf, type ShownCode } from "../code/snippets.ts";
import { LossNotice } from "../topics/loss-notice.tsx";

/** A plan reads the offsets of all groups, so it is not requested for each keystroke. */
const TYPING_PAUSE_MS = 150;

/** The dry runs of some requests. */
export interface ShownPlan<Answer = unknown> {
  readonly requests: readonly ChangeRequest[];
  /** One for each request. There are none if a dry run has failed. */
  readonly planIds: readonly (string | undefined)[];
  readonly warnings: readonly string[];
  readonly losses: readonly string[];
  /** The response to the first request. */
  readonly answer?: Answer | undefined;
  readonly problem?: Problem;
}

export interface ServerPlan<Answer = unknown> extends ShownPlan<Answer> {
  /** The dialog must not submit its change yet, because the user has not seen the plan. */
  readonly isLoading: boolean;
  /** Fetches the plan now. */
  readonly preview: () => Promise<void>;
  /** Makes the change of one request. If its plan is out of date, this rejects and shows the new one. */
  readonly confirm: (index?: number) => Promise<Answer>;
}

/** A `manual` plan is fetched only by `preview`, and otherwise whenever its requests change. */
type Mode = "manual" | "automatic";

export function useChange<F extends Fields, Answer>(
  declared: Declaration<F, Answer>,
  typed: Typed<F>,
  mode?: Mode,
): ServerPlan<Answer> & { readonly code: ShownCode | undefined } {
  const plan = usePlan<Answer>([requestOf(declared, typed)], mode);
  return { ...plan, code: codeOf(declared, typed, plan.answer) };
}

/** The plan of exactly these requests. An answer to earlier ones is dropped. */
export function usePlan<Answer = unknown>(
  requests: readonly ChangeRequest[],
  mode: Mode = "automatic",
): ServerPlan<Answer> {
  const key = JSON.stringify(requests);
  const none = { requests, planIds: [], warnings: [], losses: [] };
  const [known, setKnown] = useState<ShownPlan<Answer> | undefined>(undefined);
  const latest = useRef<AbortController | undefined>(undefined);
  const preview = async (): Promise<void> => {
    latest.current?.abort();
    const { signal } = (latest.current = new AbortController());
    try {
      const plan = await fetchPlan<Answer>(requests, signal);
      if (!signal.aborted) setKnown(plan);
    } catch (thrown) {
      if (signal.aborted) return;
      setKnown({ ...none, problem: problemOf(thrown) });
      if (mode === "manual") throw thrown;
    }
  };
  useLayoutEffect(() => {
    const waitMs = known === undefined ? 0 : TYPING_PAUSE_MS;
    const timer = mode === "manual" ? undefined : setTimeout(() => void preview(), waitMs);
    return () => {
      clearTimeout(timer);
      latest.current?.abort();
    };
  }, [key]);
  const plan = JSON.stringify(known?.requests) === key ? known : undefined;
  return {
    ...(plan ?? none),
    isLoading: plan === undefined && mode === "automatic" && requests.length > 0,
    preview,
    confirm: (index) => confirmPlan<Answer>(plan ?? none, preview, index),
  };
}

/** Sends the requests as dry runs, and joins their warnings. */
export async function fetchPlan<Answer>(
  requests: readonly ChangeRequest[],
  signal?: AbortSignal,
): Promise<ShownPlan<Answer>> {
  const answers: (Answer & Warned)[] = [];
  for (const { method, path, body } of requests)
    answers.push(await call(method, `${path}?dryRun=true`, body, signal));
  return {
    requests,
    planIds: answers.map(({ planId }) => planId),
    warnings: [...new Set(answers.flatMap(({ warnings = [] }) => warnings))],
    losses: answers.flatMap(({ losses = [] }) => losses),
    answer: answers[0],
  };
}

/** Without a plan, the cluster decides: a user may be allowed a change that they cannot check. */
export async function confirmPlan<Answer>(
  { requests, planIds }: ShownPlan<Answer>,
  replan: () => Promise<unknown>,
  index = 0,
): Promise<Answer> {
  const { method, path, body } = requests[index]!;
  const query = planIds[index] === undefined ? "" : `?plan=${planIds[index]}`;
  try {
    return await callWithUndo<Answer>(method, path + query, { ...body, dryRun: false });
  } catch (thrown) {
    const { code } = problemOf(thrown);
    if (code === "PLAN_OUTDATED") await replan();
    // A response can also break off, or come from a proxy.
    if (code !== (thrown instanceof ApiError ? "UNREACHABLE" : "UNEXPECTED")) throw thrown;
    const message = "The console's server does not answer. The change may have been made.";
    const remedy = query ? "It is safe to confirm again." : "Check that before you repeat it.";
    throw new ApiError({ code: "UNREACHABLE", message, remedy }, 0);
  }
}

export function PlanNotice({ plan }: { plan: ServerPlan }): JSX.Element {
  if (plan.isLoading) return <p class="muted">Checking what this changes…</p>;
  const failure = plan.problem && `The check of this change failed: ${plan.problem.message}`;
  return <LossNotice losses={[...plan.warnings, failure, plan.problem?.remedy]} />;
}
