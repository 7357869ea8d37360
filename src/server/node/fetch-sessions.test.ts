import assert from "node:assert/strict";
import * as fc from "fast-check";
import { PendingResponse } from "../broker/request/answer.ts";
import { fetch as fetchRoute } from "../broker/handlers/fetch.ts";
import { ANONYMOUS, type RequestContext } from "../broker/request/request-context.ts";
import { ApiKey } from "../../common/protocol/apis.ts";
import { codecOf } from "../../common/protocol/codec.ts";
import { ErrorCode, errorName } from "../../common/protocol/error-code.ts";
import {
  deleteRecordsRequest,
  deleteRecordsResponse,
} from "../../common/protocol/messages/delete-records.ts";
import {
  deleteTopicsRequest,
  deleteTopicsResponse,
} from "../../common/protocol/messages/delete-topics.ts";
import {
  fetchRequest,
  fetchResponse,
  type FetchRequestInput,
  type FetchResponse,
  type FetchResponseInput,
} from "../../common/protocol/messages/fetch.ts";
import { produceRequest, produceResponse } from "../../common/protocol/messages/produce.ts";
import { Reader } from "../../common/protocol/reader.ts";
import { Writer } from "../../common/protocol/writer.ts";
import { buildBatch } from "../../common/records/build.ts";
import { eventually } from "../../common/platform/simulated/eventually.fixture.ts";
import { CONNECTION_BYTES_MIN } from "../broker/fetch/memory.ts";
import { RECENT_MS } from "../storage/reading/recent-records.ts";
import { batchOf } from "../storage/storage.fixture.ts";
import { SimulatedNode } from "./simulated-node.fixture.ts";

/** Incremental fetches must give the same state as full ones (KIP-227). */

const node = SimulatedNode.forFile();

const PARTITIONS = 3;
const NAMES_VERSION = 12;
const IDS_VERSION = 13;

const createTopic = (name: string) => node.createTopic(name, { partitions: PARTITIONS });

async function append(name: string, index: number, count: number): Promise<void> {
  const record = { key: null, value: Buffer.from("x"), timestamp: node.world.clock.nowMs() };
  const records = buildBatch(Array.from({ length: count }, () => record));
  await node.send(produceRequest, produceResponse, 9, {
    acks: -1,
    timeoutMs: 1000,
    topicData: [{ name, partitionData: [{ index, records }] }],
  });
}

async function deleteRecords(name: string, partitionIndex: number, offset: number): Promise<void> {
  await node.send(deleteRecordsRequest, deleteRecordsResponse, 2, {
    timeoutMs: 1000,
    topics: [{ name, partitions: [{ partitionIndex, offset }] }],
  });
}

/** The response as a client decodes it. */
function fetch(version: number, input: FetchRequestInput): FetchResponse {
  const writer = new Writer();
  codecOf(fetchRequest, version).encode(writer, { maxWaitMs: 0, ...input });
  const request = codecOf(fetchRequest, version).decode(new Reader(writer.toBuffer()));
  const context: RequestContext = {
    apiKey: ApiKey.FETCH,
    apiVersion: version,
    correlationId: 1,
    clientId: "test",
    listenerName: "PLAINTEXT",
    clientAddress: "127.0.0.1",
    principal: ANONYMOUS,
    onSent: undefined,
    onClosed: undefined,
    connection: { whenClosed: () => undefined },
    holdsNext: false,
    isExempt: false,
  };
  const answer = fetchRoute.handle(request, context, node.broker);
  assert.ok(!(answer instanceof PendingResponse) && !(answer instanceof Promise));
  return decoded(version, answer as FetchResponseInput, context);
}

function decoded(
  version: number,
  answer: FetchResponseInput,
  context: RequestContext,
): FetchResponse {
  const writer = new Writer();
  codecOf(fetchResponse, version).encode(writer, answer);
  const bytes = Buffer.concat(writer.chunks().map((chunk) => Buffer.from(chunk)));
  context.onSent?.();
  return codecOf(fetchResponse, version).decode(new Reader(bytes));
}

interface Topic {
  readonly name: string;
  id: string;
}

/** The position of the client in a partition. */
interface Position {
  readonly topic: Topic;
  readonly partition: number;
  fetchOffset: number;
  currentLeaderEpoch: number;
}

/** The state of a partition as the client knows it from responses. */
interface KnownPartition {
  readonly error: "none" | "unknown topic" | number;
  readonly highWatermark: number;
  readonly logStartOffset: number;
}

type PartitionAnswer = FetchResponse["responses"][number]["partitions"][number];

/** A deleted topic has one of these error codes, depending on what the session knew of it. */
const goneCodes: readonly number[] = [
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.INCONSISTENT_TOPIC_ID,
];

function stateIn({ errorCode, highWatermark, logStartOffset }: PartitionAnswer): KnownPartition {
  if (goneCodes.includes(errorCode)) {
    return { error: "unknown topic", highWatermark: -1, logStartOffset: -1 };
  }
  const error = errorCode === ErrorCode.NONE ? "none" : errorCode;
  return { error, highWatermark, logStartOffset };
}

/** A client with a fetch session. It compares the state that it knows with a full fetch. */
class SessionClient {
  readonly #version: number;
  readonly #positions = new Map<string, Position>();
  readonly #known = new Map<string, KnownPartition>();
  #sessionId = 0;
  #epoch = 0;

  constructor(version: number) {
    this.#version = version;
  }

  /** Fetches with changed positions, and with partitions that leave the session. */
  fetch(changed: readonly Position[], forgotten: readonly Position[]): void {
    const wanted = this.#epoch === 0 ? [...this.#positions.values(), ...changed] : [...changed];
    for (const position of changed) this.#positions.set(this.#keyOf(position), { ...position });
    for (const position of forgotten) {
      this.#positions.delete(this.#keyOf(position));
      this.#known.delete(this.#keyOf(position));
    }
    const kept = wanted.filter((position) => this.#positions.has(this.#keyOf(position)));
    const answer = fetch(this.#version, {
      sessionId: this.#sessionId,
      sessionEpoch: this.#epoch,
      topics: this.#topicsOf(kept),
      forgottenTopicsData: forgotten.map(({ topic, partition }) => ({
        topic: topic.name,
        topicId: topic.id,
        partitions: [partition],
      })),
    });
    assert.equal(errorName(answer.errorCode), "NONE");
    this.#compare(answer);
    if (answer.sessionId === 0) this.restart();
    else {
      this.#sessionId = answer.sessionId;
      this.#epoch++;
    }
  }

  /** Begins a new session with the next fetch. */
  restart(): void {
    this.#epoch = 0;
    this.#known.clear();
  }

  get positions(): readonly Position[] {
    return [...this.#positions.values()];
  }

  #compare(answer: FetchResponse): void {
    const full = fetch(this.#version, {
      sessionEpoch: -1,
      topics: this.#topicsOf(this.positions),
    });
    const expected = this.#byKey(full);
    const found = this.#byKey(answer);
    for (const key of found.keys()) assert.ok(expected.has(key), `${key} was not asked for`);
    for (const [key, whole] of expected) {
      const part = found.get(key);
      const records = part?.records ?? Buffer.alloc(0);
      assert.ok(records.equals(whole.records ?? Buffer.alloc(0)), `records of ${key}`);
      if (part !== undefined) this.#known.set(key, stateIn(part));
      assert.deepEqual(this.#known.get(key), stateIn(whole), key);
    }
  }

  #byKey({ responses }: FetchResponse): Map<string, PartitionAnswer> {
    const answers = new Map<string, PartitionAnswer>();
    for (const { topic, topicId, partitions } of responses) {
      for (const partition of partitions) {
        const key = `${this.#version >= IDS_VERSION ? topicId : topic}:${partition.partitionIndex}`;
        assert.ok(!answers.has(key), `${key} is answered once`);
        answers.set(key, partition);
      }
    }
    return answers;
  }

  #keyOf({ topic, partition }: Position): string {
    return `${this.#version >= IDS_VERSION ? topic.id : topic.name}:${partition}`;
  }

  #topicsOf(positions: readonly Position[]): NonNullable<FetchRequestInput["topics"]> {
    return positions.map(({ topic, partition, fetchOffset, currentLeaderEpoch }) => ({
      topic: topic.name,
      topicId: topic.id,
      partitions: [{ partition, fetchOffset, currentLeaderEpoch, partitionMaxBytes: 1_000_000 }],
    }));
  }
}

const place = fc.record({ topic: fc.nat(1), partition: fc.nat(PARTITIONS) });
const step = fc.oneof(
  { weight: 4, arbitrary: fc.record({ kind: fc.constant("append" as const), place }) },
  {
    weight: 8,
    arbitrary: fc.record({
      kind: fc.constant("fetch" as const),
      changed: fc.array(
        fc.record({ place, fetchOffset: fc.integer({ min: -1, max: 6 }), epoch: fc.nat(9) }),
        { maxLength: 3 },
      ),
      forgotten: fc.array(fc.nat(20), { maxLength: 1 }),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constant("delete records" as const), place, to: fc.nat(4) }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("delete topic" as const) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("create topic" as const) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("restart" as const) }) },
);

let run = 0;

for (const version of [NAMES_VERSION, IDS_VERSION]) {
  node.test(`what a session tells in version ${version} is what full fetches tell`, async () => {
    await fc.assert(
      fc.property(fc.array(step, { minLength: 5, maxLength: 40 }), async (steps) => {
        run++;
        const topics: Topic[] = [];
        for (const name of [`a${run}`, `b${run}`])
          topics.push({ name, id: await createTopic(name) });
        const [, second] = topics;
        const session = new SessionClient(version);
        let isThere = true;
        for (const one of steps) {
          switch (one.kind) {
            case "append":
              await append(topics[one.place.topic]!.name, one.place.partition, 2);
              break;
            case "delete records":
              await deleteRecords(topics[one.place.topic]!.name, one.place.partition, one.to);
              break;
            case "delete topic":
              if (!isThere) break;
              isThere = false;
              await node.send(deleteTopicsRequest, deleteTopicsResponse, 5, {
                topicNames: [second!.name],
                timeoutMs: 1000,
              });
              break;
            case "create topic":
              if (isThere) break;
              isThere = true;
              topics[1] = { name: second!.name, id: await createTopic(second!.name) };
              break;
            case "restart":
              session.restart();
              break;
            case "fetch": {
              const changed = one.changed.map(({ place: { topic, partition }, ...rest }) => ({
                topic: topics[topic]!,
                partition,
                fetchOffset: rest.fetchOffset,
                // Some epochs are unknown to the leader.
                currentLeaderEpoch: rest.epoch === 0 ? 99 : -1,
              }));
              const forgotten = one.forgotten.flatMap((n) => session.positions[n] ?? []);
              session.fetch(changed, forgotten);
              break;
            }
          }
        }
      }),
      { numRuns: 60 },
    );
  });
}

node.test("with a small byte limit every partition of a fetch session gets its turn", async () => {
  const topic = { name: "turns", id: await createTopic("turns") };
  for (let partition = 0; partition < PARTITIONS; partition++) await append("turns", partition, 3);
  const seen: number[] = [];
  let sessionId = 0;
  for (let sessionEpoch = 0; sessionEpoch < 2 * PARTITIONS; sessionEpoch++) {
    const answer = fetch(IDS_VERSION, {
      maxBytes: 1,
      sessionId,
      sessionEpoch,
      topics:
        sessionEpoch > 0
          ? []
          : [
              {
                topicId: topic.id,
                partitions: Array.from({ length: PARTITIONS }, (_, partition) => ({
                  partition,
                  fetchOffset: 0,
                  partitionMaxBytes: 1000,
                })),
              },
            ],
    });
    ({ sessionId } = answer);
    const withRecords = answer.responses
      .flatMap(({ partitions }) => partitions)
      .filter(({ records }) => (records?.length ?? 0) > 0);
    assert.equal(withRecords.length, 1);
    seen.push(withRecords[0]!.partitionIndex);
  }
  assert.deepEqual(seen, [0, 1, 2, 0, 1, 2]);
});

node.test(
  "fetches of a large old batch wait for memory, or return no records if they may not wait",
  async () => {
    const topic = { name: "short", id: await createTopic("short") };
    await node.produce(topic.name, batchOf(1, { valueBytes: CONNECTION_BYTES_MIN }));
    await node.pause(2 * RECENT_MS);
    const { fetchMemory } = node.broker;
    const ask = (maxWaitMs: number): Promise<FetchResponse> =>
      node.send(fetchRequest, fetchResponse, IDS_VERSION, {
        maxWaitMs,
        minBytes: 1,
        topics: [
          {
            topicId: topic.id,
            partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }],
          },
        ],
      });
    const release = fetchMemory.hold(1e9);
    const [nothing] = (await ask(0)).responses[0]!.partitions;
    assert.equal(errorName(nothing!.errorCode), "NONE");
    assert.equal(nothing!.records?.length ?? 0, 0);
    const waiting = ask(60_000);
    const partition = node.broker.replicas.partitionOf(topic.name, 0)!;
    await eventually(node.world.clock, "the fetch waits", () => partition.hasWaiting);
    release();
    const [something] = (await waiting).responses[0]!.partitions;
    assert.ok(something!.records!.length > 0);
    await eventually(node.world.clock, "the memory is released", () => fetchMemory.heldBytes === 0);
  },
);
