import type { Entry } from "./session.fixture.ts";
import { isList, isStruct, type Plain } from "./normalise.fixture.ts";
import type { Step } from "./recording.fixture.ts";

/** One place where the answers differ. */
export interface Difference {
  readonly scenario: string;
  /** Of the request. From its second use in a scenario on it ends with its number: `Metadata v12 #2`. */
  readonly label: string;
  /** Field path from the response, such as `topics[0].errorCode`; empty for the whole answer. */
  readonly path: string;
  readonly kafka: Plain | undefined;
  readonly moldau: Plain | undefined;
  readonly request: () => Plain;
}

/** Everything in which two runs of a scenario differ. */
export function compareRuns(
  scenario: string,
  kafka: readonly Step[],
  moldau: readonly Entry[],
): Difference[] {
  const found: Difference[] = [];
  const uses = new Map<string, number>();
  const count = Math.max(kafka.length, moldau.length);
  for (let i = 0; i < count; i++) {
    const theirs = kafka[i];
    const ours = moldau[i];
    if (theirs === undefined || ours === undefined || theirs.label !== ours.label) {
      const label = `step ${i + 1}`;
      const paths = { kafka: theirs?.label ?? "ended", moldau: ours?.label ?? "ended" };
      found.push({ scenario, label, path: "the course", ...paths, request: () => null });
      break;
    }
    const use = (uses.get(ours.label) ?? 0) + 1;
    uses.set(ours.label, use);
    const label = use === 1 ? ours.label : `${ours.label} #${use}`;
    walk(theirs.outcome, ours.outcome, "", (path, left, right) => {
      found.push({ scenario, label, path, kafka: left, moldau: right, request: ours.request });
    });
  }
  return found;
}

type Report = (path: string, kafka: Plain | undefined, moldau: Plain | undefined) => void;

function walk(
  kafka: Plain | undefined,
  moldau: Plain | undefined,
  path: string,
  report: Report,
): void {
  if (kafka === moldau) return;
  if (isList(kafka) && isList(moldau)) {
    if (kafka.length !== moldau.length) {
      // The lists as such, so that one missing item does not show as a row of differences.
      const [missing, added] = [itemsOnlyIn(kafka, moldau), itemsOnlyIn(moldau, kafka)];
      report(`${path}[${kafka.length}/${moldau.length}]`, missing, added);
      return;
    }
    for (let i = 0; i < kafka.length; i++) walk(kafka[i], moldau[i], `${path}[${i}]`, report);
    return;
  }
  if (isStruct(kafka) && isStruct(moldau)) {
    const names = new Set([...Object.keys(kafka), ...Object.keys(moldau)]);
    for (const name of names) {
      walk(kafka[name], moldau[name], path === "" ? name : `${path}.${name}`, report);
    }
    return;
  }
  report(path, kafka, moldau);
}

function itemsOnlyIn(list: readonly Plain[], other: readonly Plain[]): Plain[] {
  const texts = new Set(other.map((item) => JSON.stringify(item)));
  return list.filter((item) => !texts.has(JSON.stringify(item)));
}
