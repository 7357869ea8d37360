/** Makes the tables of options for the API reference from their declarations. */
import * as fs from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { ESTree } from "vite";
import type { AnyKind } from "../../src/client/options/kind.ts";
import { defaultText } from "../../src/client/options/kinds.ts";
import { Options } from "../../src/client/options/options.ts";
import { docBefore, readModule, type Module } from "./exported-names.ts";
import { root } from "../lib.ts";

/** An interface whose members come from a declaration of options. */
const DECLARED = /extends TypeOf<typeof (\w+)>/;

const modules = new Map<string, Module>();

/**
 * The table of an interface whose options are declared as a value; `undefined` for any other signature. Kinds and
 * defaults come from the value, descriptions from the comments of its fields.
 */
export async function optionsTable(file: string, signature: string): Promise<string | undefined> {
  const name = DECLARED.exec(signature)?.[1];
  if (name === undefined) return undefined;
  const declaration = await valueOf(file, name);
  const docs = new Map<string, string>();
  collectComments(moduleOf(file), name, docs);
  const rows = Object.entries(declaration.fields).map(([option, kind]) => {
    const doc = docs.get(option) ?? "";
    checkDefault(`${name}.${option} in ${file}`, kind, doc);
    return rowOf(option, kind, doc);
  });
  return ["| option | takes | default | |", "|---|---|---|---|", ...rows, ""].join("\n");
}

async function valueOf(file: string, name: string): Promise<Options<Record<string, AnyKind>>> {
  const exported: unknown = await import(pathToFileURL(join(root, file)).href);
  const isModule = typeof exported === "object" && exported !== null;
  const value: unknown = isModule ? Object.entries(exported).find(([key]) => key === name)?.[1] : 0;
  if (value instanceof Options) return value;
  throw new Error(`${file} must export ${name}, from which its table is made`);
}

function rowOf(option: string, kind: AnyKind, doc: string): string {
  const fallback =
    kind.presence === "default"
      ? defaultText(kind)
      : kind.presence === "required"
        ? "must be given"
        : "";
  const sentence = doc.replace(`Default ${fallback}.`, "").replaceAll(/\s+/g, " ").trim();
  const cells = [`\`${option}\``, kind.words, fallback, sentence];
  return `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
}

/** Editors show only the comment, so it names the default too; both must agree. */
function checkDefault(where: string, kind: AnyKind, doc: string): void {
  const said = /Default (?!:)(.+?)\.(?:\s|$)/s.exec(doc)?.[1];
  const meant = kind.presence === "default" ? defaultText(kind) : undefined;
  if (said === meant) return;
  const wanted = meant === undefined ? "no default" : `"Default ${meant}."`;
  throw new Error(`the comment of ${where} must say ${wanted}, as its declaration does`);
}

function moduleOf(file: string): Module {
  let module = modules.get(file);
  if (module === undefined) {
    module = readModule(file, fs.readFileSync(join(root, file), "utf8"));
    modules.set(file, module);
  }
  return module;
}

/** Collects the comments of the fields of a declaration, also of the declarations that it includes. */
function collectComments(module: Module, name: string, docs: Map<string, string>): void {
  const imported = module.imports.get(name);
  if (imported?.from !== undefined) {
    collectComments(moduleOf(imported.from), imported.name, docs);
    return;
  }
  for (const { node } of module.declarations.get(name) ?? []) {
    if (node.type !== "VariableDeclaration") continue;
    for (const { id, init } of node.declarations) {
      if (id.type === "Identifier" && id.name === name && init !== null)
        collectFrom(module, init, docs);
    }
  }
}

function collectFrom(module: Module, node: ESTree.Node, docs: Map<string, string>): void {
  switch (node.type) {
    case "CallExpression":
      for (const argument of node.arguments) collectFrom(module, argument, docs);
      return;
    case "MemberExpression":
      if (node.object.type === "Identifier") collectComments(module, node.object.name, docs);
      return;
    case "Identifier":
      collectComments(module, node.name, docs);
      return;
    case "SpreadElement":
      collectFrom(module, node.argument, docs);
      return;
    case "ObjectExpression":
      for (const property of node.properties) {
        if (property.type === "SpreadElement") collectFrom(module, property, docs);
        else if (property.key.type === "Identifier") {
          docs.set(property.key.name, docBefore(module, property.start));
        }
      }
      return;
    default:
  }
}
