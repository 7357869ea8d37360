import type { Context } from "hono";
import { BadRequest } from "../../changes/input/checks.ts";

/** Limit of a request's body: enough for a message of 1 MiB, the usual maximum, in Base64. */
export const BODY_BYTES_MAX = 2 * 1024 * 1024;
/** Arrays and objects in a body. Parsing cannot be interrupted, and they take most of its time. */
export const BODY_CONTAINERS_MAX = 100_000;

/** Parses an integer of at least 0. Throws {@link BadRequest} for anything else. */
export function wholeNumber(text: string | undefined, what: string): number {
  const value = Number(text);
  if (text === undefined || !/^\d{1,16}$/.test(text) || !Number.isSafeInteger(value)) {
    throw new BadRequest(`"${text ?? ""}" is not a valid ${what}: use a whole number.`);
  }
  return value;
}

const bodies = new WeakMap<Request, object>();
const bodyTexts = new WeakMap<Request, Promise<string>>();

/** The body that {@link readBody} has read for this request; empty without one. */
export function bodyRead(context: Context): Readonly<Record<string, unknown>> {
  return { ...bodies.get(context.req.raw) };
}

/**
 * Reads the JSON object in the body. Only the presence of the given fields is checked here. Routes, the client or the
 * broker check their values.
 */
export async function readBody<T extends object>(
  context: Context,
  ...fields: readonly (keyof T & string)[]
): Promise<T> {
  const value = bodies.get(context.req.raw) ?? (await parseBody(context));
  for (const field of fields) {
    if (!Object.hasOwn(value, field)) throw new BadRequest(`The request has no "${field}".`);
  }
  // The type is only a claim of the caller. Code that uses a field must handle any JSON value.
  return value as T;
}

async function parseBody(context: Context): Promise<object> {
  let value: unknown;
  try {
    const json = await bodyText(context);
    checkContainers(json);
    value = JSON.parse(json);
  } catch (thrown) {
    if (thrown instanceof BadRequest) throw thrown;
    throw new BadRequest("The request body is not valid JSON.");
  }
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw new BadRequest("The request body must be a JSON object.");
  }
  bodies.set(context.req.raw, value);
  return value;
}

/** Throws {@link BadRequest} beyond {@link BODY_CONTAINERS_MAX}. */
function checkContainers(json: string): void {
  let count = 0;
  let isInString = false;
  for (let at = 0; at < json.length && count <= BODY_CONTAINERS_MAX; at++) {
    const character = json[at];
    if (character === "\\") at++;
    else if (character === '"') isInString = !isInString;
    else if (!isInString && (character === "[" || character === "{")) count++;
  }
  if (count <= BODY_CONTAINERS_MAX) return;
  const message = `The request body has more than ${BODY_CONTAINERS_MAX} arrays and objects.`;
  throw new BadRequest(message, undefined, "TOO_LARGE");
}

/** Reads the body up to {@link BODY_BYTES_MAX}. */
export function bodyText(context: Context): Promise<string> {
  const reading = bodyTexts.get(context.req.raw) ?? receiveBody(context);
  bodyTexts.set(context.req.raw, reading);
  return reading;
}

async function receiveBody(context: Context): Promise<string> {
  const refusal = (): BadRequest =>
    new BadRequest(
      `The request body is larger than ${BODY_BYTES_MAX / 1024 / 1024} MiB.`,
      undefined,
      "TOO_LARGE",
    );
  if (Number(context.req.header("content-length") ?? 0) > BODY_BYTES_MAX) throw refusal();
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  const reader = context.req.raw.body?.getReader();
  for (;;) {
    const next = await reader?.read();
    if (next === undefined || next.done) break;
    // Hono's type is `any`, but the chunks are bytes.
    const chunk = next.value as Uint8Array;
    bytes += chunk.length;
    if (bytes > BODY_BYTES_MAX) throw refusal();
    chunks.push(chunk);
  }
  return Buffer.concat(chunks, bytes).toString("utf8");
}
