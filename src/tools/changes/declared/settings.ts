import { text, whole, type Check } from "../input/checks.ts";
import { settingChanges } from "../input/settings.ts";
import { argument, declare, literal } from "./declaration.ts";

function changeOf(type: "topic" | "group" | "broker", name: Check<string>) {
  return declare({
    route: `PATCH /api/${type}s/:name/config`,
    command: `config set ${type}`,
    input: { name: argument(name), changes: argument(settingChanges) },
    program: (input) => `await kafka.admin.alterConfigs(
  ${literal({ type, name: input.name })},
  ${literal(Object.fromEntries(input.changes.map((change) => [change.name, change.value])))},
);`,
  });
}

export const changeSettings = {
  topic: changeOf("topic", text),
  group: changeOf("group", text),
  broker: changeOf("broker", (value) => String(whole(0)(value, "The id of a broker"))),
};

export type SettingsOwner = keyof typeof changeSettings;
