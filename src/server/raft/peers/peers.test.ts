import assert from "node:assert/strict";
import { test } from "node:test";
import { ApiKey } from "../../../common/protocol/apis.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  apiVersionsRequest,
  apiVersionsResponse,
} from "../../../common/protocol/messages/api-versions.ts";
import { SimWorld } from "../../../common/platform/simulated/platform.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import { FakeBroker } from "../../../common/wire/fake-broker.fixture.ts";
import { ProcessWatch } from "../../../common/wire/process-watch.ts";
import { CLUSTER_ID, hostOf, PORT, serveQuorum } from "../driver.fixture.ts";
import type { RaftRequest } from "../messages.ts";
import { batchAt, loggerInto } from "../log/metadata-log.fixture.ts";
import {
  beginRequest,
  endpointsOf,
  endRequest,
  fetchRequest,
  fetchResponse,
  ledBy,
  snapshotRequest,
  snapshotResponse,
  voteRequest,
  voteResponse,
} from "../node.fixture.ts";
import { PeerConnections } from "./peer-connections.ts";
import { Peers, type PeerAnswer } from "./peers.ts";
import type { VoterEndpoint } from "../voters/voter-set.ts";

const NO_BYTES = Buffer.alloc(0);
const batches = batchAt(20, 5, ["a"]);
const fetched = fetchResponse({ fromOffset: 20, toOffset: 21 });
const otherListener = { name: "OTHER", host: hostOf(2), port: 1 };

/** Node 1 and its way to node 2, which answers every request. */
async function connected(clusterId = CLUSTER_ID) {
  const world = new SimWorld({ seed: 1 });
  const { clock } = world;
  const other = await FakeBroker.start(
    world.host(hostOf(2)).start().platform.network,
    hostOf(2),
    PORT,
  );
  const received: RaftRequest[] = [];
  const answer = <A>(request: RaftRequest, response: A): Promise<A> => {
    received.push(request);
    return Promise.resolve(response);
  };
  serveQuorum(
    {
      answer: (request) =>
        request.kind === "vote"
          ? answer(request, voteResponse())
          : answer(request, { kind: request.kind, error: "NONE", ...ledBy(2) }),
      answerFetch: (request) => answer(request, { answer: fetched, batches, logStartOffset: 0 }),
      answerFetchSnapshot: (request) =>
        answer(request, { answer: snapshotResponse(), bytes: Buffer.alloc(40, 1) }),
    },
    other,
  );
  const { platform } = world.host(hostOf(1)).start();
  const lines: string[] = [];
  const connections = new PeerConnections({ ...platform, clientId: "1", requestTimeoutMs: 2000 });
  const peers = new Peers({
    connections,
    clusterId,
    listenerName: "CONTROLLER",
    bootstrapServers: [...endpointsOf(2), otherListener],
    logger: loggerInto(lines),
    fetchTimeoutMs: 2000,
    watch: (watched) => new ProcessWatch({ ...platform, ...watched }),
  });
  const send = (request: RaftRequest, endpoints: VoterEndpoint[] = endpointsOf(2), to = 2) =>
    clock.wait(peers.send({ to, endpoints, request }));
  return { world, clock, other, received, lines, connections, peers, send };
}

const acknowledged = (kind: "begin-quorum-epoch" | "end-quorum-epoch"): PeerAnswer => {
  return { response: { kind, error: "NONE", ...ledBy(2) }, bytes: NO_BYTES };
};
const exchanges: [RaftRequest, PeerAnswer][] = [
  [voteRequest({ preVote: true }), { response: voteResponse(), bytes: NO_BYTES }],
  [beginRequest(), acknowledged("begin-quorum-epoch")],
  [endRequest(), acknowledged("end-quorum-epoch")],
  [fetchRequest(), { response: fetched, bytes: batches }],
  [snapshotRequest(), { response: snapshotResponse(), bytes: Buffer.alloc(40, 1) }],
];
for (const [request, expected] of exchanges) {
  test(`a ${request.kind} request arrives as it was sent, and so does its answer`, async () => {
    const { received, send } = await connected();
    assert.deepEqual([await send(request), received], [expected, [request]]);
  });

  test(`a ${request.kind} request of another cluster gets no answer, and the log says so once`, async () => {
    const { received, lines, send } = await connected("another");
    assert.deepEqual(
      [await send(request), await send(request), received],
      [undefined, undefined, []],
    );
    assert.match(
      lines.join("\n"),
      /^warn the controller at controller-2:9093 belongs to a cluster other than [^\n]*$/,
    );
  });
}

for (const [what, to, endpoints, isAnswered] of [
  ["the listener of the controllers", 2, [otherListener, ...endpointsOf(2)], true],
  ["the first listener if none has that name", 2, [{ ...otherListener, port: PORT }], true],
  ["nowhere if the node has no address", 2, [], false],
  ["the first bootstrap server by its id", -2, [], true],
  ["the second bootstrap server, which does not listen", -3, [], false],
] as const) {
  test(`a request goes to ${what}`, async () => {
    const { peers, lines, send } = await connected();
    assert.deepEqual(peers.bootstrapIds, [-2, -3]);
    assert.equal((await send(voteRequest(), [...endpoints], to)) !== undefined, isAnswered);
    assert.match(lines.join(), to === -3 ? /^debug no response from controller -3: \w/ : /^$/);
  });
}

test("a voter without pre-votes answers UNSUPPORTED_VERSION, and one that is down does not", async () => {
  const { other, send } = await connected();
  other.limit(ApiKey.VOTE, [0, 1]);
  const response = voteResponse({ error: "UNSUPPORTED_VERSION", granted: false });
  assert.deepEqual(await send(voteRequest({ preVote: true })), { response, bytes: NO_BYTES });
  assert.equal(await send(voteRequest({ epoch: 2 ** 40 })), undefined);
  assert.equal(await send(voteRequest({ preVote: true }), [otherListener]), undefined);
});

for (const [what, then, ends] of [
  ["is noticed", () => undefined, 1],
  [
    "is not noticed after the watch has stopped",
    (peers: Peers) => peers.watchLeader(undefined, assert.fail),
    0,
  ],
  ["is not noticed after the connections are closed", (peers: Peers) => peers.close(), 0],
] as const) {
  test(`the end of the leader's process ${what}`, async () => {
    const { world, clock, peers } = await connected();
    let ended = 0;
    peers.watchLeader([otherListener, ...endpointsOf(2)], () => ended++);
    await clock.advance(100);
    then(peers);
    world.host(hostOf(2)).kill();
    await clock.advance(1000);
    assert.equal(ended, ends);
  });
}

// ---- the connections

const apiVersions = apiCall(apiVersionsRequest, apiVersionsResponse);
const address = endpointsOf(2)[0]!;
const NOT_NOW = { code: "CONNECTION_FAILED", message: "not connecting to controller-2:9093 now" };

async function asking() {
  const set = await connected();
  const software = { clientSoftwareName: "test", clientSoftwareVersion: "1" };
  const ask = () => set.connections.request(address, apiVersions, software);
  return { ...set, ask };
}

test("requests to a controller share one connection, which is opened again after its end", async () => {
  const { clock, other, ask } = await asking();
  await clock.wait(Promise.all([ask(), ask()]));
  await clock.wait(ask());
  assert.equal(other.connections.length, 1);
  other.connections[0]?.destroy();
  await clock.advance(100);
  assert.equal((await clock.wait(ask())).errorCode, ErrorCode.NONE);
});

test("the pause after failed attempts to connect doubles up to 500 ms, and a success resets it", async () => {
  const { clock, other, ask } = await asking();
  for (const pauses of [[50, 100, 200, 400, 500], [50]]) {
    await clock.wait(other.stop());
    await clock.advance(100);
    for (const pauseMs of pauses) {
      await assert.rejects(clock.wait(ask()), ({ message }: Error) => message !== NOT_NOW.message);
      await clock.advance(pauseMs * 0.79);
      await assert.rejects(clock.wait(ask()), NOT_NOW);
      await clock.advance(pauseMs * 0.42);
    }
    await other.listen();
    await clock.wait(ask());
  }
});

test("a request without a response fails after the request timeout", async () => {
  const { world, clock, ask } = await asking();
  await clock.wait(ask());
  world.network.block(hostOf(2), hostOf(1));
  const startMs = clock.monotonicMs();
  await assert.rejects(clock.wait(ask()), { name: "WireError" });
  assert.equal(Math.round(clock.monotonicMs() - startMs), 2000);
});

for (const when of ["open", "being opened"]) {
  test(`closing ends a connection that is ${when}, and no other is opened`, async () => {
    const { clock, other, peers, ask } = await asking();
    if (when === "open") await clock.wait(ask());
    const underWay = ask();
    peers.close();
    await assert.rejects(clock.wait(underWay), { name: "WireError" });
    await assert.rejects(clock.wait(ask()), NOT_NOW);
    await clock.advance(100);
    assert.deepEqual(other.connections, []);
  });
}
