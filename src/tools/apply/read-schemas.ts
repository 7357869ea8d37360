import { isAbsolute, join } from "node:path";
import type { UserFiles } from "../../common/platform/disk.ts";
import { comparableSchema } from "../../common/schemas/compare-schemas.ts";
import { COMPATIBILITY_LEVELS } from "../../common/schemas/registry-client.ts";
import { inFile, schemaWithImports, type SchemaFile } from "../../common/schemas/schema-files.ts";
import { SCHEMA_TYPES, type SchemaType } from "../../common/schemas/schema-format.ts";
import { placed, at, problemAt, quoted } from "./apply-problem.ts";
import type { DeclaredSubject } from "./declaration.ts";
import { choiceOf, entriesOf, fieldsOf, scalarText, type Tree } from "./yaml-tree.ts";
import { checkedName } from "../changes/input/name.ts";

type SchemaFiles = Awaited<ReturnType<typeof schemaWithImports>>;

/** Collects the subjects of all topics, and reads their files. */
export class SubjectReader {
  readonly #files: UserFiles;
  readonly #folder: string;
  readonly #subjects = new Map<string, DeclaredSubject>();
  /** By format and path, because many topics can have the same file. */
  readonly #read = new Map<string, SchemaFiles>();
  readonly #avroFolders = new Map<string, ReadonlyMap<string, string>>();

  /** Paths are relative to `folder`. */
  constructor(files: UserFiles, folder: string) {
    this.#files = files;
    this.#folder = folder;
  }

  get count(): number {
    return this.#subjects.size;
  }

  get subjects(): DeclaredSubject[] {
    return [...this.#subjects.values()];
  }

  /** Reads the `schemas` of a topic. */
  async add(topic: string, tree: Tree): Promise<void> {
    const fields = fieldsOf(tree, "schemas", ["key", "value", "compatibility"]);
    if (fields.key === undefined && fields.value === undefined) {
      throw problemAt(tree.where, "schemas must have a file for key or value");
    }
    for (const part of ["key", "value"] as const) {
      const schema = fields[part];
      if (schema !== undefined)
        await this.#addSchema(`${topic}-${part}`, schema, fields.compatibility);
    }
  }

  async #addSchema(subject: string, tree: Tree, levelOfTopic: Tree | undefined): Promise<void> {
    const { where } = tree;
    const fields: Partial<Record<"file" | "type" | "compatibility" | "references", Tree>> =
      tree.kind === "map"
        ? fieldsOf(tree, "a schema", ["file", "type", "compatibility", "references"])
        : { file: tree };
    const file = scalarText(fields.file ?? { kind: "empty", where }, "the file of a schema");
    const type = fields.type && choiceOf(fields.type, "type", SCHEMA_TYPES);
    const level = fields.compatibility ?? levelOfTopic;
    const compatibility =
      level?.kind === "null"
        ? null
        : level && choiceOf(level, "compatibility", COMPATIBILITY_LEVELS);
    const { main, imports } = await this.#filesOf(file, type).catch((thrown: unknown) => {
      throw placed(where, thrown);
    });
    const renamed = subjectsOfImports(fields.references, imports);
    const subjectOf = (name: string): string => renamed.get(name) ?? name;
    const declare = (
      name: string,
      { path, schemaType, schema, uses }: SchemaFile,
      index: number,
    ) => ({
      name,
      where,
      path,
      schemaType,
      schema,
      uses: uses.map((used) => ({ name: used, subject: subjectOf(used) })),
      imports: imports.slice(0, index),
      compatibility: undefined,
    });
    for (const [index, one] of imports.entries())
      this.#put(declare(subjectOf(one.name), one, index));
    this.#put({ ...declare(subject, main, imports.length), compatibility });
  }

  async #filesOf(file: string, type: SchemaType | undefined): Promise<SchemaFiles> {
    // A file that was written on Windows must work on other systems.
    const path = isAbsolute(file) ? file : join(this.#folder, file.replaceAll("\\", "/"));
    const key = `${type} ${path}`;
    const known = this.#read.get(key);
    if (known !== undefined) return known;
    const read = await schemaWithImports(path, {
      files: this.#files,
      type,
      folders: [],
      given: new Set(),
      avroFolders: this.#avroFolders,
    });
    const { schemaType, schema } = read.main;
    // Whether a new schema meets the stricter rules is checked with the plan, because the registry may have it already.
    await inFile(path, () => comparableSchema(schemaType, schema, read.imports, { isNew: false }));
    this.#read.set(key, read);
    return read;
  }

  /** With two schemas for a subject, the order of the file would decide which one is the newest version. */
  #put(subject: DeclaredSubject): void {
    const { name, where, path } = subject;
    const first = this.#subjects.get(name) ?? subject;
    if (
      first.schema !== subject.schema ||
      JSON.stringify(first.uses) !== JSON.stringify(subject.uses)
    ) {
      throw problemAt(
        where,
        `the subject ${name} would get both ${first.path} (${first.where}) and ${path}`,
        "use the same file and references, or name another subject under references",
      );
    }
    if (first === subject || subject.compatibility !== undefined) this.#subjects.set(name, subject);
  }
}

/** Reads `references`: the subjects of imports that are not registered under their own names. */
function subjectsOfImports(
  tree: Tree | undefined,
  imports: readonly SchemaFile[],
): Map<string, string> {
  const names = new Set(imports.map(({ name }) => name));
  const subjects = new Map<string, string>();
  for (const [name, { where, value }] of tree ? entriesOf(tree, "references") : []) {
    if (!names.has(name)) throw problemAt(where, `the schema does not import ${quoted(name)}`);
    const subject = scalarText(value, "the subject of a reference");
    if (/^\.{0,2}$/.test(subject)) throw problemAt(where, `${quoted(subject)} is not a subject`);
    subjects.set(
      name,
      at(where, () => checkedName(subject, "the subject")),
    );
  }
  return subjects;
}
