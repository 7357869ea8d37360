import type { CallOptions, Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { ConfigResourceType } from "../../../libraries/client/calls/config-values.ts";
import { describeConfigs } from "../../../libraries/client/calls/configs.ts";
import { describeTopics } from "../../../libraries/client/calls/describe-topics.ts";

/** The facts about a topic that decide how its records are counted. */
export interface TopicTraits {
  readonly mayRead: boolean;
  /** Both are `undefined` if the user may not see the topic's settings. */
  readonly isCompacted: boolean | undefined;
  readonly isTiered: boolean | undefined;
}

/** Asks for the user's permissions first, so that the authorizer has no refusal to log. */
export async function describeTraits(
  cluster: Cluster,
  topics: readonly string[],
  options: CallOptions,
): Promise<ReadonlyMap<string, TopicTraits>> {
  const described = await describeTopics(cluster, topics, {
    ...options,
    includeAuthorizedOperations: true,
  });
  // The brokers' own topics are busy, and nobody needs their exact counts.
  const allowing = (operation: "read" | "describeConfigs"): string[] =>
    described.flatMap(({ name, value }) =>
      value?.isInternal === false && value.authorizedOperations?.includes(operation) !== false
        ? [name]
        : [],
    );
  const readable = new Set(allowing("read"));
  const configurable = allowing("describeConfigs");
  const configs = await describeConfigs(
    cluster,
    configurable.map((name) => ({ type: ConfigResourceType.topic, name })),
    { ...options, names: ["cleanup.policy", "remote.storage.enable"], includeSynonyms: false },
  );
  return new Map(
    topics.map((topic) => {
      const entries = configs[configurable.indexOf(topic)]?.value;
      const has = (setting: string, word: string): boolean | undefined =>
        entries?.some(({ name, value }) => name === setting && value?.includes(word) === true);
      const isCompacted = has("cleanup.policy", "compact");
      const isTiered = has("remote.storage.enable", "true");
      return [topic, { mayRead: readable.has(topic), isCompacted, isTiered }];
    }),
  );
}
