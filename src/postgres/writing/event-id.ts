import { isObject } from "../../client/options/kinds.ts";
import { checkArgument } from "../../client/options/options.ts";
import { invalidOption } from "../../client/producer/records/producer-error.ts";
import { encodedHeadersOf, headersToWrite, type Headers } from "../../client/topics/headers.ts";
import { NAME_BYTES_MAX, storedName } from "../outbox-options.ts";

/** The header with an event's UUID. Debezium's outbox router uses the same name. */
export const ID_HEADER = "id";

/** A consumed record with the header `id`, or a string that no other event of the group has. */
export type EventIdentity = string | { readonly headers: Headers };

/** An offset is never an id, because other records get the same offsets after a restore. */
export function idBytesOf(event: EventIdentity): Uint8Array {
  if (typeof event === "string") {
    checkArgument(storedName, event, "id");
    return Buffer.from(event);
  }
  const remedy =
    "Pass a record that an outbox has sent, or a string that identifies the event, such as `payment:` and its number.";
  if (!isObject(event) || encodedHeadersOf(event.headers) === undefined)
    throw invalidOption("isNew got neither a consumed record nor a string", remedy);
  const id =
    headersToWrite(event.headers).findLast(({ key }) => key === ID_HEADER)?.value ??
    new Uint8Array();
  if (id.length > 0 && id.length <= NAME_BYTES_MAX) return id;
  throw invalidOption(
    `the record has no header "${ID_HEADER}" of 1 to ${NAME_BYTES_MAX} bytes`,
    remedy,
  );
}
