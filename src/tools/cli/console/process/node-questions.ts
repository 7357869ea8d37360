import type {
  FigureAnswers,
  FigureQuestions,
  FigureTopic,
} from "../../../host/console/insight/figures-messages.ts";
import type { Question } from "./console-messages.ts";

type Answer = FigureAnswers[FigureTopic] | undefined;

interface Pending {
  readonly message: Question;
  readonly resolve: (answer: Answer) => void;
}

/** Asks each node one question at a time, so that many requests to the console cannot fill a turn of its event loop. */
export class NodeQuestions {
  readonly #send: (message: Question) => void;
  /** By node id. The first question of each list has been sent. */
  readonly #pending = new Map<number, Pending[]>();

  constructor(send: (message: Question) => void) {
    this.#send = send;
  }

  readonly ask = <T extends FigureTopic>(
    nodeId: number,
    about: T,
    question: FigureQuestions[T],
  ): Promise<FigureAnswers[T] | undefined> => {
    const { promise, resolve } = Promise.withResolvers<FigureAnswers[T] | undefined>();
    const message: Question = { kind: "ask", nodeId, about, question };
    const pending = this.#pending.getOrInsert(nodeId, []);
    pending.push({ message, resolve: resolve as Pending["resolve"] });
    if (pending.length === 1) this.#send(message);
    return promise;
  };

  answer(nodeId: number, answer: Answer): void {
    const pending = this.#pending.get(nodeId) ?? [];
    pending.shift()?.resolve(answer);
    if (pending[0] !== undefined) this.#send(pending[0].message);
  }
}
