import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { apiCall } from "../../src/common/wire/api-call.ts";
import { Cluster } from "../../src/libraries/client/cluster/cluster.ts";
import { produceRequest, produceResponse } from "../../src/common/protocol/messages/produce.ts";
import { buildBatch } from "../../src/common/records/build.ts";
import { uniqueName } from "../client/target.fixture.ts";
import { differencesIn, Session } from "./session.fixture.ts";

let moldau: Session;
before(async () => {
  moldau = await Session.open();
});
after(() => moldau.close());

/** Calls `use` while a topic has an open transaction; resolves with the outcome of its commit. */
async function whileOpen(
  use: (names: { readonly id: string; readonly topic: string }) => Promise<void>,
): Promise<string> {
  const topic = await moldau.topic(1);
  const id = uniqueName("txn");
  const kafka = await moldau.target.connect();
  try {
    const transaction = await kafka.transactionalProducer(id).begin();
    await transaction.send(topic, { value: "not yet" });
    await use({ id, topic });
    return await transaction.commit().then(
      () => "COMMITTED",
      (thrown: unknown) => codeOf(thrown),
    );
  } finally {
    await kafka.close().catch(() => undefined);
  }
}

function codeOf(thrown: unknown): string {
  return thrown instanceof Error && "code" in thrown ? String(thrown.code) : String(thrown);
}

test("produce --transactional-id writes all records or none", async () => {
  const topic = await moldau.topic(2);
  const id = uniqueName("import");
  const args = ["produce", topic, "--transactional-id", id];
  assert.equal(await moldau.ok(args, { input: "1\n2\n3\n" }), "");
  const sent = await moldau.lines([...args, "-p", "1"], { input: "4\n" });
  assert.deepEqual([sent[0]?.["partition"], sent.length], [1, 1]);
  const consume = ["consume", topic, "-e", "-o", "raw"];
  const lines = (text: string): string[] => text.trim().split("\n").sort();
  assert.deepEqual(lines(await moldau.ok(consume)), ["1", "2", "3", "4"]);

  const input = '{"value":"5"}\n{"value":"6"\n';
  const stderr = await moldau.fails([...args, "-f", "ndjson"], 2, { input });
  assert.match(stderr, /line 2 .*; the transaction was aborted, so nothing was written/);
  assert.deepEqual(lines(await moldau.ok(consume)), ["1", "2", "3", "4"]);
  const [described] = await moldau.lines(["txn", "describe", id]);
  assert.match(String(described?.["state"]), /^(?:Empty|PrepareAbort|CompleteAbort)$/);

  assert.match(await moldau.fails([...args, "-a", "1"], 2, { input: "7" }), /needs --acks all/);
  await moldau.ok([...args, "--dry-run"], { input: "7\n" });
  assert.deepEqual(lines(await moldau.ok(consume)), ["1", "2", "3", "4"]);
});

test("an open transaction is listed, and can be aborted by its id", async () => {
  const end = await whileOpen(async ({ id, topic }) => {
    const [listed] = await moldau.lines(["txn", "list", id, "--state", "Ongoing"]);
    assert.equal(listed?.["transactionalId"], id);
    assert.equal(await moldau.ok(["txn", "list", id, "--state", "Empty"]), "");
    const [described] = await moldau.lines(["txn", "describe", id]);
    assert.deepEqual(
      [described?.["state"], described?.["partitions"]],
      ["Ongoing", [{ topic, partition: 0 }]],
    );
    const table = await moldau.ok(["txn", "describe", id, "-o", "table"]);
    assert.match(table, new RegExp(`Ongoing[^]*${topic}`));
    const [producer] = await moldau.lines(["txn", "producers", `${topic}:0`]);
    assert.equal(producer?.["transactionStartOffset"], 0);
    assert.equal(producer?.["producerId"], described?.["producerId"]);

    assert.equal(await moldau.ok(["consume", topic, "--idle", "1s", "-o", "raw"]), "");
    const uncommitted = ["consume", topic, "-e", "-o", "raw", "--uncommitted"];
    assert.equal(await moldau.ok(uncommitted), "not yet\n");
    const byProperty = ["consume", topic, "-e", "-o", "raw", "-X"];
    assert.equal(await moldau.ok([...byProperty, "isolation.level=read_uncommitted"]), "not yet\n");
    // The coordinator knows this transaction, so it is not hanging.
    assert.deepEqual(await moldau.lines(["txn", "hanging", topic, "--older-than", "0s"]), []);

    const [planned] = await moldau.lines(["txn", "abort", id, "--dry-run"]);
    assert.equal(planned?.["result"], "planned");
    assert.ok(differencesIn(planned).includes("state Ongoing>CompleteAbort"));
    assert.equal((await moldau.lines(["txn", "describe", id]))[0]?.["state"], "Ongoing");
    await moldau.fails(["txn", "abort", id], 2);
    const [done] = await moldau.lines(["txn", "abort", id, "--yes"]);
    assert.equal(done?.["result"], "done");
    assert.match(
      String((await moldau.lines(["txn", "describe", id]))[0]?.["state"]),
      /^(?:PrepareAbort|CompleteAbort|Empty)$/,
    );
  });
  assert.match(end, /FENCED|INVALID_PRODUCER_EPOCH|INVALID_TXN_STATE/);
});

test("an open transaction can be aborted by partition and start offset", async () => {
  await whileOpen(async ({ topic }) => {
    const place = `${topic}:0@0`;
    assert.match(
      await moldau.fails(["txn", "abort", `${topic}:0@7`, "--yes"], 3),
      /MLD3012 no transaction begins at/,
    );
    const [done] = await moldau.lines(["txn", "abort", place, "--yes"]);
    assert.equal(done?.["result"], "done");
    const [producer] = await moldau.lines(["txn", "producers", `${topic}:0`]);
    assert.equal(producer?.["transactionStartOffset"], null);
    assert.equal(await moldau.ok(["consume", topic, "-e", "-o", "raw"]), "");
  });
});

test("kafka-transactions shows the same", async () => {
  const { bootstrap } = moldau.target;
  const kafka = (...args: string[]): Promise<string> =>
    moldau.ok(["kafka-transactions", "--bootstrap-server", bootstrap, ...args]);
  await whileOpen(async ({ id, topic }) => {
    assert.match(await kafka("list"), new RegExp(`^${id} *\\t\\d+ *\\t\\d+ *\\tOngoing`, "m"));
    const described = await kafka("describe", "--transactional-id", id);
    assert.match(described, new RegExp(`Ongoing.*${topic}-0`));
    const producers = await kafka("describe-producers", "--topic", topic, "--partition", "0");
    assert.match(producers, /^ProducerId *\tProducerEpoch/);
    await kafka("abort", "--topic", topic, "--partition", "0", "--start-offset", "0");
    await kafka("forceTerminateTransaction", "--transactional-id", id);
  });
});

test("a hanging transaction is found and aborted", async () => {
  const setting = "transaction.partition.verification.enable";
  await moldau.ok(["config", "set", "broker", "1", `${setting}=false`, "--yes"]);
  try {
    const topic = await moldau.topic(1, ["before"]);
    await writeUnseen(topic);
    await moldau.ok(["produce", topic, "behind"]);
    const raw = ["consume", topic, "-e", "-o", "raw"];
    const remedy = /: moldau (txn .*)\n$/.exec(await moldau.fails(raw, 1));

    assert.deepEqual(await moldau.lines(["txn", "hanging", topic]), []);
    const hanging = remedy![1]!.split(" ");
    const [row] = await moldau.lines(hanging);
    assert.deepEqual([row?.["topic"], row?.["partition"], row?.["startOffset"]], [topic, 0, 1]);
    assert.match(
      String(row?.["reason"]),
      /the coordinator does not know that this partition is part of it/,
    );
    const place = (await moldau.ok([...hanging, "-o", "id"])).trim();
    assert.equal(place, `${topic}:0@1`);
    assert.match(
      await moldau.ok([...hanging, "-o", "table"]),
      /^PLACE +PRODUCER +EPOCH +TRANSACTIONAL ID +FOR +WHY\n/,
    );
    const [planned] = await moldau.lines(["txn", "abort", place, "--dry-run"]);
    assert.equal(planned?.["result"], "planned");
    assert.equal((await moldau.lines(hanging)).length, 1);
    await moldau.ok(["txn", "abort", place, "--yes"]);
    assert.equal(await moldau.ok(raw), "before\nbehind\n");
    assert.deepEqual(await moldau.lines(hanging), []);
  } finally {
    await moldau.ok(["config", "unset", "broker", "1", setting, "--yes"]);
  }
});

/** Writes a transactional record without telling the coordinator, as clients could before KIP-890. */
async function writeUnseen(topic: string): Promise<void> {
  const id = uniqueName("unseen");
  await moldau.ok(["produce", await moldau.topic(1), "--transactional-id", id, "x"]);
  const [known] = await moldau.lines(["txn", "describe", id]);
  const records = buildBatch(
    [{ timestamp: moldau.target.clock.nowMs() - 1000, key: null, value: Buffer.from("unseen") }],
    {
      producerId: Number(known?.["producerId"]),
      producerEpoch: Number(known?.["producerEpoch"]),
      baseSequence: 0,
      isTransactional: true,
    },
  );
  const call = apiCall(produceRequest, produceResponse, 11);
  const cluster = await Cluster.connect({
    platform: moldau.target.platform(),
    bootstrap: [moldau.target.bootstrap],
  });
  try {
    const deadline = cluster.deadline();
    const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }];
    const body = { transactionalId: id, acks: -1, timeoutMs: 5_000, topicData };
    const { responses } = await cluster.ask(call, body, deadline);
    assert.equal(responses[0]?.partitionResponses[0]?.errorCode, 0);
  } finally {
    cluster.close();
  }
}
