import assert from "node:assert/strict";

/** The metrics of one or more nodes. Reading them fails if a node has a series or a `TYPE` line twice. */
export class Scrape {
  readonly #samples: { name: string; labels: string; value: number }[] = [];

  constructor(texts: readonly string[]) {
    for (const text of texts) {
      const seen = new Set<string>();
      for (const line of text.trimEnd().split("\n")) {
        const key = line.slice(0, line.lastIndexOf(" "));
        assert.ok(!seen.has(key), `twice: ${key}`);
        seen.add(key);
        if (line.startsWith("#")) continue;
        const [, name = "", labels = "", value] =
          /^(\w+)(\{.*\})? ([-+.\de]+)$/.exec(line) ?? assert.fail(line);
        this.#samples.push({ name, labels, value: Number(value) });
      }
    }
  }

  /** The values of the series whose labels contain this text. */
  values(name: string, labels = ""): number[] {
    const found = this.#samples.filter((one) => one.name === name && one.labels.includes(labels));
    return found.map(({ value }) => value);
  }

  /** `undefined` if there is no such series. */
  sum(name: string, labels = ""): number | undefined {
    const values = this.values(name, labels);
    return values.length === 0 ? undefined : values.reduce((sum, value) => sum + value);
  }
}
