import { dirname, extname, join, resolve, sep } from "node:path";
import { MoldauError } from "../core/errors.ts";
import { decodeText } from "../core/text-encoding.ts";
import type { UserFiles } from "../platform/disk.ts";
import { withoutComments } from "./json-text.ts";
import { withinLimits, type SchemaText, type SchemaType } from "./schema-format.ts";
import { SchemaProblem } from "./schema-problem.ts";

const TYPES: ReadonlyMap<string, SchemaType | undefined> = new Map([
  [".avsc", "AVRO"],
  [".avro", "AVRO"],
  [".proto", "PROTOBUF"],
  [".json", undefined],
]);

/** As many as a registry takes as references of one schema. */
const IMPORTS_MAX = 1000;

/** Reads a schema; its format follows from the name or content of the file, unless it is given. */
export function schemaInFile(files: UserFiles, file: string, given?: SchemaType): SchemaText {
  const text = readText(files, file);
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

function readText(files: UserFiles, path: string): string {
  return decodeText(files.readFile(path), { name: path });
}

function filesProblem(message: string, remedy?: string): MoldauError {
  return new MoldauError(message, { code: "INVALID_SCHEMA_FILES", ...(remedy && { remedy }) });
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
  readonly files: UserFiles;
  readonly type: SchemaType | undefined;
  /** Folders to look in before that of the file. */
  readonly folders: readonly string[];
  /** Names that need no file. */
  readonly given: ReadonlySet<string>;
  /** Remembers the Avro files of each folder by their types, so that many calls read a folder only once. */
  readonly avroFolders?: Map<string, ReadonlyMap<string, string>>;
}

/** Reads a schema, and the files that it uses, each before those that use it. A name without a file is left to the parser. */
export async function schemaWithImports(
  path: string,
  options: ImportOptions,
): Promise<{ readonly main: SchemaFile; readonly imports: readonly SchemaFile[] }> {
  const { schemaType, schema } = schemaInFile(options.files, path, options.type);
  if (schema.trim() === "") throw filesProblem(`${path} is empty`);
  const folders = [...options.folders, dirname(path), ...packageRoot(path, schemaType, schema)];
  const finder = new ImportFinder(schemaType, { ...options, folders });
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
  readonly #files: UserFiles;
  readonly #avroFolders: Map<string, ReadonlyMap<string, string>>;
  readonly #open = new Set<string>();
  readonly #paths = new Map<string, string>();

  constructor(schemaType: SchemaType, { files, folders, given, avroFolders }: ImportOptions) {
    this.#files = files;
    this.#avroFolders = avroFolders ?? new Map();
    this.#schemaType = schemaType;
    this.#folders = folders;
    this.#given = given;
  }

  async read(name: string, path: string, schema: string): Promise<SchemaFile> {
    const schemaType = this.#schemaType;
    if (this.#open.has(resolve(path)))
      throw filesProblem(`${path} uses itself through other files`);
    if (this.#paths.size > IMPORTS_MAX)
      throw filesProblem(`a schema may use at most ${IMPORTS_MAX} files`);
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
      throw filesProblem(
        `the name "${name}" stands for both ${before} and ${path}`,
        "rename one of these files",
      );
    }
    this.#paths.set(name, path);
    const key = this.#schemaType === "AVRO" ? resolve(path) : name;
    const file =
      this.found.get(key) ??
      (await this.read(name, path, schemaInFile(this.#files, path, this.#schemaType).schema));
    this.found.set(key, file);
    return file.name;
  }

  async #locate(name: string, from: string): Promise<string | undefined> {
    if (this.#schemaType === "AVRO") return this.#locateAvro(name);
    // As for protoc, an import of Protobuf cannot leave the folders that are searched.
    const isOutside = this.#schemaType === "PROTOBUF" && name.split("/").includes("..");
    if (isOutside || /^(?:[a-z][\w+.-]*:|\/)/i.test(name)) return undefined;
    const folders = this.#schemaType === "JSON" ? [dirname(from), ...this.#folders] : this.#folders;
    return folders
      .map((folder) => join(folder, name))
      .find((path) => this.#files.status(path)?.kind === "file");
  }

  async #locateAvro(name: string): Promise<string | undefined> {
    for (const folder of this.#folders) {
      const index = this.#avroFolders.get(folder) ?? (await avroFilesIn(this.#files, folder));
      this.#avroFolders.set(folder, index);
      if (index.has(name)) return index.get(name);
    }
    return undefined;
  }
}

/** The `.avsc` files in a folder, by the types that they declare. */
async function avroFilesIn(files: UserFiles, folder: string): Promise<ReadonlyMap<string, string>> {
  const index = new Map<string, string>();
  const listed = files.status(folder) === undefined ? [] : files.list(folder);
  for (const file of listed.filter((name) => /\.avsc$/i.test(name))) {
    const path = join(folder, file);
    // A broken file that the schema does not use is no reason to stop.
    const names = await Promise.resolve()
      .then(() => declaredAvroNames(readText(files, path)))
      .catch(() => []);
    for (const name of names) if (!index.has(name)) index.set(name, path);
  }
  return index;
}

/** The names for which a schema needs references: files of Protobuf, named types of Avro, and documents of JSON Schema. */
function usedNames(schemaType: SchemaType, schema: string): Promise<readonly string[]> {
  return withinLimits(schema, async () => {
    switch (schemaType) {
      case "AVRO":
        return (await import("./avro/avro-parser.ts")).avroDeclarations(schema).missing;
      case "PROTOBUF":
        return (await import("./protobuf/proto-files.ts")).importsOf(schema);
      case "JSON":
        return (await import("./json/json-parser.ts")).missingDocuments(schema);
    }
  });
}

/** The full names of the types that an Avro schema declares. */
function declaredAvroNames(schema: string): Promise<readonly string[]> {
  return withinLimits(schema, async () =>
    (await import("./avro/avro-parser.ts"))
      .avroDeclarations(schema)
      .declared.map(({ name }) => name),
  );
}
