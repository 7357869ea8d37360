import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { basisAt } from "../../storage/cleaner/compaction-basis.ts";
import { Log } from "../../storage/log.ts";
import { batchOf, marker } from "../../storage/storage.fixture.ts";
import type { Partition } from "../partition/partition.ts";
import { FETCH_MEMORY_BYTES } from "./memory.ts";
import {
  append,
  change,
  outcomeOf,
  unusual,
  usual,
  type Event,
  type Scene,
} from "./session-events.fixture.ts";
import { CONSUMER, SessionClient, SessionLeader } from "./session-leader.fixture.ts";

const BATCH_BYTES = batchOf(1).length;

/** Two followers and a consumer wait at the ends of three logs, whose next records will be cached. */
async function sceneAtTails({ usesShortPath } = { usesShortPath: true }): Promise<Scene> {
  const leader = await SessionLeader.start(3);
  leader.usesShortPath = usesShortPath;
  const clients = [2, 3, CONSUMER].map((id) => new SessionClient(leader, id));
  for (const client of clients) client.advances = true;
  for (const partition of leader.partitions) append(partition);
  await deliver({ leader, clients });
  return { leader, clients };
}

/** Lets new records reach the followers, and then the consumer. */
async function deliver({ leader, clients }: Scene): Promise<void> {
  for (let round = 0; round < 3; round++) {
    await leader.clock.advance(1);
    for (const client of clients) client.fetch();
  }
}

function beginTransaction(partition: Partition): void {
  const producerEpoch = partition.log.logEndOffset;
  append(
    partition,
    batchOf(1, { producerId: 7, producerEpoch, baseSequence: 0, isTransactional: true }),
  );
}

function transaction(end: "abort" | "commit" | "open"): Event {
  return ({ clients, partition }) => {
    clients[2]!.settings.isolationLevel = 1;
    beginTransaction(partition);
    if (end !== "open") append(partition, marker(end, partition.log.logEndOffset), "coordinator");
  };
}

const traffic: Record<string, Event> = {
  ...usual,
  deliver,
  record(scene) {
    append(scene.partition);
    return deliver(scene);
  },
  burst(scene) {
    for (const partition of [...scene.leader.partitions, scene.partition]) append(partition);
    return deliver(scene);
  },
};

const changes: Record<string, Event> = {
  ...unusual,
  openTransaction: transaction("open"),
  commit: transaction("commit"),
  abort: transaction("abort"),
  noMinBytes: ({ client }) => (client.settings.minBytes = 0),
  manyMinBytes: ({ client }) => (client.settings.minBytes = 5 * BATCH_BYTES),
  noWait: ({ client }) => (client.settings.maxWaitMs = 0),
  twoBatches: ({ client }) => (client.settings.maxBytes = 2 * BATCH_BYTES),
  partitionMaxBytes: ({ client }) => (client.partitionSettings.partitionMaxBytes = BATCH_BYTES),
  noSession: ({ client }) => (client.usesSession = false),
  diverge({ client, partition }) {
    client.partitionSettings.lastFetchedEpoch = partition.leaderEpoch;
    change(partition, { leaderEpoch: partition.leaderEpoch + 1 });
    append(partition);
    client.catchUp();
  },
  roll: ({ partition: { log } }) => log.isOffline || log.roll(),
  withdraw: ({ partition }) =>
    partition.limitService(partition.isWithdrawn ? "serving" : "withdrawn"),
  unfinishedCopy: ({ partition: { log } }) =>
    log.listing.setBasis(basisAt(log, log.logEndOffset, 0)),
  noMemory: ({ leader }) => leader.parts.fetchMemory.hold(FETCH_MEMORY_BYTES),
  clientQuota({ leader }) {
    const entity = [{ entityType: "user", entityName: null }];
    const value = { entity, key: "consumer_byte_rate", value: 20, remove: false };
    leader.beginToApply({ kind: "ClientQuotaRecord", version: 0, value });
  },
  replicationQuota({ leader, partition }) {
    change(partition, { isr: [1, 3] });
    partition.log.config = { ...partition.log.config, leaderThrottledReplicas: ["*"] };
    leader.parts.leaderQuota.record(Infinity);
  },
};

function stateOf(scene: Scene): unknown {
  const { observer, parts, partitions } = scene.leader;
  return [
    outcomeOf(scene),
    parts.fetchMemory.heldBytes,
    [observer.fetched.get("orders"), observer.replicated.get("orders")],
    partitions.map(({ partition }) => observer.placeOf("orders", partition, "client", "host")),
  ];
}

type Step = readonly [event: string, client: number, partition: number];

function stepOf(events: Record<string, Event>): fc.Arbitrary<Step> {
  return fc.tuple(fc.constantFrom(...Object.keys(events)), fc.nat(2), fc.nat(2));
}

async function comparePaths(history: readonly Step[]): Promise<void> {
  const scenes = [await sceneAtTails(), await sceneAtTails({ usesShortPath: false })] as const;
  for (const [name, client, partition] of history) {
    for (const { leader, clients } of scenes) {
      const event = traffic[name] ?? changes[name]!;
      await event({
        leader,
        clients,
        client: clients[client]!,
        partition: leader.partitions[partition]!,
      });
      await leader.clock.advance(1);
    }
    assert.deepEqual(stateOf(scenes[0]), stateOf(scenes[1]));
  }
}

test("the short path and the general path give the same responses at the same times, and see the same followers", async () => {
  const step = fc.oneof(
    { arbitrary: stepOf(traffic), weight: 4 },
    { arbitrary: stepOf(changes), weight: 1 },
  );
  // Each change also meets a healthy leader, once for a follower and once for the consumer.
  const examples = Object.keys(changes).flatMap((name) =>
    [0, 2].map((client): [Step[]] => [
      [name, "round", "record", name, "burst", "append", "round", "round"].map((event) => [
        event,
        client,
        1,
      ]),
    ]),
  );
  const property = fc.property(fc.array(step, { maxLength: 30, size: "max" }), comparePaths);
  await fc.assert(property, { examples, numRuns: examples.length + 40 });
});

test("a record is read once for each client that waits for it, from the cache", async (t) => {
  const scene = await sceneAtTails();
  const general = t.mock.method(Log.prototype, "fetch").mock;
  const cached = t.mock.method(Log.prototype, "readCached").mock;
  for (const partition of scene.leader.partitions) {
    append(partition);
    await deliver(scene);
  }
  assert.deepEqual([general.callCount(), cached.callCount()], [0, 9]);
});
