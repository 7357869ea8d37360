/** Reads the exports of the package with TypeScript's type checker, for the API reference. */
import * as fs from "node:fs";
import { join, posix } from "node:path";
import { isExpressionWithTypeArguments, type Node } from "typescript/ast";
import { API, SymbolFlags, type Checker, type Symbol, type Type } from "typescript/sync";
import { pathInClone, root, sourcePath } from "../lib.ts";
import { baseClause, describeDeclarations, docComment, type Description } from "./declarations.ts";

export interface ExportedName extends Description {
  readonly name: string;
  /** The file of the declaration, relative to the clone. */
  readonly file: string;
  /**
   * The doc comment of each method, option, field and string literal that the type or value has, by its name. Inherited
   * ones count, and so do options whose type follows from their declaration.
   */
  readonly parts: ReadonlyMap<string, string>;
}

/** The schemas of requests and records. Their fields are Kafka's, and the golden tests guard them. */
const SCHEMA_FILE = /^src\/common\/protocol\/(?:messages|records)\//;

export function isSchema({ file }: Pick<ExportedName, "file">): boolean {
  return SCHEMA_FILE.test(file);
}

interface PackageFile {
  readonly name: string;
  readonly exports: Readonly<
    Record<string, string | { readonly import: { readonly default: string } }>
  >;
}

/** The source file of each entry point, by the name that programs import. */
export function entryPoints(): ReadonlyMap<string, string> {
  const { name, exports } = JSON.parse(
    fs.readFileSync(join(root, "package.json"), "utf8"),
  ) as PackageFile;
  const found = new Map<string, string>();
  for (const [path, target] of Object.entries(exports)) {
    if (typeof target === "string") continue;
    found.set(
      posix.join(name, path),
      pathInClone(sourcePath(target.import.default.replace("./dist/", "").replace(/js$/, "ts"))),
    );
  }
  return found;
}

/** This entry point has the API of kafkajs, which is documented there. A test compares the types of both. */
export const KAFKAJS_ENTRY = "moldau/kafkajs";

type Exports = ReadonlyMap<string, readonly ExportedName[]>;
let exportsOfPackage: Exports | undefined;

/** The exports of each entry point, by the name that programs import. */
export function packageExports(): Exports {
  return (exportsOfPackage ??= readExports("tsconfig.build.json", entryPoints()));
}

/** The sorted exports of each of these modules of a project, under the same keys. Paths are relative to the clone. */
export function readExports(tsconfig: string, modules: ReadonlyMap<string, string>): Exports {
  const api = new API({ cwd: root });
  try {
    const config = join(root, tsconfig);
    const project = api.createSnapshot({ openProjects: [config] }).getConfiguredProject(config);
    if (project === undefined) throw new Error(`cannot open ${config}`);
    const { checker, program } = project;
    const symbols = Array.from(modules, ([key, file]) => {
      const source = program.getSourceFile(join(root, file));
      const module = source && checker.getSymbolAtLocation(source);
      if (module === undefined) throw new Error(`${file} is not a module`);
      return [key, checker.getExportsOfModule(module)] as const;
    });
    const reader = new SymbolReader(
      checker,
      symbols.flatMap(([, exported]) => exported),
    );
    return new Map(
      symbols.map(([key, exported]) => [
        key,
        exported.map((symbol) => reader.read(symbol)).sort((a, b) => (a.name < b.name ? -1 : 1)),
      ]),
    );
  } finally {
    api.close();
  }
}

class SymbolReader {
  readonly #checker: Checker;
  /** The description of each declared symbol that is exported; `undefined` until it is read. */
  readonly #exported: Map<Symbol, Omit<ExportedName, "name"> | undefined>;

  constructor(checker: Checker, exported: readonly Symbol[]) {
    this.#checker = checker;
    this.#exported = new Map(exported.map((symbol) => [this.#declared(symbol), undefined]));
  }

  read(exported: Symbol): ExportedName {
    const symbol = this.#declared(exported);
    const found = this.#exported.get(symbol) ?? this.#describe(symbol);
    this.#exported.set(symbol, found);
    return { ...found, name: exported.name };
  }

  #declared(symbol: Symbol): Symbol {
    return symbol.flags & SymbolFlags.Alias ? this.#checker.getAliasedSymbol(symbol) : symbol;
  }

  #describe(symbol: Symbol): Omit<ExportedName, "name"> {
    const nodes = symbol.declarations.flatMap((handle) => handle.resolve() ?? []);
    if (nodes[0] === undefined) throw new Error(`${symbol.name} is exported, but not declared`);
    const file = pathInClone(nodes[0].getSourceFile().fileName);
    const types = isSchema({ file }) ? [] : this.#typesOf(symbol);
    return {
      ...describeDeclarations(nodes, this.#hiddenBases(nodes[0])),
      file,
      parts: new Map(types.flatMap((type) => this.#partsOf(type))),
    };
  }

  /** The base classes up to the first one that is exported or is not ours, the nearest first. */
  #hiddenBases(node: Node): Node[] {
    const extended = baseClause(node)?.types.find(isExpressionWithTypeArguments)?.expression;
    const named = extended && this.#checker.getSymbolAtLocation(extended);
    const symbol = named && this.#declared(named);
    if (symbol === undefined || this.#exported.has(symbol) || !isOurs(symbol)) return [];
    const base = symbol.valueDeclaration?.resolve();
    return base === undefined ? [] : [base, ...this.#hiddenBases(base)];
  }

  #typesOf(symbol: Symbol): Type[] {
    return [
      symbol.flags & SymbolFlags.Type ? this.#checker.getDeclaredTypeOfSymbol(symbol) : undefined,
      symbol.flags & SymbolFlags.Value ? this.#checker.getTypeOfSymbol(symbol) : undefined,
    ].filter((type) => type !== undefined);
  }

  #partsOf(type: Type): [name: string, doc: string][] {
    if (type.isUnionType()) return type.getTypes().flatMap((member) => this.#partsOf(member));
    if (type.isStringLiteralType()) return [[JSON.stringify(type.value), ""]];
    return this.#checker
      .getPropertiesOfType(type)
      .filter((part) => isOurs(part) && part.name !== "prototype" && !part.name.includes("#"))
      .map(({ name, declarations }) => [
        name.replace(/^__@(\w+)@\d+$/, "[$1]"),
        docComment(declarations[0]?.resolve()),
      ]);
  }
}

function isOurs({ declarations }: Symbol): boolean {
  return !declarations.some(({ path }) => path.includes("/node_modules/"));
}
