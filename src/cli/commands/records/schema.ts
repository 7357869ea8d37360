import { COMPATIBILITY_LEVELS } from "../../../schemas/registry-client.ts";
import { neededRegistry } from "../../connection/registry.ts";
import { printItems } from "../../output/listing.ts";
import { wholeName } from "../../parsing/name-patterns.ts";
import type { Options } from "../../specs/command-spec.ts";
import type {
  schemaCompatibility,
  schemaDelete,
  schemaList,
  schemaShow,
} from "../../specs/schema.ts";
import type { LevelRow, SchemaRow, SubjectRow } from "../../shapes/schema.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { write, writesToFile, type Terminal } from "../../terminal/terminal.ts";
import { parseExactJson } from "../../../core/exact-json.ts";
import { noteDryRun } from "../../terminal/dry-run.ts";

/** Requests at the same time. */
const REQUESTS_MAX = 20;

/** `moldau schema list`. */
export async function runList(
  terminal: Terminal,
  patterns: readonly string[],
  options: Options<typeof schemaList>,
): Promise<ExitCode> {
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
      { title: "subject", of: ({ subject }) => subject },
      { title: "version", of: ({ version }) => version, right: true },
      { title: "id", of: ({ id }) => id, right: true },
      { title: "type", of: ({ type }) => type },
    ],
  });
  return ExitCode.ok;
}

/** `moldau schema show`. */
export async function runShow(
  terminal: Terminal,
  [subject = ""]: readonly string[],
  options: Options<typeof schemaShow>,
): Promise<ExitCode> {
  const client = await neededRegistry(terminal, options);
  const { schemaType: type, ...found } = await client.version(subject, options.version ?? "latest");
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
}

/** JSON with line breaks; the text of a .proto file has them already. */
function readable({ type, schema }: SchemaRow): string {
  return type === "PROTOBUF" ? schema.trimEnd() : JSON.stringify(parseExactJson(schema), null, 2);
}

/** `moldau schema delete`. */
export async function runDelete(
  terminal: Terminal,
  subjects: readonly string[],
  options: Options<typeof schemaDelete>,
): Promise<ExitCode> {
  const client = await neededRegistry(terminal, options);
  const version = options.version;
  if (version !== undefined && subjects.length > 1)
    throw usageProblem("--version takes one subject");
  const { deleteSchemas } = await import("./schema-delete.ts");
  return deleteSchemas(terminal, options, client, {
    subjects,
    version,
    isPermanent: options.permanent,
  });
}

/** `moldau schema compatibility`. */
export async function runCompatibility(
  terminal: Terminal,
  [name = "-", asked]: readonly string[],
  options: Options<typeof schemaCompatibility>,
): Promise<ExitCode> {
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
    columns: [
      { title: "subject", of: ({ subject: of }) => of },
      { title: "compatibility", of: ({ compatibility }) => compatibility },
    ],
  });
  return ExitCode.ok;
}
