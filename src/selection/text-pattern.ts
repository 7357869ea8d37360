/** Text that was copied from formatted JSON, or from the record itself. */
const JSON_PART = /"\s?[:,\]}]|[[{,:]\s?"/;
const JSON_ESCAPE = /\\(?:u[\da-fA-F]{4}|["\\/bfnrt])/g;

/** A text to find, ignoring case, the escapes of JSON, and the spaces between its parts. */
export class TextPattern {
  readonly #text: string;
  readonly #anySpacing: RegExp | undefined;

  /** The longest word of ASCII letters, which a text with the pattern has too; `undefined` without one. */
  readonly word: string | undefined;

  constructor(text: string) {
    this.#text = text.toLowerCase();
    this.#anySpacing = JSON_PART.test(text) ? withAnySpacing(this.#text) : undefined;
    // In "\\n", letters are an escape.
    const words = this.#text.includes("\\") ? [] : (this.#text.match(/[a-z]{2,}/g) ?? []);
    this.word = words.reduce<string | undefined>(
      (longest = "", word) => (word.length > longest.length ? word : longest),
      undefined,
    );
  }

  isIn(text: string): boolean {
    if (this.#isIn(text)) return true;
    // Producers differ in what they escape: Python writes "ü" as "\u00fc", and PHP "/" as "\/".
    return text.includes("\\") && this.#isIn(text.replaceAll(JSON_ESCAPE, characterOf));
  }

  #isIn(text: string): boolean {
    const lower = text.toLowerCase();
    return lower.includes(this.#text) || this.#anySpacing?.test(lower) === true;
  }
}

function characterOf(escape: string): string {
  return String(JSON.parse(`"${escape}"`));
}

/** Finds a part of JSON with any spaces between its tokens. Each run of spaces follows a literal character, so it is read only twice. */
function withAnySpacing(text: string): RegExp {
  const tokens = text.split(/([[\]{}:,"])/).map((token) => token.trim());
  const sources = tokens
    .filter(Boolean)
    .map((token) =>
      token.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`).replaceAll(/\s+/g, String.raw`\s+`),
    );
  return new RegExp(sources.join(String.raw`\s*`));
}
