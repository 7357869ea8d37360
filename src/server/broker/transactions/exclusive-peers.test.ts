import assert from "node:assert/strict";
import { test } from "node:test";
import { endTxnRequest, endTxnResponse } from "../../../common/protocol/messages/end-txn.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import { EXCLUSIVE_CONNECTIONS_MAX, ExclusivePeers } from "./exclusive-peers.ts";
import { PeerBrokers } from "./peer-brokers.fixture.ts";

const call = apiCall(endTxnRequest, endTxnResponse);

/** Broker 0 answers a request as its transactional id says. */
async function start() {
  const brokers = await PeerBrokers.start();
  brokers.other.serve(endTxnRequest, endTxnResponse, ({ transactionalId }) =>
    transactionalId === "silent" || transactionalId === "close" ? transactionalId : {},
  );
  const peers = new ExclusivePeers(brokers.optionsFor("test"));
  const ask = (transactionalId: "answer" | "silent" | "close") =>
    peers
      .request(0, call, { transactionalId, producerId: 7, producerEpoch: 0, committed: true })
      ?.then(
        () => "answered",
        () => "failed",
      );
  const answerTo = (...what: Parameters<typeof ask>) =>
    brokers.done(ask(...what) ?? Promise.resolve("not sent"));
  return { brokers, peers, ask, answerTo, clock: brokers.world.clock };
}

test("a request passes those that wait, until all connections are taken", async () => {
  const { brokers, peers, ask, answerTo } = await start();
  const waiting = Array.from({ length: EXCLUSIVE_CONNECTIONS_MAX - 1 }, () => ask("silent"));
  assert.deepEqual([await answerTo("answer"), await answerTo("answer")], ["answered", "answered"]);
  waiting.push(ask("silent"));
  assert.equal(await answerTo("answer"), "not sent");
  peers.close();
  for (const one of waiting) assert.equal(await brokers.done(one!), "failed");
});

test("one failure ends all requests to that broker, and no connection is opened for a second", async () => {
  const { ask, answerTo, clock } = await start();
  const waiting = ask("silent")!;
  assert.equal(await answerTo("close"), "failed");
  assert.equal(await clock.wait(waiting, 100), "failed");
  assert.equal(await answerTo("answer"), "not sent");
  await clock.advance(1000);
  assert.equal(await answerTo("answer"), "answered");
});

test("a connection is used again unless it was idle for a minute, or the broker stops", async () => {
  const { brokers, peers, answerTo, clock } = await start();
  const opened: number[] = [];
  for (const idleMs of [0, 59_000, 61_000]) {
    await clock.advance(idleMs);
    await answerTo("answer");
    opened.push(brokers.other.asked.filter((api) => api === "ApiVersions").length);
  }
  assert.deepEqual(opened, [1, 1, 2]);
  peers.close();
  assert.equal(await answerTo("answer"), "not sent");
});
