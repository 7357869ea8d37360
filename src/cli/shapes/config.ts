import { boolean, list, nullable, object, shape, text, type ItemOf } from "./shape.ts";

export const configShape = shape("Config", "one setting of a topic, broker, group …", {
  type: text("topic, broker, broker-logger, group or client-metrics"),
  name: text("name of the topic, broker …; empty for all brokers"),
  setting: text("name of the setting"),
  value: nullable(text("null if it is secret or not set")),
  source: text("where it is set: topic, broker, all brokers, file, group, default, …"),
  default: nullable(text("value without this setting; null if unknown")),
  kind: text("boolean, string, int, list, …; empty if unknown"),
  readOnly: boolean("whether changing it needs a restart"),
  sensitive: boolean("whether the value is secret"),
  synonyms: list(
    object({ setting: text(""), value: nullable(text("")), source: text("") }, ""),
    "all places where it is set; the first one takes precedence",
  ),
  documentation: nullable(text("Kafka's documentation")),
});

export type ConfigRow = ItemOf<typeof configShape>;
