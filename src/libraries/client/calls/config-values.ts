import {
  ConfigResourceType as ResourceTypeCode,
  ConfigSource as SourceCode,
  ConfigType as TypeCode,
} from "../../../common/protocol/constants.ts";
import type { DescribeConfigsResponse } from "../../../common/protocol/messages/describe-configs.ts";
import type { ElementOf } from "../../../common/protocol/schema.ts";
import { enumeration, type NameOf } from "./names/enumeration.ts";

/** Types of resources with settings. */
export const ConfigResourceType = {
  topic: "topic",
  /** One broker; an empty name means the default of all brokers. */
  broker: "broker",
  /** The log levels of one broker (KIP-412). */
  brokerLogger: "brokerLogger",
  /** Subscriptions to the metrics of clients (KIP-714). */
  clientMetrics: "clientMetrics",
  /** Settings of one group (KIP-848); with an empty name there are none. */
  group: "group",
} as const;
export type ConfigResourceType = (typeof ConfigResourceType)[keyof typeof ConfigResourceType];

export const resourceTypes = enumeration([
  ["topic", ResourceTypeCode.TOPIC],
  ["broker", ResourceTypeCode.BROKER],
  ["brokerLogger", ResourceTypeCode.BROKER_LOGGER],
  ["clientMetrics", ResourceTypeCode.CLIENT_METRICS],
  ["group", ResourceTypeCode.GROUP],
]);

const sources = enumeration([
  ["topic", SourceCode.DYNAMIC_TOPIC_CONFIG],
  ["broker", SourceCode.DYNAMIC_BROKER_CONFIG],
  ["brokerDefault", SourceCode.DYNAMIC_DEFAULT_BROKER_CONFIG],
  ["static", SourceCode.STATIC_BROKER_CONFIG],
  ["default", SourceCode.DEFAULT_CONFIG],
  ["brokerLogger", SourceCode.DYNAMIC_BROKER_LOGGER_CONFIG],
  ["clientMetrics", SourceCode.DYNAMIC_CLIENT_METRICS_CONFIG],
  ["group", SourceCode.DYNAMIC_GROUP_CONFIG],
]);

const types = enumeration([
  ["boolean", TypeCode.BOOLEAN],
  ["string", TypeCode.STRING],
  ["int", TypeCode.INT],
  ["short", TypeCode.SHORT],
  ["long", TypeCode.LONG],
  ["double", TypeCode.DOUBLE],
  ["list", TypeCode.LIST],
  ["class", TypeCode.CLASS],
  ["password", TypeCode.PASSWORD],
]);

/**
 * The source of a value: set for the `topic`, the `broker`, the `group` and so on; for all brokers (`brokerDefault`);
 * in the broker's properties (`static`); or Kafka's own `default`.
 */
export type ConfigSource = NameOf<typeof sources> | "unknown";
/** The type of a setting's value. */
export type ConfigType = NameOf<typeof types> | "unknown";

/** A setting and its value. */
export interface ConfigValue {
  readonly name: string;
  /** The value; null if it is not set or is sensitive, because brokers do not send sensitive values. */
  readonly value: string | null;
  readonly source: ConfigSource;
  /** Whether the value is Kafka's own default. */
  readonly isDefault: boolean;
  /** Whether the setting cannot be changed while the broker runs. */
  readonly isReadOnly: boolean;
  readonly isSensitive: boolean;
}

/** One of the sources of a setting's value. The first source that has a value takes precedence. */
export interface ConfigSynonym {
  readonly name: string;
  readonly value: string | null;
  readonly source: ConfigSource;
}

/** A setting with all its details. */
export interface ConfigEntry extends ConfigValue {
  readonly type: ConfigType;
  readonly synonyms: readonly ConfigSynonym[];
  /** Kafka's description, if requested (KIP-569). */
  readonly documentation: string | null;
}

type WireValue = Omit<WireEntry, "configType" | "synonyms" | "documentation">;

type WireEntry = ElementOf<ElementOf<DescribeConfigsResponse["results"]>["configs"]>;

export function configValueOf(wire: WireValue): ConfigValue {
  const { name, value, readOnly: isReadOnly, isSensitive, configSource } = wire;
  const source = sources.nameOf(configSource);
  return { name, value, source, isDefault: source === "default", isReadOnly, isSensitive };
}

export function configEntryOf(wire: WireEntry): ConfigEntry {
  return {
    ...configValueOf(wire),
    type: types.nameOf(wire.configType),
    synonyms: wire.synonyms.map(({ name, value, source }) => ({
      name,
      value,
      source: sources.nameOf(source),
    })),
    documentation: wire.documentation,
  };
}
