import { KEEPS_OLD_RECORDS } from "../../common/core/settings/keeps-old-records.ts";
import { type BrokerConfig } from "./broker-config.ts";
import {
  type ConfigDescription,
  type ConfigRefusal,
  ConfigSource,
  ConfigType,
  type DescribeOptions,
} from "./config-description.ts";
import { brokerSynonyms, describeResource, effectiveValue, invalidText } from "./inherited.ts";
import { logConfigOf, type TopicOverrides } from "./log-config.ts";
import { topicSettings, topicSettingsByName } from "./settings/topic-settings.ts";
import { tieringConflict } from "./tiering/tiered-topic-config.ts";

const KEEPS_OLD_RECORDS_ENTRY: ConfigDescription = {
  name: KEEPS_OLD_RECORDS,
  value: "true",
  readOnly: true,
  configSource: ConfigSource.DEFAULT_CONFIG,
  isSensitive: false,
  synonyms: [],
  configType: ConfigType.boolean,
  documentation: null,
};

/** Why a topic cannot have these settings, which are all of its own, in place of those that it had `before`. */
export function validateTopicConfig(
  broker: BrokerConfig,
  overrides: TopicOverrides,
  before: TopicOverrides = new Map(),
): ConfigRefusal | undefined {
  const message =
    invalidText(overrides, topicSettingsByName, "topic") ??
    conflict(broker, overrides) ??
    tieringConflict(broker, { before, after: overrides });
  return message === undefined ? undefined : { error: "INVALID_CONFIG", message };
}

function conflict(broker: BrokerConfig, overrides: TopicOverrides): string | undefined {
  const config = logConfigOf(broker, overrides);
  if (config.minCompactionLagMs > config.maxCompactionLagMs) {
    return (
      `min.compaction.lag.ms (${config.minCompactionLagMs}) must not be above ` +
      `max.compaction.lag.ms (${config.maxCompactionLagMs})`
    );
  }
  return undefined;
}

/** The configuration of a topic, for DescribeConfigs. */
export function describeTopicConfig(
  broker: BrokerConfig,
  overrides: TopicOverrides,
  options: DescribeOptions = {},
): ConfigDescription[] {
  const described = describeResource(
    overrides,
    topicSettings,
    ConfigSource.DYNAMIC_TOPIC_CONFIG,
    options,
    (declared) => effectiveValue(broker, overrides, declared).text,
    (declared) => brokerSynonyms(broker, declared),
  );
  if (options.names?.has(KEEPS_OLD_RECORDS) && logConfigOf(broker, overrides).keepsOldRecords)
    described.push(KEEPS_OLD_RECORDS_ENTRY);
  return described;
}
