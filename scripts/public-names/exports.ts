import { join } from "node:path";
import { API, SymbolFlags, type Checker, type Symbol, type Type } from "typescript/unstable/sync";
import { entryPoints } from "../docs/api-document.ts";
import { root } from "../lib.ts";
import { addNames, type NameList } from "./name-list.ts";

/** The fields of these schemas are Kafka's; the golden tests guard them. */
const SCHEMAS = /\/src\/protocol\/(?:messages|records)\//;

/** Adds the names of each entry point, and the members of each of these: methods, options, fields and constants. */
export function addExports(list: NameList): void {
  const api = new API({ cwd: root });
  try {
    const config = join(root, "tsconfig.build.json");
    const project = api.updateSnapshot({ openProjects: [config] }).getProject(config);
    if (project === undefined) throw new Error(`cannot open ${config}`);
    const { checker, program } = project;
    for (const [entry, file] of entryPoints()) {
      const source = program.getSourceFile(join(root, file));
      const module = source && checker.getSymbolAtLocation(source);
      if (module === undefined) throw new Error(`${file} is not a module`);
      const exported = checker.getExportsOfModule(module);
      addNames(
        list,
        `import ${entry}`,
        exported.map(({ name }) => name),
      );
      for (const symbol of exported) {
        // The type of `version` is its value, which each release changes.
        if (symbol.name === "version") continue;
        const members = membersOf(checker, symbol);
        if (members.length > 0) addNames(list, `members of ${symbol.name}`, members);
      }
    }
  } finally {
    api.close();
  }
}

/** The type checker is asked, so that inherited members count, and options whose type follows from their declaration. */
function membersOf(checker: Checker, exported: Symbol): string[] {
  const symbol = exported.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
  if (symbol.declarations.some(({ path }) => SCHEMAS.test(path))) return [];
  const types = [
    symbol.flags & SymbolFlags.Type ? checker.getDeclaredTypeOfSymbol(symbol) : undefined,
    symbol.flags & SymbolFlags.Value ? checker.getTypeOfSymbol(symbol) : undefined,
  ];
  return types.flatMap((type) => (type === undefined ? [] : namesIn(checker, type)));
}

function namesIn(checker: Checker, type: Type): string[] {
  if (type.isUnionType()) return type.getTypes().flatMap((one) => namesIn(checker, one));
  if (type.isStringLiteralType()) return [JSON.stringify(type.value)];
  return checker
    .getPropertiesOfType(type)
    .filter(({ declarations }) => !declarations.some(({ path }) => path.includes("/node_modules/")))
    .map(({ name }) => name.replace(/^__@(\w+)@\d+$/, "[$1]"))
    .filter((name) => name !== "prototype" && !name.includes("#"));
}
