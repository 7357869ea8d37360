import { readFileSync } from "node:fs";
import { parse } from "yaml";
import { versionsIn } from "../versions-text.fixture.ts";
import type { Difference } from "./compare.fixture.ts";
import type { Plain } from "./normalise.fixture.ts";

/** An entry of `known-differences.yaml`. */
interface Known {
  readonly reason: string;
  readonly differences: readonly {
    /** By path. A side without the field is left out. */
    readonly fields: Readonly<Record<string, Pick<Difference, "kafka" | "moldau">>>;
    /** The labels of the requests by scenario. `Fetch v4-6 rack` stands for three. */
    readonly requests: Readonly<Record<string, readonly string[]>>;
  }[];
}

/** The place and both values of a difference, as one line. Two differences are the same if their lines are. */
export function lineOf(difference: Omit<Difference, "request">): string {
  const { scenario, label, path, kafka, moldau } = difference;
  return `${scenario}: ${label}: ${path}: kafka ${shown(kafka)}, moldau ${shown(moldau)}`;
}

function shown(value: Plain | undefined): string {
  return JSON.stringify(value) ?? "nothing";
}

/** The {@link lineOf} of every known difference. */
export function knownLines(
  yaml = readFileSync(new URL("known-differences.yaml", import.meta.url), "utf8"),
): Set<string> {
  const entries = (parse(yaml) as readonly Known[]).flatMap(({ differences }) => differences);
  const lines = new Set<string>();
  for (const { fields, requests } of entries) {
    for (const [scenario, labels] of Object.entries(requests)) {
      for (const label of labels.flatMap(labelsIn)) {
        for (const [path, { kafka, moldau }] of Object.entries(fields)) {
          lines.add(lineOf({ scenario, label, path, kafka, moldau }));
        }
      }
    }
  }
  return lines;
}

function labelsIn(text: string): string[] {
  const [, api, versions, note] = /^(\w+) (v[\d,-]+)( .*|)$/.exec(text) ?? [];
  if (versions === undefined) return [text];
  return versionsIn(versions).map((version) => `${api} v${version}${note}`);
}
