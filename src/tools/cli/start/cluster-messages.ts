import type {
  FigureAnswers,
  FigureQuestions,
  FigureTopic,
} from "../../host/console/insight/figures-messages.ts";
import type { NodeFacts } from "./banner.ts";

/** The hidden first word with which `--brokers` starts the process of one node. */
export const CLUSTER_NODE = "__cluster-node";

/** What the process of a node tells the one that has started it. */
export type FromNode =
  | { readonly kind: "ready"; readonly facts: NodeFacts }
  | {
      readonly kind: "failed";
      readonly code: string;
      readonly message: string;
      readonly remedy: string | undefined;
    }
  | {
      readonly kind: "answer";
      readonly id: number;
      readonly answer: FigureAnswers[FigureTopic] | undefined;
    };

/** A question of the starting process about the node's figures. */
export interface Ask<T extends FigureTopic = FigureTopic> {
  readonly kind: "ask";
  readonly id: number;
  readonly about: T;
  readonly question: FigureQuestions[T];
}

/** What the starting process sends to a node. */
export type ToNode = typeof STOP | Ask;

/** The other way: to stop in order. The end of the starting process means the same. */
export const STOP = "stop";
