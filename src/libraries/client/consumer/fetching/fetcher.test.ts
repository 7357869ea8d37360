import assert from "node:assert/strict";
import { test } from "node:test";
import { ApiKey } from "../../../../common/protocol/apis.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import {
  fetchRequest,
  fetchResponse,
  type FetchRequest,
  type FetchResponseInput,
} from "../../../../common/protocol/messages/fetch.ts";
import { clientError } from "../../errors/errors.ts";
import { ModelLog } from "../model-log.fixture.ts";
import { PositionScene, type SceneOptions } from "../positions/position-scene.fixture.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import { Fetcher } from "./fetcher.ts";

type State = Partial<AssignedPartition>;
type Answer = FetchResponseInput | "close";

/** A fetcher whose requests wait until the test answers them. */
class HeldFetches {
  readonly fetcher: Fetcher;
  readonly sent: (FetchRequest & { nodeId: number; atMs: number; answer(answer: Answer): void })[] =
    [];
  readonly #scene: PositionScene;

  constructor(scene: PositionScene) {
    this.#scene = scene;
    this.fetcher = new Fetcher(scene);
    const { brokers, clock } = scene.model;
    for (const [nodeId, broker] of brokers) {
      broker.serve(
        fetchRequest,
        fetchResponse,
        (request) =>
          new Promise<Answer>(
            (answer) =>
              void this.sent.push({ ...request, nodeId, atMs: clock.monotonicMs(), answer }),
          ),
      );
    }
  }

  add(name = "t-0", state: State = {}): AssignedPartition {
    return this.#scene.add(name, { wanted: undefined, leaderEpoch: 5, ...state });
  }

  wake(durationMs = 1): Promise<void> {
    this.fetcher.wake();
    return this.#scene.pass(durationMs);
  }

  /** Answers the last request. */
  answer(answer: Answer = { sessionId: 7 }, durationMs = 1): Promise<void> {
    this.sent.at(-1)!.answer(answer);
    return this.#scene.pass(durationMs);
  }
}

function testFetcher(
  name: string,
  given: SceneOptions,
  work: (held: HeldFetches, scene: PositionScene) => Promise<void>,
): void {
  test(name, () => PositionScene.run(given, (scene) => work(new HeldFetches(scene), scene)));
}

const targets: Readonly<Record<string, readonly [State, fetches: string, after?: State]>> = {
  "has a position": [{}, "broker 1 at 0"],
  "has no position": [{ wanted: { kind: "start" } }, ""],
  "has failed": [{ failure: clientError("CLOSED", "an error") }, ""],
  "is paused": [{ isPaused: true }, ""],
  "is being revoked": [{ isRevoked: true }, ""],
  "is fetched up to its end": [{ untilOffset: 0 }, ""],
  "has a full buffer": [{ bufferedBytes: 1024 * 1024 }, ""],
  "pauses after an error": [{ retryAtMs: 30 }, "broker 1 at 30"],
  "prefers a replica": [
    { preferredReplica: 2, preferredUntilMs: 1 },
    "broker 2 at 0",
    { preferredReplica: 2 },
  ],
  "has preferred a replica for too long": [
    { preferredReplica: 2 },
    "broker 1 at 0",
    { preferredReplica: -1 },
  ],
  "prefers an unknown broker": [{ preferredReplica: 9, preferredUntilMs: 1 }, "broker 1 at 0"],
  "has a new leader and no records yet": [{ leaderEpoch: 4 }, "broker 1 at 0", { leaderEpoch: 5 }],
  "has records of its new leader": [{ leaderEpoch: 4, fetchEpoch: 5 }, "broker 1 at 0"],
  "has validated records of a former leader": [{ fetchEpoch: 0 }, "broker 1 at 0"],
  "must validate records of a former leader": [
    { leaderEpoch: 4, fetchEpoch: 0 },
    "",
    { leaderEpoch: 5 },
  ],
};

for (const [name, [state, fetches, after = {}]] of Object.entries(targets)) {
  testFetcher(
    `a partition that ${name} is ${fetches === "" ? "not fetched" : `fetched from ${fetches} ms`}`,
    {},
    async (held) => {
      const partition = held.add("t-0", state);
      await held.wake(50);
      assert.equal(
        held.sent.map(({ nodeId, atMs }) => `broker ${nodeId} at ${atMs}`).join(),
        fetches,
      );
      assert.partialDeepStrictEqual(partition, after);
    },
  );
}

testFetcher(
  "nothing is fetched after an error, after closing, or without a leader",
  {},
  async (held, scene) => {
    held.add("v-0");
    await held.wake();
    held.add();
    scene.isFailing = true;
    await held.wake();
    scene.isFailing = false;
    held.fetcher.wake();
    scene.stop.abort();
    await scene.pass(1);
    assert.deepEqual([held.sent, scene.leaderLookups], [[], ["v"]]);
  },
);

const sizes = { prefetchMaxBytes: 1000, fetchPartitionMaxBytes: 300 };

for (const [options, bufferedBytes, maxBytes] of [
  [sizes, 0, 600],
  [{ ...sizes, fetchMaxBytes: 100 }, 900, 100],
  [sizes, 700, 300],
  [sizes, 701, undefined],
  [{ ...sizes, fetchPartitionMaxBytes: 5000 }, 500, 500],
  [{ ...sizes, fetchPartitionMaxBytes: 5000 }, 501, undefined],
] as const) {
  testFetcher(
    `with ${bufferedBytes} of 1,000 bytes buffered, a fetch asks for ${maxBytes ?? "nothing"}`,
    { options },
    async (held, scene) => {
      for (const name of ["t-0", "u-0"]) held.add(name);
      scene.buffer.bytes = bufferedBytes;
      await held.wake();
      assert.deepEqual(
        [held.sent[0]?.maxBytes, held.fetcher.reservedBytes],
        [maxBytes, maxBytes ?? 0],
      );
    },
  );
}

testFetcher(
  "brokers take turns for the buffer, and fetch again when it has space",
  { options: { prefetchMaxBytes: 100 } },
  async (held, scene) => {
    for (const name of ["t-0", "t-1"]) held.add(name);
    await held.wake();
    await held.answer();
    await held.answer();
    scene.buffer.bytes = 100;
    await held.answer();
    assert.equal(held.fetcher.reservedBytes, 0);
    scene.buffer.bytes = 0;
    held.fetcher.wakeForSpace();
    await scene.pass(1);
    assert.deepEqual(
      held.sent.map(({ nodeId }) => nodeId),
      [1, 2, 1, 2],
    );
  },
);

testFetcher(
  "records of a paused partition give way, and are fetched again later",
  { options: { prefetchMaxBytes: 200 } },
  async (held, scene) => {
    const [active, empty] = [held.add(), held.add("u-0", { isPaused: true })];
    const paused = held.add("u-1", { isPaused: true, position: 3, fetchOffset: 9 });
    for (const partition of [active, paused]) scene.fill(partition);
    await held.wake();
    assert.deepEqual(
      [active.bufferedBytes, empty.generation, paused.fetchOffset, held.sent[0]?.maxBytes],
      [100, 0, 3, 100],
    );
  },
);

testFetcher(
  "a fetch waits 20 ms for a full partition, and is brief without it",
  { options: { prefetchPartitionBytes: 100 } },
  async (held, scene) => {
    held.add();
    const full = held.add("u-0");
    scene.fill(full);
    await held.wake(100);
    await held.answer(undefined, 10);
    scene.buffer.drop(full);
    await held.wake(90);
    scene.fill(full);
    await held.answer(undefined, 100);
    assert.deepEqual(
      held.sent.map(({ atMs, maxWaitMs }) => [atMs, maxWaitMs]),
      [
        [20, 50],
        [110, 500],
        [220, 50],
      ],
    );
    assert.deepEqual(
      held.sent[2]!.forgottenTopicsData.map(({ partitions }) => partitions),
      [[0]],
    );
  },
);

for (const [error, sessionId, warnings] of [
  ["FETCH_SESSION_ID_NOT_FOUND", 0, 0],
  ["INVALID_FETCH_SESSION_EPOCH", 7, 0],
  ["UNKNOWN_SERVER_ERROR", 7, 4],
] as const) {
  testFetcher(
    `after ${error} a full fetch follows at once, and the next one after a pause`,
    {},
    async (held, scene) => {
      held.add();
      await held.wake();
      for (let round = 0; round < 2; round++) {
        await held.answer();
        await held.answer({ errorCode: ErrorCode[error] });
        assert.partialDeepStrictEqual(held.sent.at(-1), { sessionId, sessionEpoch: 0 });
        const { length } = held.sent;
        await held.answer({ errorCode: ErrorCode[error] });
        assert.equal(held.sent.length, length);
        await scene.pass(150);
        assert.equal(held.sent.length, length + 1);
      }
      const lines = scene.logged("a broker refused a fetch, which is retried");
      assert.equal(lines.length, warnings);
      for (const line of lines)
        assert.match(JSON.stringify(line), /"broker":1.*"api":"Fetch","nodeId":1/);
    },
  );
}

testFetcher(
  "after a lost connection to a preferred replica the leader is looked up and used",
  {},
  async (held, scene) => {
    const partition = held.add("t-0", { preferredReplica: 2, preferredUntilMs: Infinity });
    await held.wake();
    await held.answer("close");
    await held.wake();
    assert.deepEqual(
      held.sent.map(({ nodeId }) => nodeId),
      [2, 1],
    );
    assert.deepEqual(
      [scene.leaderLookups[0], partition.preferredReplica, scene.isFailing],
      ["t", -1, false],
    );
    assert.partialDeepStrictEqual(scene.logged("fetching failed and is retried"), [{ broker: 2 }]);
  },
);

testFetcher(
  "a fetch times out after its wait and the request timeout, and loses its session",
  {},
  async (held, scene) => {
    held.add();
    await held.wake();
    await held.answer(undefined, scene.cluster.requestTimeoutMs + 499);
    assert.deepEqual(scene.leaderLookups, []);
    await scene.pass(1000);
    await held.wake(1000);
    assert.deepEqual(
      held.sent.map(({ sessionEpoch }) => sessionEpoch),
      [0, 1, 0],
    );
  },
);

testFetcher(
  "the highest lag is noted, and partitions that were not requested are ignored",
  { prepare: ({ topics }) => topics.get("t")!.logs.push(new ModelLog(1)) },
  async (held, scene) => {
    for (const name of ["t-0", "t-2"]) held.add(name, { position: 4 });
    await held.wake();
    const partitions = [30, 99, 10].map((highWatermark, partitionIndex) => ({
      partitionIndex,
      highWatermark,
    }));
    await held.answer({ responses: [{ topicId: held.sent[0]!.topics[0]!.topicId, partitions }] });
    assert.deepEqual([scene.metrics.recordsLagMax, scene.isFailing], [26, false]);
  },
);

for (const version of [12, 13, undefined]) {
  testFetcher(
    `topics are named as Fetch version ${version ?? "none"} requires`,
    {},
    async (held, scene) => {
      scene.model.brokers
        .get(1)!
        .limit(ApiKey.FETCH, version === undefined ? undefined : [4, version]);
      held.add();
      await held.wake();
      assert.deepEqual(
        held.sent.map(({ topics }) => topics[0]!.topic),
        version === undefined ? [] : [version === 12 ? "t" : ""],
      );
      assert.equal(scene.isFailing, version === undefined);
    },
  );
}

for (const [sessionId, isInFlight, epochs] of [
  [7, false, [0, -1]],
  [0, false, [0]],
  [7, true, [0, 1]],
] as const) {
  testFetcher(
    `suspending closes only an idle session (id ${sessionId}, in flight: ${isInFlight})`,
    {},
    async (held, scene) => {
      const partition = held.add();
      await held.wake();
      partition.isPaused = !isInFlight;
      await held.answer({ sessionId });
      partition.isPaused = false;
      await held.fetcher.suspend();
      await held.wake();
      assert.deepEqual(
        held.sent.map(({ sessionEpoch }) => sessionEpoch),
        epochs,
      );
      assert.deepEqual(
        [held.fetcher.reservedBytes, scene.isFailing, scene.leaderLookups],
        [0, false, []],
      );
      assert.ok(
        scene.model.clock.monotonicMs() < 510,
        "a silent broker must not delay the consumer",
      );
      held.fetcher.reactivate();
      await scene.pass(1000);
      assert.partialDeepStrictEqual(held.sent[epochs.length], { sessionId: 0, sessionEpoch: 0 });
    },
  );
}
