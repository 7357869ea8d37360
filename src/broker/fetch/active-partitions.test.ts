import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { batchOf, TOPIC_ID } from "../../storage/storage.fixture.ts";
import type { Partition, PartitionState } from "../partition/partition.ts";
import { deleteOnAllReplicas } from "../partition/replicated-deletion.ts";
import { ACKS_LEADER } from "../partition/waiting-appends.ts";
import { CONSUMER, SessionClient, SessionLeader, WAIT_MS } from "./session-leader.fixture.ts";

const APPEND_TIME_MS = 2e12;

interface Scene {
  readonly leader: SessionLeader;
  readonly clients: readonly SessionClient[];
}
type Event = (
  at: Scene & { readonly client: SessionClient; readonly partition: Partition },
) => unknown;

async function sceneOf(partitions: number, { namesAll } = { namesAll: false }): Promise<Scene> {
  const leader = await SessionLeader.start(partitions);
  const clients = [2, 3, CONSUMER].map((id) => new SessionClient(leader, id, { namesAll }));
  await becomeIdle({ leader, clients });
  return { leader, clients };
}

/** Ends with fetches that wait. */
async function becomeIdle({ leader, clients }: Scene): Promise<void> {
  for (let round = 0; round < 3; round++) {
    await leader.clock.advance(WAIT_MS);
    for (const client of clients) {
      client.catchUp();
      client.fetch();
    }
  }
}

function append(partition: Partition): void {
  if (!partition.isLeader) return;
  partition.appendAsLeader(batchOf(1), {
    origin: "client",
    nowMs: APPEND_TIME_MS,
    acks: ACKS_LEADER,
  });
}

function change(partition: Partition, state: Partial<PartitionState>): void {
  partition.update({
    ...partition.state,
    ...state,
    partitionEpoch: partition.state.partitionEpoch + 1,
  });
}

const usual: Record<string, Event> = {
  becomeIdle,
  append: ({ partition }) => append(partition),
  fetch: ({ client }) => client.fetch(),
  catchUp: ({ client }) => client.catchUp(),
  async round({ leader, clients }) {
    await leader.clock.advance(WAIT_MS);
    for (const client of clients) client.fetch();
  },
};

const unusual: Record<string, Event> = {
  retention: ({ partition: { log } }) => log.advanceLogStartOffset(log.highWatermark),
  deleteRecords({ partition, leader: { clock, calls } }) {
    const done = deleteOnAllReplicas(partition, partition.highWatermark, { clock, timeoutMs: 999 });
    void Promise.resolve(done).then((errorCode) => calls.push(`deleted: ${errorCode}`));
  },
  truncate: ({ partition: { log } }) => log.truncateTo(log.logStartOffset),
  shrink: ({ partition }) => change(partition, { isr: [1, 3] }),
  expand: ({ partition }) => change(partition, { isr: [1, 2, 3], replicas: [1, 2, 3] }),
  reassign: ({ partition }) => change(partition, { isr: [1, 3], replicas: [1, 3] }),
  elect: ({ partition }) =>
    change(partition, { leader: 1, leaderEpoch: partition.leaderEpoch + 1 }),
  resign: ({ partition }) =>
    change(partition, { leader: 3, leaderEpoch: partition.leaderEpoch + 1 }),
  minIsr({ partition: { log } }) {
    log.config = { ...log.config, minInsyncReplicas: 4 - log.config.minInsyncReplicas };
  },
  lateFetch: ({ partition }) => partition.followerFetched(2, 0, 200),
  failDirectory: ({ partition }) => partition.log.directory.fail(new Error("broken")),
  deleteTopic({ leader }) {
    if (leader.first === undefined) return;
    leader.beginToApply({ kind: "RemoveTopicRecord", version: 0, value: { topicId: TOPIC_ID } });
  },
  rights: ({ leader }) => (leader.isAllowed = !leader.isAllowed),
  staleEpoch: ({ client }) => client.brokerEpoch--,
  registerAgain: ({ leader }) => leader.registerAgain(2),
  evict: ({ leader, client }) => leader.sessions.remove(client.sessionId),
  forget: ({ client: { leftOut }, partition: { partition } }) =>
    leftOut.delete(partition) || leftOut.add(partition),
  minBytes: ({ client }) => (client.settings.minBytes = batchOf(1).length + 1),
  maxBytes: ({ client }) => (client.settings.maxBytes = 1),
  readCommitted: ({ clients }) => (clients[2]!.settings.isolationLevel = 1),
  rack: ({ clients }) => (clients[2]!.settings.rackId = "near"),
};

/** The responses, and all that the leader derives from fetches. */
function outcomeOf({ leader, clients }: Scene): unknown {
  const sinceMs = leader.clock.monotonicMs() - WAIT_MS;
  return {
    responses: clients.map(({ responses }) => responses.splice(0)),
    calls: leader.calls.splice(0),
    partitions: leader.partitions.map((partition) => [
      partition.highWatermark,
      partition.lowWatermark,
      partition.isFollowedSince(sinceMs),
      partition.laggingSince(sinceMs),
      partition.describeLag(2),
      partition.describeLag(3),
    ]),
  };
}

test("a session answers, and counts for its follower, as if each fetch read all partitions", async () => {
  const names = fc.oneof(
    { arbitrary: fc.constantFrom(...Object.keys(usual)), weight: 3 },
    { arbitrary: fc.constantFrom(...Object.keys(unusual)), weight: 1 },
  );
  const histories = fc.array(fc.tuple(names, fc.nat(2), fc.nat(2)), { maxLength: 50, size: "max" });
  const property = fc.asyncProperty(histories, async (history) => {
    const scenes = [await sceneOf(3), await sceneOf(3, { namesAll: true })] as const;
    for (const [name, client, partition] of history) {
      for (const scene of scenes) {
        const { leader, clients } = scene;
        const event = usual[name] ?? unusual[name]!;
        await event({
          ...scene,
          client: clients[client]!,
          partition: leader.partitions[partition]!,
        });
        await leader.clock.advance(1);
      }
      assert.deepEqual(outcomeOf(scenes[0]), outcomeOf(scenes[1]));
    }
  });
  await fc.assert(property, { numRuns: 200 });
});

test("an append is replicated and consumed without a look at the other partitions", async (t) => {
  const scene = await sceneOf(20);
  const { replicas, partitions } = scene.leader;
  const { mock } = t.mock.method(replicas, "partitionOf");
  append(partitions[7]!);
  await becomeIdle(scene);
  assert.equal(partitions[7]!.highWatermark, 1);
  assert.deepEqual(new Set(mock.calls.map((call) => call.arguments[1])), new Set([7]));
});

test("a closed connection ends the session of a follower, and one whose id was not sent yet", async () => {
  const { leader, clients } = await sceneOf(1);
  const newcomer = new SessionClient(leader, CONSUMER);
  newcomer.fetch();
  const sizes = [newcomer, ...clients].map(({ waiting }) => {
    waiting?.onClosed?.();
    return leader.sessions.size;
  });
  assert.deepEqual(sizes, [3, 2, 1, 1]);
});

test("a client that may not replicate has no precedence, although it names a broker", async () => {
  const { leader, clients } = await sceneOf(1);
  new SessionClient(leader, CONSUMER).fetch();
  leader.isAllowed = false;
  new SessionClient(leader, 2).fetch();
  const { sessionId, sessionEpoch } = clients[2]!;
  assert.equal(leader.sessions.find(sessionId, sessionEpoch + 1, true).kind, "session");
});

test("a fetch does not wait if an idle partition gets records while another one is read", async () => {
  const { leader, clients } = await sceneOf(2);
  leader.first!.onHighWatermark(() => append(leader.partitions[1]!));
  append(leader.first!);
  await leader.clock.advance(1);
  for (const client of clients) client.catchUp();
  for (const client of clients) client.fetch();
  await leader.clock.advance(1);
  assert.match(clients[1]!.responses.at(-1)!, /"partitionIndex":1/);
});

test("an idle consumer is sent to the follower in its rack once that has its offset", async () => {
  const scene = await sceneOf(1);
  const { leader, clients } = scene;
  const consumer = clients[2]!;
  append(leader.first!);
  await becomeIdle(scene);
  leader.first!.followerFetched(2, 0, 200);
  consumer.settings.rackId = "near";
  await becomeIdle({ leader, clients: [consumer] });
  assert.doesNotMatch(consumer.responses.at(-1)!, /preferredReadReplica/);
  await becomeIdle(scene);
  assert.match(consumer.responses.at(-1)!, /"preferredReadReplica":2/);
});

test("a partition stays active for all followers while a commit or a deletion waits for one", async () => {
  const scene = await sceneOf(1);
  const { clock, first } = scene.leader;
  const partition = first!;
  const deleteAll = (): unknown => deleteOnAllReplicas(partition, 1, { clock, timeoutMs: 999 });
  for (const begin of [append, deleteAll]) {
    begin(partition);
    await becomeIdle({ ...scene, clients: scene.clients.slice(0, 1) });
    assert.equal(partition.isSettledFor(2), false);
    await becomeIdle(scene);
    assert.equal(partition.isSettledFor(2), true);
  }
});

test("the observer sees that a consumer still fetches an idle partition", async () => {
  const scene = await sceneOf(1);
  const { clock, observer } = scene.leader;
  await clock.advance(5000);
  const sinceMs = clock.nowMs();
  await becomeIdle(scene);
  assert.ok(observer.placeOf("orders", 0, "client", "host")!.readers[0]!.lastMs >= sinceMs);
});

test("a follower of idle partitions counts as fetching for as long as it sends requests", async () => {
  const scene = await sceneOf(1);
  const { clock, first } = scene.leader;
  await becomeIdle(scene);
  assert.equal(first!.isFollowedSince(clock.monotonicMs() - 1), true);
  await clock.advance(3 * WAIT_MS);
  assert.equal(first!.isFollowedSince(clock.monotonicMs() - WAIT_MS), false);
});
