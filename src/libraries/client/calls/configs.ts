import { AlterConfigOp } from "../../../common/protocol/constants.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  describeConfigsRequest,
  describeConfigsResponse,
} from "../../../common/protocol/messages/describe-configs.ts";
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from "../../../common/protocol/messages/incremental-alter-configs.ts";
import {
  listConfigResourcesRequest,
  listConfigResourcesResponse,
} from "../../../common/protocol/messages/list-config-resources.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import { clientError, KafkaError, throwOnError } from "../errors/errors.ts";
import { callFields } from "../cluster/cluster-options.ts";
import type { Kind, Named, TypeOf } from "../options/kind.ts";
import {
  anyOf,
  flag,
  listOf,
  mapOf,
  nullable,
  oneOf,
  settingValue,
  text,
} from "../options/kinds.ts";
import { declareData, declareOptions } from "../options/options.ts";
import {
  configEntryOf,
  ConfigResourceType,
  resourceTypes,
  type ConfigEntry,
} from "./config-values.ts";
import type { Outcome } from "./outcome.ts";
import { byBroker } from "./requests/routes.ts";
import { resultOf, type ErrorContext } from "./requests/settle.ts";
import type { ValidateOption } from "./topics.ts";

export const describeConfigsCall = apiCall(describeConfigsRequest, describeConfigsResponse);
const alterConfigsCall = apiCall(incrementalAlterConfigsRequest, incrementalAlterConfigsResponse);
const listResourcesCall = apiCall(listConfigResourcesRequest, listConfigResourcesResponse);
/** Older versions only list client metrics (KIP-1142). */
const LIST_RESOURCES_TYPES_VERSION = 1;

export const resourceType = oneOf(...Object.values(ConfigResourceType));
export const configResource = declareData({
  type: resourceType.required(),
  /** A topic, a broker id (empty: the default of all brokers), a group, or a metrics subscription. */
  name: text().required(),
});

/** A resource with settings. */
export interface ConfigResource extends TypeOf<typeof configResource>, Named {}

export const describeConfigsOptions = declareOptions({
  ...callFields,
  /** The names of the settings to describe. Default: all. */
  names: listOf(text()),
  /** Lists the sources of each value. Default true. */
  includeSynonyms: flag().or(true),
  /** Includes Kafka's description of each setting (KIP-569). Default false. */
  includeDocumentation: flag().or(false),
});

/** Options for describing settings. */
export interface DescribeConfigsOptions extends TypeOf<typeof describeConfigsOptions>, Named {}

const newValue = nullable(settingValue());
export const configChange = declareData({
  name: text().required(),
  /** The new value. `null` restores the default. */
  value: newValue.required(),
  /** How the value is applied. `append` and `subtract` are for lists. Default: `set`. */
  operation: oneOf("set", "append", "subtract"),
});

/** A change of one setting. */
export interface ConfigChange extends TypeOf<typeof configChange>, Named {}

/** A list of changes, or an object with new values (`null`: the default). */
export type ConfigChanges =
  | readonly ConfigChange[]
  | Readonly<Record<string, string | number | boolean | null>>;

export const configChanges: Kind<ConfigChanges> = anyOf(listOf(configChange), mapOf(newValue));

export const configAlteration = declareData({
  resource: configResource.required(),
  /** A list of `ConfigChange`, or an object with new values (`null`: the default). */
  changes: configChanges.required(),
});

/** A resource and the changes of its settings. */
export interface ConfigAlteration extends TypeOf<typeof configAlteration>, Named {}

/**
 * Describes the settings of resources; one outcome for each, named by {@link resourceName}. With `brokerId`, that broker
 * is asked instead of any.
 */
export async function describeConfigs(
  cluster: Cluster,
  resources: readonly ConfigResource[],
  options: DescribeConfigsOptions = {},
  brokerId?: number,
): Promise<readonly Outcome<readonly ConfigEntry[]>[]> {
  const deadline = cluster.deadline(options);
  const settled = await byBroker<ConfigResource, readonly ConfigEntry[]>({
    cluster,
    items: resources,
    deadline,
    contextOf: (resource) => contextOf("DescribeConfigs", resource),
    brokerOf: (resource) => brokerOf(resource) ?? brokerId,
    async ask(connection, items, settle) {
      const body = {
        resources: items.map((item) => ({
          ...wireResource(item),
          configurationKeys: options.names ?? null,
        })),
        includeSynonyms: options.includeSynonyms !== false,
        includeDocumentation: options.includeDocumentation === true,
      };
      const bounds = cluster.bounds(deadline);
      const { results } = await connection.request(describeConfigsCall, body, bounds);
      const answers = new Map(results.map((result) => [keyOf(result), result]));
      for (const item of items) {
        const answer = answers.get(keyOf(wireResource(item)));
        settle.answered(item, answer, ({ configs }) => configs.map(configEntryOf));
      }
    },
  });
  return resources.map((resource) => ({
    name: resourceName(resource),
    ...resultOf(settled, resource),
  }));
}

export async function alterConfigs(
  cluster: Cluster,
  alterations: readonly ConfigAlteration[],
  options: ValidateOption = {},
): Promise<readonly Outcome[]> {
  const deadline = cluster.deadline(options);
  const settled = await byBroker<ConfigAlteration, undefined>({
    cluster,
    items: alterations,
    deadline,
    contextOf: ({ resource }) => contextOf("IncrementalAlterConfigs", resource),
    // The active controller changes the settings of all brokers. Only loggers belong to one process.
    brokerOf: ({ resource }) =>
      cluster.isOfControllers && resource.type === ConfigResourceType.broker
        ? undefined
        : brokerOf(resource),
    async ask(connection, items, settle) {
      const body = {
        resources: items.map(({ resource, changes }) => ({
          ...wireResource(resource),
          configs: changesIn(changes).map(alterable),
        })),
        validateOnly: options.validateOnly === true,
      };
      const bounds = cluster.bounds(deadline);
      const { responses } = await connection.request(alterConfigsCall, body, bounds);
      const answers = new Map(responses.map((response) => [keyOf(response), response]));
      for (const item of items)
        settle.answered(item, answers.get(keyOf(wireResource(item.resource))), () => undefined);
    },
  });
  return alterations.map((alteration) => ({
    name: resourceName(alteration.resource),
    ...resultOf(settled, alteration),
  }));
}

export function changesIn(changes: ConfigChanges): readonly ConfigChange[] {
  if (isList(changes)) return changes;
  return Object.entries(changes).map(([name, value]) => ({ name, value }));
}

function isList(changes: ConfigChanges): changes is readonly ConfigChange[] {
  return Array.isArray(changes);
}

const operations = {
  set: AlterConfigOp.SET,
  append: AlterConfigOp.APPEND,
  subtract: AlterConfigOp.SUBTRACT,
} as const;

function alterable({ name, value, operation = "set" }: ConfigChange) {
  return value === null
    ? { name, value: null, configOperation: AlterConfigOp.DELETE }
    : { name, value: String(value), configOperation: operations[operation] };
}

export async function listConfigResources(
  cluster: Cluster,
  types: readonly ConfigResourceType[] = [],
  options: CallOptions = {},
): Promise<readonly ConfigResource[]> {
  const deadline = cluster.deadline(options);
  return deadline.retry(async () => {
    const connection = await cluster.anyConnection(deadline);
    const onlyMetrics = types.length > 0 && types.every((type) => type === "clientMetrics");
    const version = connection.versionOf(listResourcesCall);
    if (version !== undefined && version < LIST_RESOURCES_TYPES_VERSION && !onlyMetrics) {
      const message = `${connection.where} lists no resources but those of client metrics`;
      throw clientError("UNSUPPORTED_API", message, { context: { api: "ListConfigResources" } });
    }
    const response = await connection.request(
      listResourcesCall,
      { resourceTypes: types.map((type) => resourceTypes.codeOf(type)) },
      cluster.bounds(deadline),
    );
    throwOnError(response.errorCode, { api: "ListConfigResources" });
    return response.configResources.flatMap(({ resourceType, resourceName: name }) => {
      const type = resourceTypes.nameOf(resourceType);
      return type === "unknown" ? [] : [{ type, name }];
    });
  });
}

/** A resource as text: `topic orders`, `broker 1`, `all brokers`. */
export function resourceName({ type, name }: ConfigResource): string {
  if (type === ConfigResourceType.broker && name === "") return "all brokers";
  return `${type} ${name}`;
}

function wireResource({ type, name }: ConfigResource) {
  return { resourceType: resourceTypes.codeOf(type), resourceName: name };
}

function keyOf({ resourceType, resourceName: name }: ReturnType<typeof wireResource>): string {
  return `${resourceType} ${name}`;
}

/** Brokers know their own settings and log levels. Any broker knows the others. */
function brokerOf({ type, name }: ConfigResource): number | undefined {
  const ofBroker = type === ConfigResourceType.broker || type === ConfigResourceType.brokerLogger;
  if (!ofBroker || name === "") return undefined;
  if (/^\d+$/.test(name)) return Number(name);
  throw new KafkaError(`"${name}" is not a broker id`, {
    code: "INVALID_REQUEST",
    errorCode: ErrorCode.INVALID_REQUEST,
    remedy: "Give the number of the broker, or an empty name for all brokers.",
  });
}

function contextOf(api: string, resource: ConfigResource): ErrorContext {
  const { type, name } = resource;
  if (type === ConfigResourceType.topic) return { api, topic: name };
  if (type === ConfigResourceType.group) return { api, group: name };
  return { api, broker: resourceName(resource) };
}
