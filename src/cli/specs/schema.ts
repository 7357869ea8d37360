import { COMPATIBILITY_LEVELS } from "../../schemas/registry-client.ts";
import { SCHEMA_TYPES } from "../../schemas/schema-format.ts";
import { command, type ArgumentSpec } from "./command-spec.ts";
import { choice, flag, texts, whole } from "./option.ts";
import {
  dryRunOption,
  changeOptions,
  connectionOptions,
  outputOptions,
  shownRegistry,
} from "./common.ts";
import { OUTPUT_FORMATS } from "../parsing/choices.ts";

const changeShape = async () => (await import("../shapes/change.ts")).changeShape;
const shapes = () => import("../shapes/schema.ts");

const registryOptions = { ...connectionOptions, ...shownRegistry };
const subject: ArgumentSpec = { name: "<subject>", about: "such as orders-value" };
const file: ArgumentSpec = { name: "<file>", about: "file with the schema", completes: "files" };
const version = whole({ takes: "number", min: 1, about: "this version (default: the newest)" });
const fileOptions = {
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
const schemaOptions = {
  ...fileOptions,
  reference: texts({
    takes: "name=subject:version",
    about: "a registered schema that this one uses, by its name there",
  }),
};

export const schemaList = command({
  name: "schema list",
  about: "List the subjects of a schema registry",
  args: [{ name: "[subject...]", about: "regular expressions that match whole names" }],
  options: { ...outputOptions, ...registryOptions },
  examples: [["moldau schema list --registry http://localhost:8081", "all subjects"]],
  shape: async () => (await shapes()).subjectShape,
});

export const schemaShow = command({
  name: "schema show",
  about: "Print the schema of a subject",
  args: [subject],
  options: {
    version,
    ...outputOptions,
    output: choice({
      short: "o",
      takes: "format",
      of: ["raw", ...OUTPUT_FORMATS],
      about:
        "raw: the schema alone (default in a file); json, ndjson (default in a pipe), yaml or csv: with version and id",
      section: "output",
    }),
    ...registryOptions,
  },
  examples: [
    ["moldau schema show orders-value > order.avsc", "save the newest version"],
    ["moldau schema show orders-value --version 1 -o json", "the first version, with its id"],
  ],
  shape: async () => (await shapes()).schemaShape,
});

export const schemaRegister = command({
  name: "schema register",
  about: "Register a schema as the newest version of a subject",
  args: [subject, file],
  options: { ...schemaOptions, ...changeOptions, ...outputOptions, ...registryOptions },
  examples: [
    ["moldau schema register orders-value order.avsc", "a new version, if it is compatible"],
    ["moldau schema register orders-value order.proto", "with the files that it imports"],
    [
      "moldau schema register orders-value order.proto --reference item.proto=item:1",
      "with an import that is registered",
    ],
  ],
  changes: true,
  shape: changeShape,
});

export const schemaCheck = command({
  name: "schema check",
  about: "Check whether a schema is compatible with a subject; fails with the reasons if not",
  args: [subject, file],
  options: { ...schemaOptions, ...outputOptions, ...registryOptions },
  examples: [["moldau schema check orders-value order.avsc", "before a release"]],
  shape: async () => (await shapes()).schemaProblemShape,
});

export const schemaDelete = command({
  name: "schema delete",
  about: "Delete subjects, or one version",
  args: [{ name: "<subject...>", about: "such as orders-value" }],
  options: {
    version: whole({ takes: "number", min: 1, about: "only this version" }),
    permanent: flag({
      about: "permanently delete what was soft-deleted, so that its ids are gone too",
    }),
    ...changeOptions,
    ...outputOptions,
    ...registryOptions,
  },
  examples: [["moldau schema delete orders-value --dry-run", "show what would be deleted"]],
  changes: true,
  shape: changeShape,
});

export const schemaCompatibility = command({
  name: "schema compatibility",
  about: "Show or set the compatibility level of a subject, or of all",
  args: [
    { name: "[subject]", about: "such as orders-value; - for all subjects without a level" },
    { name: "[level]", about: COMPATIBILITY_LEVELS.join(", "), completes: COMPATIBILITY_LEVELS },
  ],
  options: { ...outputOptions, ...registryOptions, ...dryRunOption },
  examples: [
    ["moldau schema compatibility orders-value", "show it"],
    ["moldau schema compatibility orders-value FULL", "set it"],
    ["moldau schema compatibility - NONE", "set the level of all other subjects"],
  ],
  shape: async () => (await shapes()).levelShape,
});

export const schemaTypes = command({
  name: "schema types",
  about: "Print the TypeScript types of the values of schemas",
  args: [
    {
      name: "<schema...>",
      about: "a file (.avsc, .proto, .json), or a subject such as orders-value",
      completes: "files",
    },
  ],
  options: {
    version,
    dates: flag({ about: "timestamps are read as Date, as with the codec's option dates" }),
    ...fileOptions,
    ...registryOptions,
  },
  examples: [
    ["moldau schema types order.avsc > order.ts", "for avro<Order, OrderInput>(…)"],
    ["moldau schema types orders-value > order.ts", "the same from the registry"],
  ],
});
