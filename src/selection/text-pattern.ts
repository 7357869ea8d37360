/** Text that was copied from formatted JSON, or from the record itself. */
const JSON_PART = /"\s?[:,\]}]|[[{,:]\s?"/;

/** A text to find, ignoring case and the spaces between the parts of JSON. */
export class TextPattern {
  readonly #text: string;
  /** The text as it stands in a string of JSON, if that differs. */
  readonly #escaped: string | undefined;
  readonly #anySpacing: RegExp | undefined;

  /** The longest word of ASCII letters, which a text with the pattern has too; `undefined` without one. */
  readonly word: string | undefined;

  constructor(text: string) {
    this.#text = text.toLowerCase();
    const escaped = JSON.stringify(this.#text).slice(1, -1);
    this.#escaped = escaped === this.#text ? undefined : escaped;
    this.#anySpacing = JSON_PART.test(text) ? withAnySpacing(this.#text) : undefined;
    // In "\\n", letters are an escape.
    const words = this.#text.includes("\\") ? [] : (this.#text.match(/[a-z]{2,}/g) ?? []);
    this.word = words.reduce<string | undefined>(
      (longest = "", word) => (word.length > longest.length ? word : longest),
      undefined,
    );
  }

  isIn(text: string): boolean {
    const lower = text.toLowerCase();
    return lower.includes(this.#text) || this.#anySpacing?.test(lower) === true;
  }

  /** The same for JSON whose strings are shown without escapes. */
  isInJson(json: string): boolean {
    if (this.isIn(json)) return true;
    return this.#escaped !== undefined && json.toLowerCase().includes(this.#escaped);
  }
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
