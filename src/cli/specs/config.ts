import { CONFIG_TYPES } from "../parsing/choices.ts";
import { command, type ArgumentSpec } from "./command-spec.ts";
import { flag } from "./option.ts";
import { changeOptions, connectionOptions, outputOptions } from "./common.ts";

const changeShape = async () => (await import("../shapes/change.ts")).changeShape;

const type: ArgumentSpec = {
  name: "<type>",
  about: `${CONFIG_TYPES.join(", ")}`,
  completes: CONFIG_TYPES,
};
const name: ArgumentSpec = {
  name: "<name>",
  about: "topic, broker id (default: settings of all brokers), group, or metrics subscription",
  completes: "topics",
};

export const configDescribe = command({
  name: "config describe",
  about: "Show settings: value, where it is set, default, documentation",
  args: [
    type,
    { ...name, name: "[name]" },
    {
      name: "[setting...]",
      about: "regular expressions that match whole names",
    },
  ],
  options: {
    set: flag({ about: "only settings that differ from their defaults" }),
    doc: flag({ about: "include the documentation (json, ndjson and yaml always have it)" }),
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [
    ["moldau config describe topic orders", "all settings of a topic"],
    [
      "moldau config describe topic orders 'retention.*' --doc",
      "some settings, with their documentation",
    ],
    ["moldau config describe broker 1 --set", "changed settings of a broker"],
    ["moldau config describe broker default", "settings of all brokers"],
    ["moldau config describe topic", "changed settings of all topics"],
  ],
  shape: async () => (await import("../shapes/config.ts")).configShape,
});

export const configSet = command({
  name: "config set",
  about: "Change settings; all others stay as they are",
  args: [
    type,
    name,
    {
      name: "<setting=value...>",
      about: "name=value; for lists, name+=value adds and name-=value removes",
      completes: "topic-configs",
    },
  ],
  options: { ...changeOptions, ...outputOptions, ...connectionOptions },
  examples: [
    ["moldau config set topic orders retention.ms=86400000", "keep records for a day"],
    ["moldau config set topic orders cleanup.policy+=compact", "add to a list"],
    ["moldau config set broker default log.cleaner.threads=2 --dry-run", "for all brokers"],
  ],
  changes: true,
  shape: changeShape,
});

export const configUnset = command({
  name: "config unset",
  about: "Reset settings to their defaults",
  args: [type, name, { name: "<setting...>", about: "settings", completes: "topic-configs" }],
  options: { ...changeOptions, ...outputOptions, ...connectionOptions },
  examples: [["moldau config unset topic orders retention.ms", "back to the default"]],
  changes: true,
  shape: changeShape,
});
