import type { Kafka } from "../client/kafka.ts";
import { startStreams, type Running, type StartOptions } from "./runtime/start.ts";
import type { Sources } from "./topology/api.ts";
import { compile } from "./topology/compile.ts";
import type { TopologyDescription } from "./topology/description.ts";
import { Graph } from "./topology/graph.ts";
import { refuseLostTombstones } from "./topology/lost-tombstones.ts";
import { streamsOptions, type StreamsOptions } from "./topology/options.ts";
import type { Plan } from "./topology/plan.ts";
import { SourceSteps } from "./topology/sources.ts";
import { invalidTopology } from "./topology/topology-error.ts";

/** A stream processing program. Declare its steps, and then start it. */
export interface App extends Sources {
  /** The steps as JSON. No step can be added afterwards. */
  describe(): TopologyDescription;
  /** Starts an instance. All instances with the same program name share the partitions. */
  start(kafka: Kafka, options?: StartOptions): Promise<Running>;
}

class Program extends SourceSteps {
  readonly #options: StreamsOptions;
  #plan: Plan | undefined;

  constructor(name: string, options: StreamsOptions) {
    super(new Graph(name));
    streamsOptions.check(options);
    this.#options = { ...options };
  }

  get plan(): Plan {
    this.#plan ??= compile(this.graph, this.#options);
    refuseLostTombstones(this.#plan);
    return this.#plan;
  }

  describe(): TopologyDescription {
    return this.plan.description;
  }

  async start(kafka: Kafka, options?: StartOptions): Promise<Running> {
    return startStreams(this.plan, kafka, options);
  }
}

/** Declares a program. `name` is its consumer group, and the prefix of its internal topics. */
export function streams(name: string, options: StreamsOptions = {}): App {
  // The steps are untyped internally. The codecs of the topics determine the types of the values.
  return new Program(name, options) as unknown as App;
}

export function planOf(app: App): Plan {
  const program: unknown = app;
  if (program instanceof Program) return program.plan;
  throw invalidTopology("this is not a program", "Give the result of streams().");
}
