/** Messages between the watches of an origin, in all its tabs. They never contain rows. */
import { openChannel } from "./page.ts";

/** A watch has started, or has waited too long for a connection. */
export type Message = "start" | "urgent";

const inThisTab = new Set<OtherWatches>();
let tabs: BroadcastChannel | undefined;

export class OtherWatches {
  readonly #onMessage: (message: Message) => void;

  constructor(onMessage: (message: Message) => void) {
    this.#onMessage = onMessage;
    tabs ??= openChannel("moldau-live", (message) => {
      for (const one of inThisTab) one.#onMessage(message as Message);
    });
    if (tabs !== undefined) inThisTab.add(this);
  }

  /** The watches of this tab get the message before this returns. */
  tell(message: Message): void {
    tabs?.postMessage(message);
    for (const one of inThisTab) if (one !== this) one.#onMessage(message);
  }

  close(): void {
    inThisTab.delete(this);
    if (inThisTab.size > 0) return;
    tabs?.close();
    tabs = undefined;
  }
}
