import { SchemaProblem } from "../schema-problem.ts";

export type TokenKind = "word" | "text" | "number" | "sign" | "end";

export interface Token {
  readonly kind: TokenKind;
  /** For text: its content without quotes and escapes. */
  readonly text: string;
  readonly at: number;
}

const TOKEN =
  /(?:\s+|\/\/[^\r\n]*|\/\*[\s\S]*?\*\/)*(?:(\.?[A-Za-z_][\w]*(?:\.[A-Za-z_]\w*)*)|("(?:[^"\\\n]|\\[\s\S])*"|'(?:[^'\\\n]|\\[\s\S])*')|(\.?\d(?:[eE][+-]|[\w.])*)|([{}()[\]<>;,=:/+-])|$)/y;

/** Reads the tokens of a .proto file one by one. */
export class ProtoTokens {
  readonly #source: string;
  #next: Token;
  #end = 0;

  constructor(source: string) {
    this.#source = source;
    this.#next = this.#read();
  }

  get next(): Token {
    return this.#next;
  }

  take(): Token {
    const token = this.#next;
    if (token.kind !== "end") this.#next = this.#read();
    return token;
  }

  /** Takes the next token if it is this word or sign. */
  accept(text: string): boolean {
    if (this.#next.text !== text || this.#next.kind === "text") return false;
    this.take();
    return true;
  }

  expect(text: string): void {
    if (!this.accept(text)) this.fail(`expected "${text}"`);
  }

  word(what: string): string {
    if (this.#next.kind !== "word") this.fail(`expected ${what}`);
    return this.take().text;
  }

  /** Adjacent texts are one. */
  text(what: string): string {
    if (this.#next.kind !== "text") this.fail(`expected ${what} in quotes`);
    let text = "";
    while (this.#next.kind === "text") text += this.take().text;
    return text;
  }

  whole(what: string): number {
    const sign = this.accept("-") ? -1 : 1;
    const { kind, text } = this.#next;
    const value = /^0[0-7]+$/.test(text) ? Number.parseInt(text, 8) : Number(text);
    if (kind !== "number" || !Number.isInteger(value)) this.fail(`expected ${what}`);
    this.take();
    return sign * value;
  }

  /** Skips a block in braces, or everything up to the next semicolon. */
  skipStatement(): void {
    let depth = 0;
    for (;;) {
      const { kind, text } = this.take();
      if (kind === "end") this.fail("the file ends in the middle of a statement");
      if (kind !== "sign") continue;
      if (text === "{") depth++;
      else if (text === "}" && --depth === 0) {
        this.accept(";");
        return;
      } else if (text === ";" && depth === 0) return;
    }
  }

  fail(message: string, token: Token = this.#next): never {
    const line = this.#source.slice(0, token.at).split("\n").length;
    const found = token.kind === "end" ? "the end" : `"${token.text.slice(0, 40)}"`;
    throw new SchemaProblem(
      "INVALID_SCHEMA",
      `not a valid Protobuf schema: line ${line}: ${message} at ${found}`,
    );
  }

  #read(): Token {
    TOKEN.lastIndex = this.#end;
    const match = TOKEN.exec(this.#source);
    if (match === null) {
      const at = this.#end;
      return this.fail("unexpected character", {
        kind: "sign",
        text: this.#source.slice(at).trimStart().slice(0, 1),
        at,
      });
    }
    const [, word, text, number, sign] = match;
    this.#end = TOKEN.lastIndex;
    const at = this.#end - (word ?? text ?? number ?? sign ?? "").length;
    if (word !== undefined) return { kind: "word", text: word, at };
    if (text !== undefined) return { kind: "text", text: unquoted(text), at };
    if (number !== undefined) return { kind: "number", text: number, at };
    return sign === undefined ? { kind: "end", text: "", at } : { kind: "sign", text: sign, at };
  }
}

const ESCAPES: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", "0": "\0" };

function unquoted(text: string): string {
  return text
    .slice(1, -1)
    .replace(/\\([\s\S])/g, (_all, letter: string) => ESCAPES[letter] ?? letter);
}
