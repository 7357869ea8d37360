/**
 * A response that comes later: of a fetch that waits for records, a member that waits for its
 * group, an append that waits for its flush. It is completed once and has one listener.
 */
export class PendingResponse<T> implements Parked<T> {
  #state: "open" | "answered" | "failed" = "open";
  #value: T | undefined;
  #error: unknown;
  #onAnswer: ((value: T) => void) | undefined;
  #onFailure: ((error: unknown) => void) | undefined;

  get completed(): boolean {
    return this.#state !== "open";
  }

  /** Gives the response. Later calls are ignored, so that a timer and an event may race. */
  complete(value: T): void {
    if (this.#state !== "open") return;
    this.#state = "answered";
    if (this.#onAnswer === undefined) this.#value = value;
    else this.#onAnswer(value);
  }

  /** Preparing the response failed. Ignored after {@link complete}. */
  fail(error: unknown): void {
    if (this.#state !== "open") return;
    this.#state = "failed";
    if (this.#onFailure === undefined) this.#error = error;
    else this.#onFailure(error);
  }

  /** Calls one of the two once, at once if the response is there. */
  onComplete(onAnswer: (value: T) => void, onFailure: (error: unknown) => void): void {
    if (this.#state === "answered") onAnswer(this.#value as T);
    else if (this.#state === "failed") onFailure(this.#error);
    this.#onAnswer = onAnswer;
    this.#onFailure = onFailure;
  }
}

/** A {@link PendingResponse} as its listener sees it. */
export interface Parked<T> {
  onComplete(onAnswer: (value: T) => void, onFailure: (error: unknown) => void): void;
}

/** What a handler returns: the response, now or later. */
export type Answer<T> = T | Parked<T> | Promise<T>;

/** The response as a promise, for a handler that has returned a promise already. */
export function settled<T>(answer: T | PendingResponse<T> | Promise<T>): T | Promise<T> {
  if (!(answer instanceof PendingResponse)) return answer;
  return new Promise((resolve, reject) => answer.onComplete(resolve, reject));
}
