import { checkTopicName, type AnyTopic } from "../../client/topics/topic.ts";
import type { GatedSource } from "../operators/gate.ts";
import type { Edge, Operator, Place } from "../operators/operator.ts";
import type { Route } from "../operators/repartition.ts";
import type { AnyCodec, RowCodec } from "../operators/row-codec.ts";
import { Receiver } from "../operators/source.ts";
import type { StoreSpec } from "../state/state.ts";
import type { StepKind, StepSettings } from "./description.ts";
import type { SourceTime } from "./event-time.ts";
import type { StepOrder } from "./step-order.ts";
import { traitsOf, type StepTraits, type StepVariant } from "./step-traits.ts";
import { invalidTopology } from "./topology-error.ts";

const UNPLANNED: StepOrder = {
  sorter: undefined,
  feedsSorter: false,
  feedsStrictSorter: false,
  needsWrittenTime: false,
  followsRepartition: false,
  exactUpdates: true,
  followsMerge: false,
  lateAfterMs: Infinity,
  isUnordered: false,
  getsChanges: false,
  hasDelayedTable: false,
  goesByTime: false,
};

export interface StepStore {
  /** The suffix that follows the id of the step in the name of the store. */
  readonly suffix?: string;
  readonly slotBytes: StoreSpec["slotBytes"];
}

export interface NewStep {
  readonly kind: StepKind;
  /** The name that the program gave. The step's id is this name followed by `suffix`. */
  readonly name?: string;
  readonly suffix?: string;
  /** The step's inputs in the same stage. */
  readonly inputs: readonly Step[];
  /** The step's input in another stage: the sender of a repartition topic, or a global table. */
  readonly remote?: Step;
  /** The left and right side of a join, as the program declared them. */
  readonly sides?: { readonly left: Step; readonly right: Step };
  /** The codec of the keys of its records. */
  readonly key: AnyCodec;
  readonly topic?: string;
  readonly declared?: AnyTopic;
  readonly partitions?: number | undefined;
  readonly stores?: readonly StepStore[];
  /** The settings that determine the meaning of the step's stored or sent bytes, besides the key codec. */
  readonly format?: StepSettings;
  /** Settings that may change between runs. */
  readonly settings?: StepSettings;
  readonly variant?: StepVariant;
  /** How the values of each input are stored while they wait in a sorter. */
  readonly inputCodecs?: readonly RowCodec[];
  /** Present if the step is the `Gate` of a moved source. */
  readonly gate?: GatedSource;
  /** Whether the records have their former keys after this repartition, or in this sink. */
  readonly keepsKey?: boolean;
  /** The options of a lookup. */
  readonly inOrder?: boolean | undefined;
  readonly orFirstRow?: boolean | undefined;
  /** The id of the global table that a lookup with `orFirstRow` reads. */
  readonly firstRows?: string | undefined;
  /** The `time` option of a source. */
  readonly time?: SourceTime | undefined;
  readonly create: (place: Place) => Operator;
}

export interface Step extends NewStep {
  readonly id: string;
  readonly traits: StepTraits;
  readonly skips?: Edge["skips"];
  /** The generation in which the step runs, if the program has several. */
  readonly generation?: number | undefined;
  feedsTime: boolean;
  /** The step's role in ordering. It is set when the program is compiled. */
  order: StepOrder;
}

interface NewRepartition {
  readonly sender: Omit<NewStep, "create"> & { readonly name: string };
  readonly create: (place: Place, route: Route) => Operator;
  readonly key: AnyCodec;
  readonly value: RowCodec;
}

/** The steps of a program while it is declared. */
export class Graph {
  readonly name: string;
  readonly steps: Step[] = [];
  readonly #names = new Set<string>();
  /** The numbers below this belong to the steps of another graph, which are copied. */
  readonly #reserved: number;
  #isSealed = false;

  constructor(name: string, reserved = 0) {
    checkName(name, "program");
    this.name = name;
    this.#reserved = reserved;
  }

  /** `number` is part of the id of a step without a name. */
  add(given: NewStep, number = this.#reserved + this.steps.length): Step {
    if (this.#isSealed) {
      throw invalidTopology(
        `the program "${this.name}" has been started`,
        "Declare all steps before start() or testStreams().",
      );
    }
    if (!allInputsOf(given).every((input) => this.steps.includes(input))) {
      throw invalidTopology(
        "a stream or table belongs to another program",
        "Connect two programs with a topic.",
      );
    }
    const id = "name" in given ? this.#claim(given) : `${given.kind}:${number}`;
    const traits = traitsOf(given.kind, given.variant);
    const step = { ...given, id, traits, feedsTime: false, order: UNPLANNED };
    if (traits.usesTime)
      for (const input of reachable(recordInputsOf(step), recordInputsOf)) input.feedsTime = true;
    this.steps.push(step);
    return step;
  }

  /** Adds the two ends of a repartition topic, and returns the one that reads it. */
  repartition({ sender, create, key, value }: NewRepartition): Step {
    checkName(sender.name, "step");
    const topic = this.repartitionTopic(sender.name + (sender.suffix ?? ""));
    checkTopicName(topic);
    const remote = this.add({
      ...sender,
      topic,
      create: (place) => create(place, { topic: place.topic ?? topic, key, codec: value }),
    });
    const format = { value: value.name };
    return this.add({
      kind: "receive",
      inputs: [],
      remote,
      key,
      topic,
      format,
      create: (place) => new Receiver(place, value),
    });
  }

  repartitionTopic(sender: string): string {
    return `${this.name}-${sender}-repartition`;
  }

  changelogOf(store: string): string {
    return `${this.name}-${store}-changelog`;
  }

  seal(): void {
    this.#isSealed = true;
  }

  #claim({ name, suffix = "", stores = [] }: NewStep): string {
    checkName(name, "step");
    const id = name + suffix;
    for (const needed of new Set([id, ...stores.map((store) => id + (store.suffix ?? ""))])) {
      checkTopicName(this.changelogOf(needed));
      // Brokers refuse topics that differ only in "." and "_", and some file systems ignore case.
      const folded = needed.toLowerCase().replaceAll(".", "_");
      if (this.#names.has(folded)) {
        throw invalidTopology(
          `two steps need the name "${needed}"`,
          'Give each step its own name, which differs in more than case, "." and "_". A table has the name of its topic, so declare it once.',
        );
      }
      this.#names.add(folded);
    }
    return id;
  }
}

export function allInputsOf({ inputs, remote }: NewStep): readonly Step[] {
  return remote === undefined ? inputs : [...inputs, remote];
}

/** The steps and all steps upstream of them in their stage. */
export function upstreamOf(steps: readonly Step[]): Step[] {
  return [...reachable(steps, ({ inputs }) => inputs)];
}

/** The inputs whose records pass through a step, also across a repartition. */
export function recordInputsOf(step: Step): readonly Step[] {
  return step.traits.passes === "first" ? step.inputs.slice(0, 1) : allInputsOf(step);
}

export function reachable(
  first: readonly Step[],
  next: (step: Step) => readonly Step[],
): Set<Step> {
  const found = new Set(first);
  for (const step of found) for (const input of next(step)) found.add(input);
  return found;
}

function checkName(name: unknown, what: string): asserts name is string {
  if (typeof name === "string" && /^[\w.-]+$/.test(name)) return;
  throw invalidTopology(
    typeof name === "string"
      ? `"${name}" cannot be the name of a ${what}`
      : `a ${what} lacks its name`,
    'Give a name of letters, digits, ".", "_" and "-". It becomes a part of the names of topics.',
  );
}
