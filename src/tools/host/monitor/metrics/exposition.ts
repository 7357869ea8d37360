import type { MetricFamily } from "../../../console/metrics/metric-family.ts";

/** Text is encoded in pieces of about this size, so that no step handles a whole scrape. */
export const PIECE_CHARS = 64 * 1024;

class Section {
  readonly #pieces: Uint8Array[] = [];
  #text = "";

  write(line: string): void {
    this.#text += line;
    if (this.#text.length >= PIECE_CHARS) this.flush();
  }

  flush(): readonly Uint8Array[] {
    if (this.#text !== "") this.#pieces.push(Buffer.from(this.#text));
    this.#text = "";
    return this.#pieces;
  }
}

/** The text of one scrape. Values come in any order; Prometheus' format wants those of one metric together. */
export class Exposition {
  readonly #sections = new Map<MetricFamily, Section>();
  readonly #formatted = new Section();

  /** An unknown value has no line. */
  add(
    family: MetricFamily,
    value: number | boolean | undefined,
    labels: readonly (string | number)[] = [],
  ): void {
    if (value === undefined || !Number.isFinite(Number(value))) return;
    let section = this.#sections.get(family);
    if (section === undefined) {
      this.#sections.set(family, (section = new Section()));
      section.write(family.head);
    }
    section.write(family.line(labels, Number(value)));
  }

  /** Adds a line of metrics that are formatted and in order already. */
  addLine(line: string): void {
    this.#formatted.write(line);
  }

  pieces(): Uint8Array[] {
    return [...this.#sections.values(), this.#formatted].flatMap((section) => section.flush());
  }
}
