import { SCHEMA_TYPES } from "../../../../common/schemas/schema-format.ts";
import type { ArgumentSpec } from "../../command-line/command.ts";
import { connectionOptions, shownRegistry } from "../../command-line/common-options.ts";
import { choice, texts, whole } from "../../command-line/option.ts";
import { warnWithout, type FlagRule } from "../../command-line/flag-rules.ts";

/** Some options are only for brokers. `others` are the flags with which the command connects to them. */
export function brokerRules(others = ""): FlagRule[] {
  return [
    warnWithout(
      "--cert --cert-key --insecure",
      others,
      "for the registry, use -X schema.registry.ssl.…",
    ),
    warnWithout("--bootstrap-controller --verbose", others),
  ];
}

export const registryOptions = {
  ...connectionOptions,
  registry: { ...shownRegistry.registry, rules: brokerRules() },
};
export const subjectArgument: ArgumentSpec = { name: "<subject>", about: "such as orders-value" };
export const versionOption = whole({
  takes: "number",
  min: 1,
  about: "this version (default: the newest)",
});

export const fileOptions = {
  type: choice({
    takes: "format",
    of: SCHEMA_TYPES,
    about: "AVRO, PROTOBUF or JSON (default: by the file's name and content)",
  }),
  "import-path": texts({
    takes: "folder",
    about: "look for imported files here, besides in the folder of the file",
  }),
};
