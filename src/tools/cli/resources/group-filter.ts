import type { ListGroupsOptions } from "../../../libraries/client/calls/groups.ts";
import { usageProblem } from "../terminal/problem.ts";
import { nearest } from "../../../common/core/nearest-name.ts";
import type { Paint } from "../terminal/terminal.ts";
import { HEALTH_LEVELS } from "../../admin/stream-programs/health-levels.ts";

type States = NonNullable<ListGroupsOptions["states"]>;
type Types = NonNullable<ListGroupsOptions["types"]>;

const states: States = [
  "Stable",
  "Empty",
  "Dead",
  "PreparingRebalance",
  "CompletingRebalance",
  "Assigning",
  "Reconciling",
  "NotReady",
];
const types: Types = ["Classic", "Consumer", "Share", "Streams"];

/** Parses a list such as `stable,preparing-rebalance` to Kafka's names. A flag without a list selects all. */
export function wordsOf<T extends string>(
  text: string | true | undefined,
  known: readonly T[],
  flag: string,
): readonly T[] | undefined {
  if (typeof text !== "string") return undefined;
  return text.split(",").map((part) => {
    const asked = plain(part);
    const found = known.find((word) => plain(word) === asked);
    if (found !== undefined) return found;
    const near = nearest(part, known);
    throw usageProblem(
      `--${flag} does not know "${part}"`,
      near === undefined ? `use ${known.join(", ")}` : `did you mean: ${near}`,
    );
  });
}

function plain(word: string): string {
  return word.trim().toLowerCase().replace(/[-_ ]/g, "");
}

/** The filter of `--state` and `--type`. */
export function groupFilter(
  options: Partial<Record<"state" | "type", string | true | undefined>>,
): ListGroupsOptions {
  return {
    states: wordsOf(options.state, states, "state"),
    types: wordsOf(options.type, types, "type"),
  };
}

/** The colour of a state in tables. */
export function stateColor(state: string): keyof Paint | undefined {
  switch (state) {
    case "Stable":
      return "green";
    case "Empty":
      return "dim";
    case "Dead":
      return "red";
    default:
      return "yellow";
  }
}

const LEVEL_COLORS = { error: "red", warning: "yellow", info: "dim", ok: "green" } as const;

/** The colour of the state of a stream program. */
export function healthColor(state: string | undefined): keyof Paint {
  const [, level = "info"] = Object.entries(HEALTH_LEVELS).find(([name]) => name === state) ?? [];
  return LEVEL_COLORS[level];
}
