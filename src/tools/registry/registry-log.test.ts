import assert from "node:assert/strict";
import { isKafkaErrorCode, kafkaError } from "../../libraries/client/errors/errors.ts";
import { silentLogger } from "../../common/logging/logger.ts";
import { IdGuard } from "./id-guard.ts";
import { RegistryLog, type Change } from "./registry-log.ts";
import { encodeRecord, SCHEMAS_TOPIC } from "./registry-records.ts";
import { record, refusal, RegistryBroker } from "./registry.fixture.ts";

/** Keys and error codes of Kafka's protocol. */
const [FETCH, LIST_OFFSETS, CREATE_TOPICS, INIT_PRODUCER_ID] = [1, 2, 19, 22];
const [TOPIC_AUTHORIZATION_FAILED, POLICY_VIOLATION, TRANSACTIONAL_ID_AUTHORIZATION_FAILED] = [
  29, 44, 53,
];

/** Stand in front of the broker's handlers, by the key of the API. */
const planned = new Map<number, (handle: () => unknown, request: unknown) => unknown>();

const broker = new RegistryBroker({
  replaceRoute: (route) => ({
    ...route,
    handle: (request, context, parts) => {
      const handle = () => route.handle(request, context, parts);
      return (planned.get(route.key) ?? handle)(handle, request);
    },
  }),
});
const { node } = broker;

/** Declares a test with the logs of two nodes. */
function withLogs(
  name: string,
  work: (log: RegistryLog, other: RegistryLog) => Promise<void>,
): void {
  broker.test(name, async () => {
    await using one = await broker.connect();
    await using other = await broker.connect();
    try {
      const logOf = (kafka: typeof one) =>
        new RegistryLog(kafka, new IdGuard(silentLogger), silentLogger);
      await work(logOf(one), logOf(other));
    } finally {
      planned.clear();
    }
  });
}

/** A change that sets the mode of a subject. */
function marking<T = undefined>(subject: string, result?: T): Change<T | undefined> {
  return { records: [{ key: { keytype: "MODE", subject }, value: { mode: "READONLY" } }], result };
}

async function marked(log: RegistryLog, ...subjects: string[]): Promise<string[]> {
  const state = await log.current();
  return subjects.filter((subject) => state.mode(subject) !== undefined);
}

withLogs("the first read creates a compacted topic with one partition", async (log) => {
  await log.current();
  const { config } = node.broker.replicas.partitionOf(SCHEMAS_TOPIC, 0)!.log;
  assert.deepEqual([config.compact, config.delete], [true, false]);
  assert.equal(node.broker.image.topic(SCHEMAS_TOPIC)?.partitions.length, 1);
});

withLogs(
  "the changes of one node are decided one after the other, each on the one before",
  async (log, other) => {
    const seen = await Promise.all(
      ["a", "b"].map((subject) => log.change((state) => marking(subject, state.mode("a")))),
    );
    assert.deepEqual(seen, [undefined, "READONLY"]);
    assert.deepEqual(await marked(other, "a", "b"), ["a", "b"]);
  },
);

withLogs(
  "a change that another node overtakes is decided again, and its first records never count",
  async (log, other) => {
    let attempts = 0;
    const result = await log.change(async (state) => {
      if (++attempts === 1) await other.change(() => marking("other"));
      return marking(`attempt ${attempts}`, state.mode("other"));
    });
    assert.equal(result, "READONLY");
    assert.deepEqual(await marked(other, "other", "attempt 1", "attempt 2"), [
      "other",
      "attempt 2",
    ]);
  },
);

function errorOf(code: string): Error {
  assert.ok(isKafkaErrorCode(code));
  return kafkaError("refused", { code });
}

withLogs("a change is decided again after each error of an overtaken writer", async (log) => {
  const codes = [
    "PRODUCER_FENCED",
    "INVALID_PRODUCER_EPOCH",
    "INVALID_TXN_STATE",
    "INVALID_PRODUCER_ID_MAPPING",
    "UNKNOWN_PRODUCER_ID",
    "TRANSACTION_ABORTABLE",
    "CONCURRENT_TRANSACTIONS",
    "UNKNOWN_SERVER_ERROR",
  ];
  await log.change(() => {
    const code = codes.shift();
    if (code !== undefined) throw errorOf(code);
    return marking("a");
  });
  assert.deepEqual([codes, await marked(log, "a")], [[], ["a"]]);
});

withLogs("a change fails when it was overtaken 20 times, with pauses between them", async (log) => {
  await log.current();
  const { clock } = node.world;
  const timesMs: number[] = [];
  const change = log.change(() => {
    timesMs.push(clock.monotonicMs());
    throw errorOf("PRODUCER_FENCED");
  });
  await assert.rejects(change, { code: "PRODUCER_FENCED" });
  assert.equal(timesMs.length, 20);
  assert.ok(timesMs.at(-1)! - timesMs[0]! > 1000, "the pauses grow to some hundred milliseconds");
});

withLogs(
  "any other error fails the change at once, and the next one has the same writer",
  async (log) => {
    let [attempts, writers] = [0, 0];
    planned.set(INIT_PRODUCER_ID, (handle) => (writers++, handle()));
    await log.change(() => marking("a"));
    const before = writers;
    for (const error of [new Error("no"), errorOf("INVALID_RECORD")]) {
      const change = log.change(() => {
        attempts++;
        throw error;
      });
      await assert.rejects(change, error);
    }
    await log.change(() => marking("b"));
    assert.deepEqual([attempts, writers, await marked(log, "b")], [2, before, ["b"]]);
  },
);

withLogs(
  "a change is answered when it can be read, though the last stable offset lags",
  async (log) => {
    await log.current();
    planned.set(LIST_OFFSETS, (handle, request) => {
      if ((request as { isolationLevel: number }).isolationLevel === 0) return handle();
      return { topics: [{ name: SCHEMAS_TOPIC, partitions: [{ partitionIndex: 0, offset: 0 }] }] };
    });
    await log.change(() => marking("a"));
    assert.equal(log.known.mode("a"), "READONLY");
  },
);

withLogs("a read does not wait for the open transaction of another node", async (log) => {
  await log.change(() => marking("a"));
  await using kafka = await broker.connect();
  const transaction = await kafka.transactionalProducer("another").begin();
  await transaction.sendAll(SCHEMAS_TOPIC, [{ key: "not a key", value: "{}" }]);
  assert.deepEqual(await marked(log, "a"), ["a"]);
  await transaction.commit();
  assert.deepEqual(await marked(log, "a"), ["a"], "the record of another program is ignored");
});

withLogs("a change waits for the records behind an open transaction", async (log, other) => {
  await log.change(() => marking("a"));
  await using kafka = await broker.connect();
  const transaction = await kafka.transactionalProducer("another").begin();
  await transaction.sendAll(SCHEMAS_TOPIC, [{ key: "not a key", value: "{}" }]);
  await kafka.producer().sendAll(SCHEMAS_TOPIC, marking("behind").records.map(encodeRecord));
  const change = log.change((state) => marking("b", state.mode("behind")));
  await node.pause(2000);
  await transaction.abort();
  assert.deepEqual([await change, await marked(other, "b")], ["READONLY", ["b"]]);
});

broker.test("a known schema, and a refused one, need no transaction", async (registry) => {
  await registry.register("s", record("a"));
  let writers = 0;
  planned.set(INIT_PRODUCER_ID, (handle) => (writers++, handle()));
  const other = broker.start();
  const answers = [];
  for (const schema of [` ${record("a")}`, record("b"), "{"])
    answers.push(await other.register("s", schema));
  planned.clear();
  assert.deepEqual([answers, writers], [[1, 40901, 42201], 0]);
});

withLogs("a read sees a change that came after an earlier read began", async (log, other) => {
  await Promise.all([log.current(), other.change(() => marking("first"))]);
  planned.set(LIST_OFFSETS, async (handle) => {
    planned.clear();
    const answer = await handle();
    await node.pause(5000);
    return answer;
  });
  const earlier = log.current();
  await node.pause(100);
  await other.change(() => marking("a"));
  assert.deepEqual(await marked(log, "a"), ["a"]);
  await earlier;
});

withLogs(
  "a topic that cannot be read to its end in 30 seconds gives an error, not an old state",
  async (log, other) => {
    await other.change(() => marking("a"));
    planned.set(FETCH, () => node.pause(1000).then(() => ({})));
    const beganMs = node.world.clock.monotonicMs();
    const message = "The topic _schemas cannot be read to its end";
    await assert.rejects(log.current(), {
      status: 500,
      errorCode: 50002,
      retriable: true,
      message,
    });
    assert.equal(Math.round((node.world.clock.monotonicMs() - beganMs) / 1000), 30);
  },
);

/** The broker answers the next request of an API so. */
function answerOnce(key: number, answer: object): void {
  planned.set(key, () => {
    planned.clear();
    return answer;
  });
}

const refusingTopic = (errorCode: number) => ({
  topics: [{ name: SCHEMAS_TOPIC, errorCode, errorMessage: "no" }],
});

broker.test("a user who may not create topics reads the topic that is there", async (registry) => {
  await registry.register("s", record("a"));
  answerOnce(CREATE_TOPICS, refusingTopic(TOPIC_AUTHORIZATION_FAILED));
  assert.deepEqual(await broker.start().ask("GET /subjects"), ["s"]);
  planned.clear();
});

broker.test(
  "another failure of the cluster is logged and answered with 50001, and the next request tries again",
  async (registry) => {
    answerOnce(CREATE_TOPICS, refusingTopic(POLICY_VIOLATION));
    const answer = await registry.ask("GET /subjects");
    assert.match(
      JSON.stringify(answer),
      /50001.*Error in the backend data store: .*POLICY_VIOLATION/,
    );
    assert.deepEqual(registry.errors, ["the schema registry failed (error, path)"]);
    assert.deepEqual(await registry.ask("GET /subjects"), []);
  },
);

broker.test(
  "a user without the right to write gets 40301, and can write once the right is given",
  async (registry) => {
    answerOnce(INIT_PRODUCER_ID, { errorCode: TRANSACTIONAL_ID_AUTHORIZATION_FAILED });
    const answer = await registry.ask("POST /subjects/s/versions", { schema: record("a") });
    assert.match(
      JSON.stringify(answer),
      /40301.*User is denied: .*TRANSACTIONAL_ID_AUTHORIZATION_FAILED/,
    );
    assert.deepEqual([await registry.register("s", record("a")), registry.errors], [1, []]);
  },
);

broker.test(
  "an id or a GUID is looked up in the topic only if it is not known",
  async (registry) => {
    const [byId, byGuid, schema] = [broker.start(), broker.start(), record("a")];
    assert.deepEqual(await byId.ask("GET /schemas/ids/1"), refusal(40403, "Schema 1 not found"));
    await registry.register("s", schema);
    const { guid } = (await registry.ask("GET /subjects/s/versions/1")) as { guid: string };
    const ask = async () => [
      await byId.ask("GET /schemas/ids/1"),
      await byGuid.ask(`GET /schemas/guids/${guid}`),
    ];
    assert.deepEqual(await ask(), [{ schema }, { schema }]);
    let requests = 0;
    planned.set(LIST_OFFSETS, (handle) => (requests++, handle()));
    const answers = await ask();
    planned.clear();
    assert.deepEqual([answers, requests], [[{ schema }, { schema }], 0]);
  },
);
