import {
  alterClientQuotasRequest,
  alterClientQuotasResponse,
} from "../../../common/protocol/messages/alter-client-quotas.ts";
import {
  describeClientQuotasRequest,
  describeClientQuotasResponse,
} from "../../../common/protocol/messages/describe-client-quotas.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { callFields } from "../cluster/cluster-options.ts";
import type { Named, TypeOf } from "../options/kind.ts";
import { anyOf, flag, mapOf, nullable, text, unchecked } from "../options/kinds.ts";
import { declareOptions, unionOf } from "../options/options.ts";
import type { Outcome } from "./outcome.ts";
import { askAny, byController, errorCheck } from "./requests/routes.ts";
import { resultOf } from "./requests/settle.ts";
import type { ValidateOption } from "./topics.ts";

const describeQuotasCall = apiCall(describeClientQuotasRequest, describeClientQuotasResponse);
const alterQuotasCall = apiCall(alterClientQuotasRequest, alterClientQuotasResponse);
/** Ways in which a part of a filter matches. */
const MatchType = { EXACT: 0, DEFAULT: 1, ANY: 2 } as const;

/** Types of entities with quotas. */
export type QuotaEntityType = "user" | "client-id" | "ip";

/**
 * The entity of a quota: a user, a client id, both together, or an IP address. `null` means the default for all
 * entities without a quota of their own.
 */
export type QuotaEntity = Readonly<Partial<Record<QuotaEntityType, string | null>>>;

const entityName = nullable(text());
const quotaEntity = unionOf<QuotaEntity>({
  user: entityName,
  "client-id": entityName,
  ip: entityName,
});

/** Selects entities: a name, `null` for the default, `{ any: true }` for all of that type. */
export type QuotaFilter = Readonly<
  Partial<Record<QuotaEntityType, string | null | { readonly any: true }>>
>;

const filterName = anyOf(entityName, declareOptions({ any: unchecked<true>("`true`").required() }));
export const quotaFilter = unionOf<QuotaFilter>({
  user: filterName,
  "client-id": filterName,
  ip: filterName,
});

/** Quotas by Kafka's names, such as `producer_byte_rate` (bytes/s) or `request_percentage`. */
export interface ClientQuotas {
  readonly entity: QuotaEntity;
  readonly quotas: Readonly<Record<string, number>>;
}

export const describeClientQuotasOptions = declareOptions({
  ...callFields,
  /** Matches only entities with exactly the types in the filter. Default false. */
  strict: flag().or(false),
});

/** Options for listing quotas. */
export interface DescribeClientQuotasOptions
  extends TypeOf<typeof describeClientQuotasOptions>, Named {}

export const quotaAlteration = declareOptions({
  entity: quotaEntity.required(),
  quotas: mapOf(nullable(unchecked<number>("a number"))).required(),
});

/** New quotas of an entity; `null` deletes one. */
export interface QuotaAlteration extends TypeOf<typeof quotaAlteration>, Named {}

const entityTypes: readonly QuotaEntityType[] = ["user", "client-id", "ip"];

export async function describeClientQuotas(
  cluster: Cluster,
  filter: QuotaFilter = {},
  options: DescribeClientQuotasOptions = {},
): Promise<readonly ClientQuotas[]> {
  const deadline = cluster.deadline(options);
  const components = entityTypes.flatMap((entityType) => {
    const wanted = filter[entityType];
    return wanted === undefined ? [] : [{ entityType, ...matchOf(wanted) }];
  });
  const body = { components, strict: options.strict === true };
  const check = errorCheck({ api: "DescribeClientQuotas" });
  const response = await askAny(cluster, describeQuotasCall, body, deadline, check);
  return (response.entries ?? []).map(({ entity, values }) => ({
    entity: Object.fromEntries(
      entity.map(({ entityType, entityName }) => [entityType, entityName]),
    ),
    quotas: Object.fromEntries(values.map(({ key, value }) => [key, value])),
  }));
}

function matchOf(wanted: NonNullable<QuotaFilter[QuotaEntityType]> | null) {
  if (wanted === null) return { matchType: MatchType.DEFAULT, match: null };
  return typeof wanted === "string"
    ? { matchType: MatchType.EXACT, match: wanted }
    : { matchType: MatchType.ANY, match: null };
}

export async function alterClientQuotas(
  cluster: Cluster,
  alterations: readonly QuotaAlteration[],
  options: ValidateOption = {},
): Promise<readonly Outcome[]> {
  const deadline = cluster.deadline(options);
  const settled = await byController<QuotaAlteration, undefined>({
    cluster,
    items: alterations,
    subjectOf: ({ entity }) => keyOf(partsOf(entity)),
    deadline,
    contextOf: () => ({ api: "AlterClientQuotas" }),
    async ask(connection, items, settle) {
      const body = {
        entries: items.map(({ entity, quotas }) => ({
          entity: partsOf(entity).map(([entityType, entityName]) => ({ entityType, entityName })),
          ops: Object.entries(quotas).map(([key, value]) => ({
            key,
            value: value ?? 0,
            remove: value === null,
          })),
        })),
        validateOnly: options.validateOnly === true,
      };
      const bounds = cluster.bounds(deadline);
      const { entries } = await connection.request(alterQuotasCall, body, bounds);
      const answers = new Map(
        entries.map((entry) => [
          keyOf(entry.entity.map(({ entityType, entityName }) => [entityType, entityName])),
          entry,
        ]),
      );
      for (const item of items)
        settle.answered(item, answers.get(keyOf(partsOf(item.entity))), () => undefined);
    },
  });
  return alterations.map((alteration) => ({
    name: quotaEntityText(alteration.entity),
    ...resultOf(settled, alteration),
  }));
}

type EntityPart = readonly [type: string, name: string | null];

function partsOf(entity: QuotaEntity): EntityPart[] {
  return entityTypes.flatMap((type): EntityPart[] => {
    const name = entity[type];
    return name === undefined ? [] : [[type, name]];
  });
}

function keyOf(parts: readonly EntityPart[]): string {
  return JSON.stringify([...parts].sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** An entity as text: `user alice, default client-id`. */
export function quotaEntityText(entity: QuotaEntity): string {
  return partsOf(entity)
    .map(([type, name]) => (name === null ? `default ${type}` : `${type} ${name}`))
    .join(", ");
}
