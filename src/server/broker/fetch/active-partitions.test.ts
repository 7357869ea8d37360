import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { deleteOnAllReplicas } from "../partition/replicated-deletion.ts";
import {
  append,
  becomeIdle,
  outcomeOf,
  sceneOf,
  unusual,
  usual,
} from "./session-events.fixture.ts";
import { CONSUMER, SessionClient, WAIT_MS } from "./session-leader.fixture.ts";

test("a session answers, and counts for its follower, as if each fetch read all partitions", async () => {
  const names = fc.oneof(
    { arbitrary: fc.constantFrom(...Object.keys(usual)), weight: 3 },
    { arbitrary: fc.constantFrom(...Object.keys(unusual)), weight: 1 },
  );
  const histories = fc.array(fc.tuple(names, fc.nat(2), fc.nat(2)), { maxLength: 50, size: "max" });
  const property = fc.property(histories, async (history) => {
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
