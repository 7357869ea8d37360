import { parseExactJson } from "../../../../common/core/exact-json.ts";
import { COMPATIBILITY_LEVELS } from "../../../../common/schemas/registry-client.ts";
import { command } from "../../command-line/command.ts";
import {
  connectionOptions,
  shownRegistry,
  changeOptions,
  dryRunOption,
  outputOptions,
  undoOption,
} from "../../command-line/common-options.ts";
import { choice } from "../../command-line/option.ts";
import { neededRegistry } from "../../connection/registry.ts";
import { printItems } from "../../output/listing.ts";
import { field, shape, type ItemOf } from "../../output/shape.ts";
import { OUTPUT_FORMATS } from "../../parsing/choices.ts";
import { wholeName } from "../../parsing/name-patterns.ts";
import { noteDryRun } from "../../terminal/dry-run.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { write, writesToFile } from "../../terminal/terminal.ts";
import { carryOut, changeShape } from "../change-plan.ts";
import { brokerRules, registryOptions, subjectArgument, versionOption } from "./schema-options.ts";
import { shellWord } from "../../../../common/core/shell-word.ts";
import { deleteSchema, restoreSchema } from "../../../changes/declared/schemas.ts";
import { checkedName } from "../../../changes/input/name.ts";
import { planSchemaRestore } from "../../../changes/schemas/schema-restore.ts";
import { flagsOf } from "../../command-line/declared-flags.ts";

/** Requests at the same time. */
const REQUESTS_MAX = 20;

const subjectShape = shape("Subject", "one subject of a schema registry", {
  subject: field.text("name of the subject, such as orders-value"),
  version: field.integer("its newest version"),
  id: field.integer("id of this version's schema"),
  type: field.text("AVRO, PROTOBUF or JSON"),
});

type SubjectRow = ItemOf<typeof subjectShape>;

export const schemaList = command({
  name: "schema list",
  about: "List the subjects of a schema registry",
  args: [{ name: "[subject...]", about: "regular expressions that match whole names" }],
  options: { ...outputOptions, ...registryOptions },
  examples: [["moldau schema list --registry http://localhost:8081", "all subjects"]],
  shape: subjectShape,
  async run({ terminal, args: patterns, options }): Promise<ExitCode> {
    const client = await neededRegistry(terminal, options);
    const wanted = patterns.map((pattern) => wholeName(pattern));
    const all = await client.subjects();
    const names = all.filter((name) => wanted.length === 0 || wanted.some((one) => one.test(name)));
    const items: SubjectRow[] = [];
    for (let at = 0; at < names.length; at += REQUESTS_MAX) {
      const versions = names
        .slice(at, at + REQUESTS_MAX)
        .map((name) => client.version(name, "latest"));
      for (const { subject, version, id, schemaType: type } of await Promise.all(versions)) {
        items.push({ subject, version, id, type });
      }
    }
    await printItems<SubjectRow>(terminal, options, {
      items,
      id: ({ subject }) => subject,
      empty: "There are no such subjects.",
      patterns,
      columns: [
        { field: "subject" },
        { field: "version", right: true },
        { field: "id", right: true },
        { field: "type" },
      ],
    });
    return ExitCode.ok;
  },
});

const schemaShape = shape("Schema", "one version of a subject", {
  subject: field.text("name of the subject"),
  version: field.integer("number of the version"),
  id: field.integer("id of the schema"),
  type: field.text("AVRO, PROTOBUF or JSON"),
  references: field.list(
    field.object(
      { name: field.text("in the schema"), subject: field.text(""), version: field.integer("") },
      "",
    ),
    "other schemas that it uses",
  ),
  schema: field.text("the schema"),
});

type SchemaRow = ItemOf<typeof schemaShape>;

export const schemaShow = command({
  name: "schema show",
  about: "Print the schema of a subject",
  args: [subjectArgument],
  options: {
    version: versionOption,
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
  shape: schemaShape,
  async run({ terminal, args: [subject = ""], options }): Promise<ExitCode> {
    const client = await neededRegistry(terminal, options);
    const { schemaType: type, ...found } = await client.version(
      subject,
      options.version ?? "latest",
    );
    const row: SchemaRow = { ...found, type, references: [...found.references] };
    const listing = {
      items: [row],
      single: true,
      id: () => subject,
      empty: "",
      columns: [
        { title: "subject", of: () => row.subject },
        { title: "version", of: () => row.version },
        { title: "id", of: () => row.id },
        { title: "type", of: () => row.type },
        { title: "schema", of: () => row.schema },
      ],
    };
    const output = options.output ?? (writesToFile(terminal) ? "raw" : undefined);
    const text = `${readable(row)}\n`;
    if (output === "raw" && options.template === undefined) await write(terminal.stdout, text);
    else
      await printItems(
        terminal,
        { ...options, output: output === "raw" ? undefined : output },
        listing,
        () => text,
      );
    return ExitCode.ok;
  },
});

/** JSON with line breaks; the text of a .proto file has them already. */
function readable({ type, schema }: SchemaRow): string {
  return type === "PROTOBUF" ? schema.trimEnd() : JSON.stringify(parseExactJson(schema), null, 2);
}

const deleteFlags = flagsOf(deleteSchema);

export const schemaDelete = command({
  name: "schema delete",
  about: "Delete subjects, or one version",
  args: [{ name: "<subject...>", about: "such as orders-value" }],
  options: {
    ...deleteFlags,
    version: { ...deleteFlags.version, selects: true },
    ...undoOption,
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
    registry: { ...shownRegistry.registry, rules: brokerRules("--permanent") },
  },
  examples: [["moldau schema delete orders-value --dry-run", "show what would be deleted"]],
  changes: true,
  shape: changeShape,
  async run({ terminal, args: subjects, options }): Promise<ExitCode> {
    const client = await neededRegistry(terminal, options);
    const version = options.version;
    if (version !== undefined && subjects.length > 1)
      throw usageProblem("--version takes one subject");
    const { deleteSchemas } = await import("./schema-delete.ts");
    return deleteSchemas(terminal, options, client, {
      subjects,
      version,
      isPermanent: options.permanent === true,
      registryFlag: options.registry === undefined ? "" : ` --registry ${shellWord(client.url)}`,
    });
  },
});

export const schemaRestore = command({
  name: "schema restore",
  about: "Bring back soft-deleted versions of a subject, with their numbers and ids",
  args: [subjectArgument],
  options: { ...flagsOf(restoreSchema), ...changeOptions, ...outputOptions, ...registryOptions },
  examples: [["moldau schema restore orders-value --version 2", "undo the deletion of a version"]],
  changes: true,
  shape: changeShape,
  async run({ terminal, args: [subject = ""], options }): Promise<ExitCode> {
    const client = await neededRegistry(terminal, options);
    return carryOut(terminal, options, await planSchemaRestore(client, subject, options.version));
  },
});

const levelShape = shape("Compatibility", "the compatibility level of a subject", {
  subject: field.text("name of the subject; empty for the level of all others"),
  compatibility: field.text("such as BACKWARD"),
});

type LevelRow = ItemOf<typeof levelShape>;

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
  shape: levelShape,
  async run({ terminal, args: [name = "-", asked], options }): Promise<ExitCode> {
    const client = await neededRegistry(terminal, options);
    const subject = name === "-" ? undefined : name;
    const level = COMPATIBILITY_LEVELS.find((one) => one === asked?.toUpperCase());
    if (asked !== undefined) {
      if (level === undefined) {
        throw usageProblem(
          `there is no level "${asked}"`,
          `use one of ${COMPATIBILITY_LEVELS.join(", ")}`,
        );
      }
      checkedName(name, "the subject");
      if (options["dry-run"]) {
        const before = await client.compatibility(subject);
        await write(terminal.stderr, `Would change the level from ${before} to ${level}.\n`);
        await noteDryRun(terminal);
      } else await client.setCompatibility(subject, level);
    }
    const row = {
      subject: subject ?? "",
      compatibility: level ?? (await client.compatibility(subject)),
    };
    await printItems<LevelRow>(terminal, options, {
      items: [row],
      single: true,
      id: ({ compatibility }) => compatibility,
      empty: "",
      columns: [{ field: "subject" }, { field: "compatibility" }],
    });
    return ExitCode.ok;
  },
});
