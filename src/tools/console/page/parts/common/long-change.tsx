/** Confirms a change that sends its progress. After a stop or a lost response, it asks what has happened. */
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { ApiError } from "../../state/api.ts";
import { postForEvents } from "../../state/post-events.ts";
import type { ShownPlan } from "./plan.tsx";
import { showToast } from "./toast.tsx";

/** What a change has done that has not finished. */
export interface Unfinished {
  readonly done: string;
  /** Missing if the user has stopped it. */
  readonly error?: string | undefined;
}

interface LongChange<Progress> {
  /** Set while the change runs. */
  readonly progress: Progress | undefined;
  readonly unfinished: Unfinished | undefined;
  /** The label of the button while `run` only asks for the result of a lost confirmation. */
  readonly asking: string | undefined;
  /** Resolves with the last event, or with `undefined` if that is unknown. */
  readonly run: (
    plan: () => Promise<ShownPlan> | ShownPlan,
    signal: AbortSignal,
  ) => Promise<Progress | undefined>;
}

const UNKNOWN = "It is unknown how much was done.";
const LOST = { done: UNKNOWN, error: "The console does not answer. Asking again changes nothing." };
const FORGOTTEN = {
  done: UNKNOWN,
  error:
    "The console no longer knows this change, for example after a restart. Check its effect before you repeat it.",
};

/** `replan` is called after each attempt that has not finished, because a plan has its effect only once. */
export function useLongChange<Progress extends { readonly done: boolean }>(
  unfinishedIn: (last: Progress) => Unfinished | undefined,
  replan?: () => Promise<void>,
): LongChange<Progress> {
  const [progress, setProgress] = useState<Progress>();
  const [unfinished, setUnfinished] = useState<Unfinished>();
  const [lost, setLost] = useState<ShownPlan>();
  const [failures, setFailures] = useState(0);
  const isOpen = useRef(true);
  useEffect(() => () => void (isOpen.current = false), []);
  useEffect(() => void (failures > 0 && replan?.()), [failures]);
  const run: LongChange<Progress>["run"] = async (planOf, signal) => {
    const plan = lost ?? (await planOf());
    setUnfinished(undefined);
    const first = lost ? undefined : send<Progress>(plan, setProgress, signal);
    const answered = await first?.catch((refusal: unknown) => {
      setFailures(failures + 1);
      throw refusal;
    });
    const last = answered ?? (await send<Progress>(plan, setProgress).catch(() => null));
    const left = last ? unfinishedIn(last) : last === null ? FORGOTTEN : LOST;
    setProgress(undefined);
    setUnfinished(left);
    setLost(left === LOST ? plan : undefined);
    if (left !== undefined) setFailures(failures + 1);
    if (left !== undefined && !isOpen.current)
      showToast(left.done, left.error ?? "It was stopped.", true);
    return last ?? undefined;
  };
  return { progress, unfinished, asking: lost && "Ask for the result", run };
}

/** Without a signal, the server stops the change and tells its result. Rejects only if the console has refused the request. */
async function send<Progress extends { readonly done: boolean }>(
  { requests: [request], planIds: [id] }: ShownPlan,
  show: (progress: Progress) => void,
  signal?: AbortSignal,
): Promise<Progress | undefined> {
  let last: Progress | undefined;
  const path = `${request?.path}?plan=${id}&stop=${signal === undefined}`;
  try {
    await postForEvents(path, request?.body, signal ?? null, (_kind, data) => {
      const progress = data as Progress;
      if (progress.done) last = progress;
      else show(progress);
    });
  } catch (thrown) {
    if (thrown instanceof ApiError && thrown.problem.code !== "UNREACHABLE" && thrown.status < 500)
      throw thrown;
  }
  return last;
}

export function UnfinishedNotice({ of }: { of: Unfinished | undefined }): JSX.Element | null {
  if (of === undefined) return null;
  const { done, error } = of;
  return (
    <div class={error === undefined ? "notice warning" : "notice error"} role="alert">
      <strong>{error === undefined ? `Stopped. ${done}` : done}</strong>
      {error && <span>{error.charAt(0).toUpperCase() + error.slice(1)}</span>}
    </div>
  );
}
