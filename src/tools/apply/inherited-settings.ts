import type { ConfigEntry } from "../../libraries/client/calls/config-values.ts";
import { isSameValue } from "../../libraries/client/calls/ensure.ts";
import { nameList } from "../changes/risks/name-list.ts";

/** Brokers can have these settings in other units, and then report any value as the default. */
const KAFKA_DEFAULTS: ReadonlyMap<string, string> = new Map([
  ["retention.ms", "604800000"],
  ["segment.ms", "604800000"],
  ["segment.jitter.ms", "0"],
  ["flush.ms", "9223372036854775807"],
]);

/** Collects the values that topics inherit from their brokers, and would not inherit in a cluster with Kafka's defaults. */
export class InheritedSettings {
  readonly #topics = new Map<string, string[]>();

  add(topic: string, entries: readonly ConfigEntry[]): void {
    for (const entry of entries) {
      const { name, value, source, synonyms, isDefault } = entry;
      if (source === "topic" || value === null) continue;
      const usual =
        KAFKA_DEFAULTS.get(name) ??
        (isDefault ? value : synonyms.find((synonym) => synonym.source === "default")?.value);
      if (typeof usual === "string" && isSameValue(entry, usual)) continue;
      const setting = `${name}=${value} from the brokers, while Kafka's default is ${usual ?? "unknown"}`;
      const topics = this.#topics.getOrInsert(setting, []);
      topics.push(topic);
    }
  }

  omissions(): string[] {
    return Array.from(
      this.#topics,
      ([setting, topics]) =>
        `These topics inherit ${setting}: ${nameList(topics)}. To keep the value in another cluster, add it to their config.`,
    ).sort();
  }
}
