import type { MessageRow, Payload } from "../../shared/message-api.ts";
import { isTooDeep } from "./json.ts";

/** The variables that a filter can use. */
export interface FilterInput {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly key: unknown;
  readonly value: unknown;
  readonly headers: Readonly<Record<string, unknown>>;
}

/** A filter that runs longer than this is stopped. */
const FILTER_MS_MAX = 2000;

/** JSON without 16 digits in a row has no integer that `number` would round. */
const MANY_DIGITS = /\d{16}/;

/** Parses integers that `number` would round as `bigint`, so that filters can compare large ids. */
function parseExactly(text: string): unknown {
  if (!MANY_DIGITS.test(text)) return JSON.parse(text);
  const revive = (
    _key: string,
    value: unknown,
    context?: { readonly source?: string },
  ): unknown => {
    if (typeof value !== "number" || Number.isSafeInteger(value)) return value;
    const source = context?.source ?? "";
    return /^-?\d+$/.test(source) ? BigInt(source) : value;
  };
  return JSON.parse(text, revive);
}

function contentOf({ kind, text, decoded }: Payload): unknown {
  if (kind === "null") return null;
  if (decoded !== undefined) return contentOf({ kind: "json", text: decoded.text, bytes: 0 });
  if (kind !== "json" || isTooDeep(text)) return text;
  try {
    return parseExactly(text);
  } catch {
    // The JSON is truncated, but its text can still be searched.
    return text;
  }
}

function inputOf(message: MessageRow): FilterInput {
  return {
    partition: message.partition,
    offset: message.offset,
    timestamp: message.timestamp,
    key: contentOf(message.key),
    value: contentOf(message.value),
    headers: Object.fromEntries(message.headers.map(({ key, value }) => [key, contentOf(value)])),
  };
}

type Answer =
  | { readonly kind: "kept"; readonly id: number; readonly kept: readonly boolean[] }
  | { readonly kind: "failed"; readonly id: number; readonly message: string };

/**
 * Runs a JavaScript expression or function body for each message, in a worker. The worker's content security policy denies
 * access to the page and the network.
 */
export class MessageFilter {
  readonly #source: string;
  #worker: Worker | undefined;
  #id = 0;

  constructor(source: string) {
    this.#source = source;
  }

  /** The messages that match the filter. Rejects if the filter fails. */
  async keep(messages: readonly MessageRow[]): Promise<readonly MessageRow[]> {
    if (messages.length === 0) return messages;
    this.#worker ??= new Worker("./filter-worker.js");
    const worker = this.#worker;
    const id = ++this.#id;
    const kept = await new Promise<readonly boolean[]>((resolve, reject) => {
      const fail = (message: string): void => {
        this.close();
        reject(new Error(message));
      };
      const timer = setTimeout(
        () => fail(`The filter took more than ${FILTER_MS_MAX / 1000} s and was stopped.`),
        FILTER_MS_MAX,
      );
      worker.onmessage = ({ data }: MessageEvent<Answer>) => {
        if (data.id !== id) return;
        clearTimeout(timer);
        if (data.kind === "kept") resolve(data.kept);
        else fail(`The filter failed: ${data.message}`);
      };
      worker.onerror = () => {
        clearTimeout(timer);
        fail("The filter could not be started.");
      };
      worker.postMessage({ id, source: this.#source, messages: messages.map(inputOf) });
    });
    return messages.filter((_message, index) => kept[index] === true);
  }

  close(): void {
    this.#worker?.terminate();
    this.#worker = undefined;
  }
}
