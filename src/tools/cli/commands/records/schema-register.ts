import { difference, type Change, type Outcome } from "../../../changes/plan.ts";
import { pushAll } from "../../../../common/core/lists.ts";
import { comparableSchema } from "../../../../common/schemas/compare-schemas.ts";
import { orMissing, type RegistryClient } from "../../../../common/schemas/registry-client.ts";
import {
  inFile,
  schemaInFile,
  schemaWithImports,
  type SchemaFile,
} from "../../../../common/schemas/schema-files.ts";
import type {
  ReferencedSchema,
  SchemaReference,
  SchemaText,
} from "../../../../common/schemas/schema-format.ts";
import { SchemaSerde } from "../../../../common/schemas/schema-serde.ts";
import { subjectIncompatibilities } from "../../../../common/schemas/subject-comparison.ts";
import { command, type ArgumentSpec, type Options } from "../../command-line/command.ts";
import { changeOptions, outputOptions } from "../../command-line/common-options.ts";
import { texts } from "../../command-line/option.ts";
import { neededRegistry } from "../../connection/registry.ts";
import { userFiles } from "../../files/read-file.ts";
import { printItems } from "../../output/listing.ts";
import { field, shape, type ItemOf } from "../../output/shape.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { carryOut, changeShape } from "../change-plan.ts";
import { fileOptions, registryOptions, subjectArgument } from "./schema-options.ts";
import { checkedName } from "../../../changes/input/name.ts";

type FileOptions = Options<typeof schemaCheck | typeof schemaRegister>;

/** A file and its subject. An imported file has its own name as the subject, as with Confluent's serializers. */
interface Entry extends Change {
  readonly file: SchemaFile;
  readonly before: number | undefined;
}

/** A schema and the files that it imports, beside what the registry has of them. */
class Upload {
  /** Each file comes before those that use it, so the schema itself is the last. */
  readonly entries: Entry[] = [];
  /** The texts of `--reference`, and of all imported files. */
  texts: readonly ReferencedSchema[] = [];
  readonly #client: RegistryClient;
  readonly #references: Map<string, SchemaReference>;

  constructor(client: RegistryClient, given: readonly SchemaReference[]) {
    this.#client = client;
    this.#references = new Map(given.map((reference) => [reference.name, reference]));
  }

  static async of(
    client: RegistryClient,
    subject: string,
    path: string,
    options: FileOptions,
  ): Promise<Upload> {
    checkedName(subject, "the subject");
    const given = options.reference.map(referenceIn);
    const upload = new Upload(client, given);
    const texts = await new SchemaSerde(client).references(given);
    const { main, imports } = await filesOf(path, options, texts);
    upload.texts = [...texts, ...imports];
    // Nothing is registered for a schema that cannot follow.
    if (imports.length > 0) {
      await inFile(path, () => comparableSchema(main.schemaType, main.schema, upload.texts));
    }
    // A name that only a given reference has is reached through the given ones.
    const givenNames = given.map(({ name }) => name);
    const indirect = new Set(
      texts.map(({ name }) => name).filter((name) => !givenNames.includes(name)),
    );
    for (const file of [...imports, main]) {
      const needsGiven = file === main || file.uses.some((name) => indirect.has(name));
      const uses = new Set([
        ...(needsGiven ? givenNames : []),
        ...file.uses.filter((name) => !indirect.has(name)),
      ]);
      await upload.#plan(file === main ? subject : file.name, { ...file, uses: [...uses] });
    }
    return upload;
  }

  /** A file as the registry takes it; `undefined` while a file that it uses is not registered. */
  textOf({ schemaType, schema, uses }: SchemaFile): SchemaText | undefined {
    const references = uses.flatMap((name) => this.#references.get(name) ?? []);
    return references.length < uses.length ? undefined : { schemaType, schema, references };
  }

  async register({ name, file, before }: Entry): Promise<Outcome> {
    const text = this.textOf(file);
    if (text === undefined)
      throw usageProblem(`the registry does not find a file that ${file.path} uses`);
    const id = await this.#client.register(name, text);
    const version = await this.#find(name, file);
    return { differences: [difference("version", before, version), difference("id", null, id)] };
  }

  async #plan(name: string, file: SchemaFile): Promise<void> {
    const before = await orMissing(
      async () => (await this.#client.version(name, "latest")).version,
    );
    const known = before === undefined ? undefined : await this.#find(name, file);
    this.entries.push({
      kind: "schema",
      name,
      action: before === undefined ? "create" : "alter",
      differences: [difference("version", before, known ?? "new")],
      ...(known === undefined ? {} : { settled: { result: "unchanged" } }),
      file,
      before,
    });
  }

  /** The version of the subject that has the file. */
  async #find(subject: string, file: SchemaFile): Promise<number | undefined> {
    const text = this.textOf(file);
    const found = text && (await orMissing(() => this.#client.lookup(subject, text)));
    if (found !== undefined)
      this.#references.set(file.name, { name: file.name, subject, version: found.version });
    return found?.version;
  }
}

function referenceIn(text: string): SchemaReference {
  const [, name, subject, version] = /^([^=]+)=(.+):(\d+)$/.exec(text) ?? [];
  if (name === undefined || subject === undefined) {
    throw usageProblem(`--reference takes name=subject:version, not "${text}"`);
  }
  return { name, subject, version: Number(version) };
}

/** With `--reference` the user names all that an Avro or JSON schema uses: these may be known under other names. */
function filesOf(
  path: string,
  { type, "import-path": folders }: FileOptions,
  given: readonly ReferencedSchema[],
): ReturnType<typeof schemaWithImports> {
  const text = schemaInFile(userFiles, path, type);
  if (given.length > 0 && text.schemaType !== "PROTOBUF") {
    return Promise.resolve({ main: { ...text, name: path, path, uses: [] }, imports: [] });
  }
  return schemaWithImports(path, {
    files: userFiles,
    type,
    folders,
    given: new Set(given.map(({ name }) => name)),
  });
}

const fileArgument: ArgumentSpec = {
  name: "<file>",
  about: "file with the schema",
  completes: "files",
};

const schemaOptions = {
  ...fileOptions,
  reference: texts({
    takes: "name=subject:version",
    about: "a registered schema that this one uses, by its name there",
  }),
};

export const schemaRegister = command({
  name: "schema register",
  about: "Register a schema as the newest version of a subject",
  args: [subjectArgument, fileArgument],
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
  async run({ terminal, args: [subject = "", file = ""], options }): Promise<ExitCode> {
    const upload = await Upload.of(await neededRegistry(terminal, options), subject, file, options);
    return carryOut(terminal, options, {
      changes: upload.entries,
      async apply(entries) {
        const outcomes: Outcome[] = [];
        for (const entry of entries) {
          // After a failure the files that were registered before it are still shown.
          const failed = outcomes.find(({ error }) => error !== undefined);
          if (entries.length === 1) outcomes.push(await upload.register(entry));
          else
            outcomes.push(
              failed ?? (await upload.register(entry).catch((error: unknown) => ({ error }))),
            );
        }
        return outcomes;
      },
    });
  },
});

const schemaProblemShape = shape("SchemaProblem", "a reason why a schema is not compatible", {
  subject: field.text("name of the subject"),
  problem: field.text("the reason, as the registry gives it"),
});

type SchemaProblemRow = ItemOf<typeof schemaProblemShape>;

export const schemaCheck = command({
  name: "schema check",
  about: "Check whether a schema is compatible with a subject; fails with the reasons if not",
  args: [subjectArgument, fileArgument],
  options: { ...schemaOptions, ...outputOptions, ...registryOptions },
  examples: [["moldau schema check orders-value order.avsc", "before a release"]],
  shape: schemaProblemShape,
  async run({ terminal, args: [subject = "", file = ""], options }): Promise<ExitCode> {
    const client = await neededRegistry(terminal, options);
    const upload = await Upload.of(client, subject, file, options);
    const items: SchemaProblemRow[] = [];
    for (const entry of upload.entries) {
      if (
        entry !== upload.entries.at(-1) &&
        (entry.settled !== undefined || entry.before === undefined)
      )
        continue;
      const text = upload.textOf(entry.file);
      const problems =
        text === undefined
          ? await comparedHere(client, entry, upload)
          : await client.incompatibilities(entry.name, text);
      pushAll(
        items,
        problems.map((problem) => ({ subject: entry.name, problem })),
      );
    }
    await printItems<SchemaProblemRow>(terminal, options, {
      items,
      id: ({ problem }) => problem,
      empty: `The schema is compatible with ${subject}.`,
      columns: [{ field: "subject" }, { field: "problem" }],
    });
    return items.length === 0 ? ExitCode.ok : ExitCode.failed;
  },
});

/** A registry can only compare a schema whose imports it has, and a check must not register them. */
async function comparedHere(
  client: RegistryClient,
  { name, file, before }: Entry,
  upload: Upload,
): Promise<string[]> {
  if (before === undefined) return [];
  const level = await client.compatibility(name);
  const position = upload.texts.findIndex((text) => text.name === file.name);
  const others = position < 0 ? upload.texts : upload.texts.slice(0, position);
  const schema = await comparableSchema(file.schemaType, file.schema, others);
  return subjectIncompatibilities(client, { subject: name, level, latest: before }, schema);
}
