/** Shows declarations as the API reference does: with their doc comments, and without bodies and private members. */
import * as ts from "typescript/ast";

export interface Description {
  readonly kind: "class" | "function" | "constant" | "interface" | "type";
  /** The text of the doc comment; empty without one. */
  readonly doc: string;
  /** For a class its head; for a function the text before the body, one line per overload. */
  readonly signature: string;
  /** The public members of a class, in order. */
  readonly members: readonly Member[];
}

export interface Member {
  readonly name: string;
  readonly doc: string;
  readonly signature: string;
  /** Whether it overrides a member of the base class, whose comment describes it. */
  readonly isOverride: boolean;
}

/** Longer constants are shown without their value. */
const CONSTANT_LINES_MAX = 24;

/**
 * Describes one name, which has several declarations if it is overloaded, or is both a constant and a type. Users see
 * the members of `hiddenBases` only in this class, so they are listed with it.
 */
export function describeDeclarations(
  nodes: readonly ts.Node[],
  hiddenBases: readonly ts.Node[],
): Description {
  const first = nodes[0]!;
  const doc = firstDocComment(nodes.map(statementOf));
  if (ts.isClassDeclaration(first)) {
    const head = textUpTo(first, first.members.pos - 1);
    const visibleBase = baseClause(hiddenBases.at(-1) ?? first)?.getFullText() ?? "";
    const signature = head.replace(baseClause(first)?.getFullText() ?? "", visibleBase);
    return { kind: "class", doc, signature, members: withInherited([first, ...hiddenBases]) };
  }
  if (ts.isFunctionDeclaration(first)) {
    return { kind: "function", doc, signature: signatures(nodes), members: [] };
  }
  const typeKind = ts.isInterfaceDeclaration(first) ? "interface" : "type";
  const kind = ts.isVariableDeclaration(first) ? "constant" : typeKind;
  return { kind, doc, signature: nodes.map(declarationText).join("\n"), members: [] };
}

/** The `extends` clause of a class. */
export function baseClause(node: ts.Node): ts.HeritageClause | undefined {
  if (!ts.isClassDeclaration(node)) return undefined;
  return node.heritageClauses?.find(({ token }) => token === ts.SyntaxKind.ExtendsKeyword);
}

/** The text of the doc comment right before a node; empty without one. */
export function docComment(node: ts.Node | undefined): string {
  const comment = node?.jsDoc?.at(-1);
  if (node === undefined || comment === undefined) return "";
  const { text } = node.getSourceFile();
  // A comment that an empty line follows describes the file.
  if (/\n\s*\n/.test(text.slice(comment.end, node.getStart()))) return "";
  return text
    .slice(text.indexOf("/**", comment.pos) + 3, comment.end - 2)
    .split("\n")
    .map((line) => line.replace(/^\s*\* ?/, "").trimEnd())
    .join("\n")
    .trim();
}

function firstDocComment(nodes: readonly ts.Node[]): string {
  return nodes.map(docComment).find((doc) => doc !== "") ?? "";
}

function statementOf(node: ts.Node): ts.Node {
  return ts.isVariableDeclaration(node) ? node.parent.parent : node;
}

/** The text of a node up to an offset, without `export`, `async` and the indentation of its first line. */
function textUpTo(node: ts.Node, end: number): string {
  const { text } = node.getSourceFile();
  const start = node.getStart();
  const indent = " ".repeat(start - text.lastIndexOf("\n", start - 1) - 1);
  const shown = text.slice(start, end).replace(/^(?:export )?(?:async )?/, "");
  return withoutNamespaces(shown, text).replaceAll(`\n${indent}`, "\n").trim();
}

/** Users import `NewTopic`, even if the source file knows that type as `Topics.NewTopic`. */
function withoutNamespaces(shown: string, source: string): string {
  return shown.replace(/\b(\w+)\.(?=[A-Z])/g, (qualifier, name: string) =>
    source.includes(`import * as ${name} from ".`) ? "" : qualifier,
  );
}

function declarationText(node: ts.Node): string {
  const statement = statementOf(node);
  const text = textUpTo(statement, statement.end);
  const isLong = ts.isVariableDeclaration(node) && text.split("\n").length > CONSTANT_LINES_MAX;
  return isLong ? `${textUpTo(statement, (node.type ?? node.name).end)};` : text;
}

/** The signatures of a function or a member. The implementation of overloads is left out. */
function signatures(nodes: readonly ts.Node[]): string {
  const overloads = nodes.filter((node) => bodyOf(node) === undefined);
  return (overloads.length > 0 ? overloads : nodes)
    .map((node) => {
      const end = ts.isPropertyDeclaration(node) ? node.type?.end : bodyOf(node)?.pos;
      return `${textUpTo(node, end ?? node.end).replace(/;$/, "")};`;
    })
    .join("\n");
}

function bodyOf(node: ts.Node): ts.Node | undefined {
  return node.forEachChild((child) => (ts.isBlock(child) ? child : undefined));
}

/** The public members of a class and of its bases, which follow it in `classes`. Inherited members come first. */
function withInherited(classes: readonly ts.Node[]): Member[] {
  const members = classes.filter(ts.isClassDeclaration).toReversed().flatMap(publicMembers);
  return [...new Map(members.map((member) => [member.name, member])).values()];
}

function publicMembers({ members }: ts.ClassDeclaration): Member[] {
  return [...Map.groupBy(members, memberName)].flatMap(([name, nodes]) => {
    const signature = signatures(nodes);
    if (name === undefined || name.startsWith("#") || signature.startsWith("private ")) return [];
    const isOverride = /^(?:protected |static )*override /.test(signature);
    return [{ name, doc: firstDocComment(nodes), signature, isOverride }];
  });
}

function memberName(member: ts.Node): string | undefined {
  if (ts.isConstructorDeclaration(member)) return "constructor";
  const isNamed =
    ts.isMethodDeclaration(member) ||
    ts.isPropertyDeclaration(member) ||
    ts.isAccessorDeclaration(member);
  return isNamed ? member.name.getText().replace(/^\[(.*)\]$/, "$1") : undefined;
}
