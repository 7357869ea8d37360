import assert from "node:assert/strict";
import { test } from "node:test";
import { SimWorld } from "../../../../common/platform/simulated/platform.ts";
import { startFakeLogs } from "../fake-logs.fixture.ts";
import { FakeTransactions } from "../fake-transactions.fixture.ts";
import { TransactionalProducer } from "../transactional-producer.ts";
import type { Transaction } from "./transaction.ts";

const metadata = { group: "g", memberId: "m", generationId: 1, instanceId: null };
const record = { value: "v", partition: 0 };

/** Runs a test with an open transaction. */
function transactionTest(
  name: string,
  work: (transaction: Transaction, producer: TransactionalProducer) => Promise<void>,
): void {
  test(name, async () => {
    const world = new SimWorld({ seed: 1 });
    const { cluster } = await startFakeLogs(world, 1, (logs) => {
      new FakeTransactions(logs, world.clock, 2);
    });
    const run = async (): Promise<void> => {
      await using producer = new TransactionalProducer(cluster, "id");
      await work(await producer.begin(), producer);
    };
    await world.clock.wait(run());
    cluster.close();
  });
}

const calls: Readonly<Record<string, (transaction: Transaction) => Promise<unknown>>> = {
  send: (transaction) => transaction.send("t", record),
  sendAll: (transaction) => transaction.sendAll("t", [record]),
  post: async (transaction) => transaction.post("t", record),
  commitOffsets: (transaction) => transaction.commitOffsets({ metadata, offsets: [] }),
  commit: (transaction) => transaction.commit(),
  abort: (transaction) => transaction.abort(),
};

for (const [name, call] of Object.entries(calls)) {
  for (const end of ["commit", "abort", "end"] as const) {
    transactionTest(
      `${name} after ${end} is refused, and does not reach the next transaction`,
      async (transaction, producer) => {
        assert.equal(transaction.isOver, false);
        await transaction[end]();
        assert.equal(transaction.isOver, true);
        const next = end === "end" ? undefined : await producer.begin();
        await assert.rejects(call(transaction), { code: "INVALID_TXN_STATE" });
        await next?.commit();
        assert.equal(producer.metrics.recordsSent, 0);
      },
    );
  }

  if (name === "abort") continue;
  transactionTest(`${name} after a failed record is refused`, async (transaction) => {
    await assert.rejects(transaction.send("t", { value: "v", partition: -1 }));
    await assert.rejects(call(transaction), { code: "TRANSACTION_ABORTED" });
    assert.equal(transaction.isOver, false);
  });
}

for (const name of ["send", "sendAll"] as const) {
  const send = (transaction: Transaction, signal: AbortSignal): Promise<unknown> =>
    name === "send"
      ? transaction.send("t", record, { signal })
      : transaction.sendAll("t", [record], { signal });

  transactionTest(
    `a transaction is not committed after a cancelled ${name}`,
    async (transaction) => {
      await assert.rejects(send(transaction, AbortSignal.abort()), { code: "CANCELLED" });
      await assert.rejects(transaction.commit(), { code: "TRANSACTION_ABORTED" });
    },
  );
}

transactionTest("results and backpressure are those of the producer", async (transaction) => {
  assert.equal(transaction.attempt, 1);
  assert.equal(transaction.post("t", record), true);
  assert.ok(transaction.ready() instanceof Promise);
  assert.equal((await transaction.send("t", record)).offset, 1);
  assert.equal((await transaction.sendAll("t", [record]))[0]?.offset, 2);
});
