/** Reads the entity and the values of quotas. */
import { parseBytes } from "../../../common/core/byte-units.ts";
import { nearest } from "../../../common/core/nearest-name.ts";
import type { QuotaEntity } from "../../../libraries/client/calls/quotas.ts";
import { BadRequest, mapOf, object, oneOf, text } from "./checks.ts";

export const QUOTAS = [
  "producer_byte_rate",
  "consumer_byte_rate",
  "request_percentage",
  "controller_mutation_rate",
  "connection_creation_rate",
] as const;

/** A name of `null` stands for the default of all that have no quota of their own. */
export function quotaEntity(value: unknown, what: string): QuotaEntity {
  const entity = mapOf((name, what) => (name === null ? null : text(name, what)))(value, what);
  for (const type of Object.keys(entity)) oneOf("user", "client-id", "ip")(type, what);
  return entity;
}

/** Formats an entity as `user=ada client=app`. */
export function entityWords(entity: QuotaEntity): string[] {
  return Object.entries(entity).map(
    ([type, name]) => `${type === "client-id" ? "client" : type}=${name ?? ""}`,
  );
}

/** Takes numbers, and texts such as `10MiB` or `50%`. `null` removes a quota. */
export function quotaValues(value: unknown, what: string): Readonly<Record<string, number | null>> {
  return Object.fromEntries(
    Object.entries(object(value, what)).map(([word, given]) => {
      const name = QUOTAS.find((one) => one === word.replaceAll("-", "_"));
      if (name !== undefined) return [name, given === null ? null : amountOf(name, given)];
      const near = nearest(word, QUOTAS);
      throw new BadRequest(
        `"${word}" is not a quota`,
        near === undefined ? `use one of ${QUOTAS.join(", ")}` : `did you mean: ${near}`,
      );
    }),
  );
}

function amountOf(name: string, given: unknown): number {
  if (typeof given === "number") return given;
  const written = text(given, name);
  const isBytes = name.endsWith("_byte_rate");
  const amount = isBytes
    ? parseBytes(written)
    : Number(/^(\d+(?:\.\d+)?)\s*%?$/.exec(written)?.[1]);
  if (amount !== undefined && Number.isFinite(amount)) return amount;
  throw new BadRequest(
    `${name} takes a number such as ${isBytes ? "10MiB" : "50"}, not "${written}"`,
  );
}
