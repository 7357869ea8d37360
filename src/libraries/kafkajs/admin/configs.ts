import { valueOf } from "../../client/calls/outcome.ts";
import { brokerIds, byBroker } from "../../client/calls/requests/routes.ts";
import { describeConfigsCall } from "../../client/calls/configs.ts";
import { resultOf } from "../../client/calls/requests/settle.ts";
import {
  alterConfigsRequest,
  alterConfigsResponse,
} from "../../../common/protocol/messages/alter-configs.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { BrokerConnection } from "../../../common/wire/connection.ts";
import { ConfigResourceTypes, ConfigSource } from "../constants.ts";
import { KafkaJSBrokerNotFound } from "../errors/errors.ts";
import { checkEntries, refuse, type OptionsOf } from "./arguments.ts";
import { asDeclared, type Call, type Result, type Run } from "./call.ts";
import type { DescribeConfigResponse, ResourceConfigQuery } from "./types.ts";

// The client's own function changes single settings. This older API replaces all settings of a resource.
const alterConfigsCall = apiCall(alterConfigsRequest, alterConfigsResponse);

interface Resource {
  readonly resourceType: number;
  readonly resourceName: string;
}

export async function describeConfigs(
  run: Run,
  { resources, includeSynonyms }: OptionsOf<"describeConfigs">,
): Promise<DescribeConfigResponse> {
  checkResources(resources);
  const queries = resources.map((query) => {
    const names = query.configNames ?? [];
    if (!Array.isArray(names) || names.some((name) => typeof name !== "string"))
      refuseField(query, "configNames");
    return { ...resourceOf(query), configurationKeys: names.length === 0 ? null : names };
  });
  const results = await run((call) =>
    // Two queries of one resource may ask for different settings, so they are sent one after the other.
    askBrokers(call, queries, keyOf, async (connection, pending, bounds) => {
      const body = { resources: pending, includeSynonyms: Boolean(includeSynonyms) };
      return (await connection.request(describeConfigsCall, body, bounds)).results;
    }),
  );
  return asDeclared({
    resources: results.map((result) => ({
      ...summaryOf(result),
      configEntries: result.configs.map((config) => ({
        configName: config.name,
        configValue: config.value,
        readOnly: config.readOnly,
        isDefault: config.configSource === ConfigSource.DEFAULT_CONFIG,
        configSource: config.configSource,
        isSensitive: config.isSensitive,
        configSynonyms: config.synonyms.map(({ name, value, source }) => ({
          configName: name,
          configValue: value,
          configSource: source,
        })),
      })),
    })),
  });
}

/** Replaces the settings of resources: a setting that is not named returns to its default. */
export async function alterConfigs(
  run: Run,
  { resources, validateOnly }: OptionsOf<"alterConfigs">,
): Promise<{ resources: (Resource & Result)[] }> {
  checkResources(resources);
  const changes = resources.map((change) => {
    if (!Array.isArray(change.configEntries)) refuseField(change, "configEntries");
    if (
      change.configEntries.some(
        (entry) => typeof entry?.name !== "string" || typeof entry.value !== "string",
      )
    ) {
      refuse(`Invalid resource config value: ${JSON.stringify(change)}`);
    }
    return {
      ...resourceOf(change),
      configs: change.configEntries.map(({ name, value }) => ({ name, value })),
    };
  });
  const results = await run((call) =>
    askBrokers(call, changes, undefined, async (connection, pending, bounds) => {
      const body = { resources: pending, validateOnly: Boolean(validateOnly) };
      return (await connection.request(alterConfigsCall, body, bounds)).responses;
    }),
  );
  return { resources: results.map(summaryOf) };
}

function checkResources(resources: readonly ResourceConfigQuery[]): void {
  checkEntries(resources, "resources array", "Resources array cannot be empty");
  for (const resource of resources) {
    if (!Object.values(ConfigResourceTypes).includes(resource.type)) refuseField(resource, "type");
  }
  for (const resource of resources) {
    if (typeof resource.name !== "string" || resource.name === "") refuseField(resource, "name");
  }
}

function refuseField(resource: object, field: string): never {
  refuse(
    `Invalid resource ${field} ${String(Reflect.get(resource, field))}: ${JSON.stringify(resource)}`,
  );
}

function resourceOf({ type, name }: ResourceConfigQuery): Resource {
  return { resourceType: type, resourceName: name };
}

function summaryOf(result: Resource & Result): Resource & Result {
  const { errorCode, errorMessage, resourceType, resourceName } = result;
  return { errorCode, errorMessage, resourceType, resourceName };
}

function keyOf({ resourceType, resourceName }: Resource): string {
  return `${resourceType} ${resourceName}`;
}

/** The broker that alone knows the settings of a resource, or `undefined` if any broker does. */
function brokerOf({ resourceType, resourceName }: Resource): number | undefined {
  const { BROKER, BROKER_LOGGER } = ConfigResourceTypes;
  if (resourceType !== BROKER && resourceType !== BROKER_LOGGER) return undefined;
  return /^\d+$/.test(resourceName) ? Number(resourceName) : NaN;
}

/** Sends each resource to its broker, and throws the first error. Sends nothing if one of the brokers is unknown. */
async function askBrokers<Item extends Resource, Answer extends Resource & Result>(
  { cluster, deadline }: Call,
  items: readonly Item[],
  subjectOf: ((item: Item) => string) | undefined,
  send: (
    connection: BrokerConnection,
    pending: readonly Item[],
    bounds: Parameters<BrokerConnection["request"]>[2],
  ) => Promise<readonly Answer[]>,
): Promise<Answer[]> {
  const live = await brokerIds(cluster, deadline);
  for (const item of items) {
    const id = brokerOf(item);
    if (id === undefined || live.includes(id)) continue;
    throw new KafkaJSBrokerNotFound(`Broker ${item.resourceName} not found in the cached metadata`);
  }
  const settled = await byBroker<Item, Answer>({
    cluster,
    deadline,
    items,
    brokerOf,
    ...(subjectOf && { subjectOf }),
    contextOf: ({ resourceType, resourceName }) => ({
      api: undefined,
      ...(resourceType === ConfigResourceTypes.TOPIC && { topic: resourceName }),
    }),
    async ask(connection, pending, settle) {
      const answers = await send(connection, pending, cluster.bounds(deadline));
      const byKey = new Map(answers.map((answer) => [keyOf(answer), answer]));
      for (const item of pending) {
        const answer = byKey.get(keyOf(item));
        if (answer === undefined) continue;
        settle.answered(item, answer, () => answer);
      }
    },
  });
  return items.map((item) => valueOf(resultOf(settled, item)));
}
