import { CAUSE_ID } from "../../../libraries/client/diagnostics/cause.ts";
import { BadRequest, fields, text, whole } from "./checks.ts";

export type RecordPosition = ReturnType<typeof positionFields>;
const positionFields = fields({
  topic: text,
  partition: whole(0),
  offset: whole(0, Number.MAX_SAFE_INTEGER),
});

export function causeId(value: unknown, what: string): string {
  const id = text(value, what);
  if (CAUSE_ID.test(id)) return id;
  throw new BadRequest(
    `${what} "${id}" is not the id of a cause, which has eight hexadecimal digits`,
    "moldau group failures lists the ids",
  );
}

/** Takes an object, or a text such as `orders-0@17`. */
export function recordPosition(value: unknown, what: string): RecordPosition {
  if (typeof value !== "string") return positionFields(value, what);
  const [, topic, partition, offset] = /^(.+)[-:](\d{1,9})@(\d{1,15})$/.exec(value) ?? [];
  if (topic !== undefined) return { topic, partition: Number(partition), offset: Number(offset) };
  throw new BadRequest(
    `${what} "${value}" is not the position of a record`,
    "write topic-partition@offset, such as orders-0@17",
  );
}
