import {
  create,
  createFileRegistry,
  fromBinary,
  type DescFile,
  type FileRegistry,
} from "@bufbuild/protobuf";
import {
  FileDescriptorProtoSchema,
  FileDescriptorSetSchema,
  type FileDescriptorProto,
} from "@bufbuild/protobuf/wkt";
import { messageOf } from "../../core/errors.ts";
import type { ReferencedSchema } from "../schema-format.ts";
import { SchemaProblem } from "../schema-problem.ts";
import { builtInText, META_FILE, STANDARD_FILES } from "./built-in-files.ts";
import { fromDescriptor } from "./from-descriptor.ts";
import { parseProtoText } from "./proto-parser.ts";
import { ProtoScope } from "./proto-scope.ts";
import { invalidProto, type ProtoFile } from "./proto-syntax.ts";
import { protoText } from "./proto-text.ts";
import { toDescriptor } from "./to-descriptor.ts";

const MAIN_FILE = "schema.proto";

/** A schema with all files that it imports. */
export interface ProtoFiles {
  /** The schema as it is written. */
  readonly source: ProtoFile;
  /** The scope of its package. */
  readonly scope: ProtoScope;
  /** Its descriptor, without custom options. */
  readonly file: DescFile;
  readonly registry: FileRegistry;
  /** Whether it was given as a descriptor. */
  readonly wasDescriptor: boolean;
}

/** Parses the text of a .proto file, or a `FileDescriptorProto` in base64 as Python's client sends it, with its imports. */
export function protobufFiles(
  text: string,
  references: readonly ReferencedSchema[],
  isNew = false,
): ProtoFiles {
  return asInvalid(() => {
    const descriptor = descriptorIn(text);
    if (descriptor === undefined) {
      return { ...link(parseProtoText(text, isNew), references, isNew), wasDescriptor: false };
    }
    // Its custom options can only be read once their declarations are known. It is stored as text, so that text must parse.
    const { registry } = link(fromDescriptor(descriptor), references, isNew);
    const source = parseProtoText(protoText(fromDescriptor(descriptor, withMeta(registry))), isNew);
    return { ...link(source, references, isNew), wasDescriptor: true };
  });
}

/** The descriptor of a schema with all its options. */
export function wholeDescriptor({
  source,
  scope,
  file,
  registry,
}: ProtoFiles): FileDescriptorProto {
  const options = { isNew: false, extensions: withMeta(registry) };
  return asInvalid(() => toDescriptor(file.proto.name, source, scope, options));
}

/** The names of the files that a schema imports, without the built-in ones. */
export function importsOf(text: string): readonly string[] {
  const names = protoSource(text).imports.map(({ name }) => name);
  return names.filter((name) => !STANDARD_FILES.has(name) && builtInText(name) === undefined);
}

function link(
  source: ProtoFile,
  references: readonly ReferencedSchema[],
  isNew: boolean,
): Omit<ProtoFiles, "wasDescriptor"> {
  const linker = new Linker(references);
  let name = MAIN_FILE;
  while (linker.texts.has(name)) name = `_${name}`;
  const scope = linker.add(name, source, isNew);
  const registry = createFileRegistry(
    create(FileDescriptorSetSchema, { file: [...linker.done.values()] }),
  );
  return { source, scope, registry, file: registry.getFile(name)! };
}

class Linker {
  /** Each file comes after those that it imports, which is the order that the library needs. */
  readonly done = new Map<string, FileDescriptorProto>();
  readonly texts: ReadonlyMap<string, string>;
  readonly #names = new ProtoScope();
  readonly #open = new Set<string>();

  constructor(references: readonly ReferencedSchema[]) {
    this.texts = new Map(references.map(({ name, schema }) => [name, schema]));
  }

  add(name: string, source: ProtoFile, isNew: boolean): ProtoScope {
    this.#open.add(name);
    for (const imported of source.imports) this.#import(imported.name);
    const scope = this.#names.addFile(source, isNew);
    this.done.set(name, STANDARD_FILES.get(name) ?? toDescriptor(name, source, scope, { isNew }));
    this.#open.delete(name);
    return scope;
  }

  #import(name: string): void {
    if (this.done.has(name)) return;
    if (this.#open.has(name)) throw invalidProto(`"${name}" imports itself`);
    const text = this.texts.get(name) ?? builtInText(name);
    const source = standardSource(name) ?? (text === undefined ? undefined : protoSource(text));
    if (source === undefined)
      throw invalidProto(`it imports "${name}", which is not among its references`);
    this.add(name, source, false);
  }
}

const standardSources = new Map<string, ProtoFile>();

function standardSource(name: string): ProtoFile | undefined {
  const descriptor = STANDARD_FILES.get(name);
  if (descriptor !== undefined && !standardSources.has(name)) {
    standardSources.set(name, fromDescriptor(descriptor));
  }
  return standardSources.get(name);
}

let meta: FileRegistry | undefined;

/** Adds the declarations of Confluent's options: a tag must not get lost because an import is missing. */
function withMeta(registry: FileRegistry): FileRegistry {
  meta ??= link(parseProtoText(`import "${META_FILE}";`), [], false).registry;
  return createFileRegistry(meta, registry);
}

/** A schema as it is written, without its imports. */
export function protoSource(text: string): ProtoFile {
  return asInvalid(() => {
    const descriptor = descriptorIn(text);
    return descriptor === undefined ? parseProtoText(text) : fromDescriptor(descriptor);
  });
}

/** The descriptor in a base64 text; `undefined` for the text of a .proto file. */
function descriptorIn(text: string): FileDescriptorProto | undefined {
  const trimmed = text.trim();
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(trimmed) || trimmed.startsWith("//")) return undefined;
  return fromBinary(FileDescriptorProtoSchema, Buffer.from(trimmed, "base64"));
}

/** The library throws plain errors for descriptors that it cannot use. */
function asInvalid<T>(work: () => T): T {
  try {
    return work();
  } catch (thrown) {
    throw thrown instanceof SchemaProblem ? thrown : invalidProto(messageOf(thrown));
  }
}
