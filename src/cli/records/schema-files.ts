import * as fs from "node:fs";
import { dirname, extname, join, resolve, sep } from "node:path";
import { withoutComments } from "../../schemas/json-text.ts";
import type { SchemaText, SchemaType } from "../../schemas/schema-format.ts";
import { SchemaProblem } from "../../schemas/schema-problem.ts";
import { declaredAvroNames, usedNames } from "../../schemas/schema-uses.ts";
import { readText } from "../files/read-file.ts";
import { usageProblem } from "../terminal/problem.ts";

const TYPES: ReadonlyMap<string, SchemaType | undefined> = new Map([
  [".avsc", "AVRO"],
  [".avro", "AVRO"],
  [".proto", "PROTOBUF"],
  [".json", undefined],
]);

/** As many as a registry takes as references of one schema. */
const IMPORTS_MAX = 1000;

/** Reads a schema; its format follows from the name or content of the file, unless it is given. */
export function schemaInFile(file: string, given?: SchemaType): SchemaText {
  const text = readText(file);
  const extension = extname(file).toLowerCase();
  const schemaType = given ?? TYPES.get(extension) ?? guessed(withoutComments(text), extension);
  // Registries take comments in Avro, but not in JSON Schema.
  return {
    schema: schemaType === "JSON" ? withoutComments(text) : text,
    schemaType,
    references: [],
  };
}

function guessed(schema: string, extension: string): SchemaType {
  if (extension !== ".json" && !/^\s*["{[]/.test(schema)) return "PROTOBUF";
  const isAvro = /"type"\s*:\s*"(?:record|enum|fixed)"|^\s*["[]/.test(schema);
  return isAvro ? "AVRO" : "JSON";
}

export function hasSchemaExtension(file: string): boolean {
  return TYPES.has(extname(file).toLowerCase());
}

export function isFile(path: string): boolean {
  return fs.existsSync(path) && fs.statSync(path).isFile();
}

/** Names the file in a problem with its schema. */
export async function inFile<T>(file: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (thrown) {
    if (!(thrown instanceof SchemaProblem) || thrown.code !== "INVALID_SCHEMA") throw thrown;
    const { message, remedy } = thrown;
    throw new SchemaProblem("INVALID_SCHEMA", `${file}: ${message}`, {
      cause: thrown,
      ...(remedy && { remedy }),
    });
  }
}

/** A file with a schema. */
export interface SchemaFile {
  /** The name that other schemas have for it. */
  readonly name: string;
  readonly path: string;
  readonly schemaType: SchemaType;
  readonly schema: string;
  /** The names of the files, and of the given references, that it uses itself. */
  readonly uses: readonly string[];
}

export interface ImportOptions {
  readonly type: SchemaType | undefined;
  /** Folders to look in before that of the file. */
  readonly folders: readonly string[];
  /** Names that need no file. */
  readonly given: ReadonlySet<string>;
}

/** Reads a schema, and the files that it uses, each before those that use it. A name without a file is left to the parser. */
export async function schemaWithImports(
  path: string,
  options: ImportOptions,
): Promise<{ readonly main: SchemaFile; readonly imports: readonly SchemaFile[] }> {
  const { schemaType, schema } = schemaInFile(path, options.type);
  if (schema.trim() === "") throw usageProblem(`${path} is empty`);
  const folders = [...options.folders, dirname(path), ...packageRoot(path, schemaType, schema)];
  const finder = new ImportFinder(schemaType, folders, options.given);
  const main = await finder.read(path, path, schema);
  return { main, imports: [...finder.found.values()] };
}

/** In `proto/shop/v1/order.proto` with the package `shop.v1`, imports begin at `proto`. */
function packageRoot(path: string, schemaType: SchemaType, schema: string): string[] {
  const [, name] = /\bpackage\s+([\w.]+)\s*;/.exec(withoutComments(schema)) ?? [];
  if (schemaType !== "PROTOBUF" || name === undefined) return [];
  const [folder, end] = [resolve(dirname(path)), sep + name.replaceAll(".", sep)];
  return folder.endsWith(end) ? [folder.slice(0, 1 - end.length)] : [];
}

class ImportFinder {
  /** By their names; Avro files by their paths. */
  readonly found = new Map<string, SchemaFile>();
  readonly #schemaType: SchemaType;
  readonly #folders: readonly string[];
  readonly #given: ReadonlySet<string>;
  readonly #open = new Set<string>();
  readonly #paths = new Map<string, string>();
  #avroFiles: ReadonlyMap<string, string> | undefined;

  constructor(schemaType: SchemaType, folders: readonly string[], given: ReadonlySet<string>) {
    this.#schemaType = schemaType;
    this.#folders = folders;
    this.#given = given;
  }

  async read(name: string, path: string, schema: string): Promise<SchemaFile> {
    const schemaType = this.#schemaType;
    if (this.#open.has(resolve(path)))
      throw usageProblem(`${path} uses itself through other files`);
    if (this.#paths.size > IMPORTS_MAX)
      throw usageProblem(`a schema may use at most ${IMPORTS_MAX} files`);
    this.#open.add(resolve(path));
    const uses = new Set<string>();
    for (const used of await inFile(path, () => usedNames(schemaType, schema))) {
      const known = this.#given.has(used) ? used : await this.#import(used, path);
      if (known !== undefined) uses.add(known);
    }
    this.#open.delete(resolve(path));
    return { name, path, schemaType, schema, uses: [...uses] };
  }

  /** Returns the name of the reference. An Avro file has one, however many of its types are used. */
  async #import(name: string, from: string): Promise<string | undefined> {
    const path = await this.#locate(name, from);
    if (path === undefined) return undefined;
    const before = this.#paths.get(name) ?? path;
    if (resolve(before) !== resolve(path)) {
      throw usageProblem(
        `the name "${name}" stands for both ${before} and ${path}`,
        "rename one of these files",
      );
    }
    this.#paths.set(name, path);
    const key = this.#schemaType === "AVRO" ? resolve(path) : name;
    const file =
      this.found.get(key) ??
      (await this.read(name, path, schemaInFile(path, this.#schemaType).schema));
    this.found.set(key, file);
    return file.name;
  }

  async #locate(name: string, from: string): Promise<string | undefined> {
    if (this.#schemaType === "AVRO") return (this.#avroFiles ??= await this.#indexAvro()).get(name);
    // As for protoc, an import of Protobuf cannot leave the folders that are searched.
    const isOutside = this.#schemaType === "PROTOBUF" && name.split("/").includes("..");
    if (isOutside || /^(?:[a-z][\w+.-]*:|\/)/i.test(name)) return undefined;
    const folders = this.#schemaType === "JSON" ? [dirname(from), ...this.#folders] : this.#folders;
    return folders.map((folder) => join(folder, name)).find(isFile);
  }

  /** The `.avsc` files in the folders, by the types that they declare. */
  async #indexAvro(): Promise<ReadonlyMap<string, string>> {
    const index = new Map<string, string>();
    for (const folder of new Set(this.#folders)) {
      const files = fs.existsSync(folder) ? fs.readdirSync(folder).sort() : [];
      for (const path of files
        .filter((file) => /\.avsc$/i.test(file))
        .map((file) => join(folder, file))) {
        // A broken file that the schema does not use is no reason to stop.
        const names = await Promise.resolve(path)
          .then(readText)
          .then(declaredAvroNames)
          .catch(() => []);
        for (const name of names) if (!index.has(name)) index.set(name, path);
      }
    }
    return index;
  }
}
