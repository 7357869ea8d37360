/** Generates trees of nested transactions, some of which fail. A model says which of their rows and events must remain. */
import type { SimRandom } from "../../src/platform/simulated/random.ts";
import type { Outbox, OutboxCall } from "../../src/postgres/index.ts";
import { pay, type Tx } from "./worker-scene.fixture.ts";

const DEPTH_MAX = 2;

const failures: readonly ((call: OutboxCall<Tx>) => unknown)[] = [
  () => Promise.reject(new Error("refused")),
  ({ tx }) => tx.query("SELECT 1 / 0"),
  ({ tx }) => tx.query("SELECT 1 / 0").catch(() => undefined),
  ({ send }) => void send("no such name", { value: "" }),
];

export interface Tree {
  /** The values that remain as a row and as an event if the tree's transaction commits. */
  readonly kept: readonly string[];
  readonly run: (outbox: Outbox<Tx>, call: OutboxCall<Tx>) => Promise<void>;
}

/** The root never fails, and each function catches the errors of its nested ones. */
export function treeOf(random: SimRandom, value: string, depth = 0): Tree {
  const children = Array.from({ length: depth < DEPTH_MAX ? random.below(3) : 0 }, (_, n) =>
    treeOf(random, `${value}.${n}`, depth + 1),
  );
  const fail = depth > 0 ? failures[random.below(2 * failures.length)] : undefined;
  const [overlaps, awaitsSend] = [random.below(2) === 0, random.below(2) === 0];
  return {
    kept: fail === undefined ? [value, ...children.flatMap(({ kept }) => kept)] : [],
    async run(outbox, call) {
      await pay(call.tx, value);
      if (awaitsSend) await call.send("paid", { value });
      else void outbox.send(call.tx, "paid", { value });
      const nest = ({ run }: Tree): Promise<void> =>
        outbox.transaction((inner) => run(outbox, inner)).catch(() => undefined);
      if (overlaps) await Promise.all(children.map(nest));
      else for (const child of children) await nest(child);
      await fail?.(call);
    },
  };
}
