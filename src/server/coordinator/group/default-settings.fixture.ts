import { loadBrokerConfig } from "../../config/load-broker-config.ts";
import { groupCoordinatorSettingsOf } from "./group-coordinator-settings.ts";

const texts = new Map([
  ["process.roles", "broker"],
  ["node.id", "1"],
  ["controller.listener.names", "CONTROLLER"],
  ["controller.quorum.voters", "2@controller:9093"],
  // As a set value, it lets idle offsets expire as in Kafka.
  ["offsets.retention.minutes", "10080"],
]);

/** Kafka's defaults. */
export const defaultGroupCoordinatorSettings = groupCoordinatorSettingsOf(
  loadBrokerConfig([{ origin: "the test", texts }]).config,
);
