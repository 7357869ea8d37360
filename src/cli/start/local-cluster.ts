import type { Clock, Timer } from "../../platform/clock.ts";
import type { Logger } from "../../telemetry/logger.ts";
import type {
  FigureAnswers,
  FigureQuestions,
  FigureTopic,
} from "../../host/console/insight/figures-messages.ts";
import type { NodeFacts } from "./banner.ts";
import { NodeProcess, type NodeProcessOptions } from "./node-process.ts";

/** Pauses before a node that keeps ending starts again. The first start comes at once. */
const PAUSE_FIRST_MS = 500;
const PAUSE_MAX_MS = 10_000;

export interface NodePlan extends Pick<NodeProcessOptions, "id" | "args" | "env"> {
  readonly isController: boolean;
}

export interface LocalClusterOptions {
  readonly nodes: readonly NodePlan[];
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onLine: (id: number, line: string, stream: "stdout" | "stderr") => void;
  /** A node that had ended by itself is ready again. */
  readonly onBack: (facts: NodeFacts) => void;
}

/** The nodes of a cluster on this machine, each a process. One that ends by itself is started again. */
export class LocalCluster {
  readonly #options: LocalClusterOptions;
  readonly #processes = new Map<number, NodeProcess>();
  readonly #pauses = new Map<number, Timer>();
  #isReady = false;
  #isStopping = false;

  constructor(options: LocalClusterOptions) {
    this.#options = options;
  }

  /**
   * Resolves when all nodes answer clients.
   * @throws Problem of the first node that cannot start; the others are stopped then
   */
  async start(): Promise<readonly NodeFacts[]> {
    const starting = this.#options.nodes.map((node) => this.#run(node, 0).ready);
    try {
      const facts = await Promise.all(starting);
      this.#isReady = true;
      return facts;
    } catch (thrown) {
      // They may wait for the node that failed.
      if (!this.#isStopping) this.kill();
      await Promise.all([...this.#processes.values()].map(({ ended }) => ended));
      throw thrown;
    }
  }

  /** Asks a node for figures. `undefined` if it does not run or ends before it answers. */
  ask<T extends FigureTopic>(
    id: number,
    about: T,
    question: FigureQuestions[T],
  ): Promise<FigureAnswers[T] | undefined> {
    return this.#processes.get(id)?.ask(about, question) ?? Promise.resolve(undefined);
  }

  /** Stops all nodes in order: brokers first, because they leave through the controllers. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    for (const timer of this.#pauses.values()) timer.cancel();
    for (const areControllers of [false, true]) {
      const processes = this.#options.nodes
        .filter(({ isController }) => isController === areControllers)
        .flatMap(({ id }) => this.#processes.get(id) ?? []);
      await Promise.all(processes.map((process) => process.stop()));
    }
  }

  /** `kill -9` for all. */
  kill(): void {
    this.#isStopping = true;
    for (const process of this.#processes.values()) process.kill();
  }

  /** @param failures how often in a row the node has ended before it was ready */
  #run(node: NodePlan, failures: number): NodeProcess {
    const { logger, onLine, onBack } = this.#options;
    const { id } = node;
    let wasReady = false;
    const started = new NodeProcess({
      ...node,
      onLine: (line, stream) => onLine(id, line, stream),
      onEnd: (how) => {
        if (this.#isStopping || !this.#isReady) return;
        logger.error(`node ${id} ${how}; it starts again`);
        this.#restart(node, wasReady ? 0 : failures + 1);
      },
    });
    this.#processes.set(id, started);
    started.ready.then(
      (facts) => {
        wasReady = true;
        if (!this.#isReady) return;
        logger.warn(`node ${id} is back`);
        onBack(facts);
      },
      (problem: unknown) => {
        if (this.#isReady && !this.#isStopping) logger.error(String(problem));
      },
    );
    return started;
  }

  #restart(node: NodePlan, failures: number): void {
    const pauseMs = failures === 0 ? 0 : Math.min(PAUSE_FIRST_MS * 2 ** failures, PAUSE_MAX_MS);
    const timer = this.#options.clock.setTimer(pauseMs, () => void this.#run(node, failures));
    this.#pauses.set(node.id, timer);
  }
}
