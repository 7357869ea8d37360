/** Sends the user's actions to the shop. */
import type { Action } from "../messages.ts";
import { setText } from "./drawing/dom.ts";

const NOTICE_MS = 6000;
let noticeTimer: ReturnType<typeof setTimeout> | undefined;
let sending = Promise.resolve();

/** @throws Error with a message for the user */
export function post<Answer>(path: string, body: object): Promise<Answer> {
  const request = {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(body),
  };
  return ask(path, request);
}

/** @throws Error with a message for the user */
export async function ask<Answer>(path: string, request?: RequestInit): Promise<Answer> {
  const response = await fetch(path, request).catch(() => undefined);
  const answer = (await response?.json().catch(() => undefined)) as
    | (Answer & { readonly message?: string })
    | undefined;
  if (response === undefined || answer === undefined) {
    throw new Error("The shop does not answer. Try again when it is back.");
  }
  if (!response.ok) throw new Error(answer.message ?? response.statusText);
  return answer;
}

/** Sends the actions in their order, after all earlier ones. The page shows their effects once it has measured them. */
export function act(...actions: readonly Action[]): void {
  const send = async (): Promise<void> => {
    for (const action of actions) await post("/api/actions", action);
  };
  sending = sending.then(send).catch((thrown: Error) => notify(thrown.message));
}

export function notify(text: string): void {
  setText("notice", text);
  clearTimeout(noticeTimer);
  noticeTimer = setTimeout(() => setText("notice", ""), NOTICE_MS);
}
