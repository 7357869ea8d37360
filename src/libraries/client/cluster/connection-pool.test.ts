import assert from "node:assert/strict";
import { subscribe, tracingChannel, unsubscribe } from "node:diagnostics_channel";
import { test, type TestContext } from "node:test";
import { ApiKey } from "../../../common/protocol/apis.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  apiVersionsRequest,
  apiVersionsResponse,
} from "../../../common/protocol/messages/api-versions.ts";
import {
  heartbeatRequest,
  heartbeatResponse,
} from "../../../common/protocol/messages/heartbeat.ts";
import { SimWorld } from "../../../common/platform/simulated/platform.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import { ConnectionSecurity } from "../../../common/wire/authentication.ts";
import { FakeBroker } from "../../../common/wire/fake-broker.fixture.ts";
import type { ConnectionEvent, RequestTrace } from "../diagnostics/channels.ts";
import { ClientMetrics } from "../diagnostics/client-metrics.ts";
import { isKafkaError, KafkaError } from "../errors/errors.ts";
import { ConnectionPool, SHARED_CHANNEL } from "./connection-pool.ts";
import { Deadline } from "./deadline.ts";

const heartbeatCall = apiCall(heartbeatRequest, heartbeatResponse);
const beat = { groupId: "g", memberId: "m", generationId: 1 };
const patient = { timeoutMs: 30_000 };

async function scene() {
  const world = new SimWorld({ seed: 1 });
  const broker = await FakeBroker.start(world.host("broker").start().platform.network, "broker");
  broker.serve(heartbeatRequest, heartbeatResponse, () => ({}));
  const { platform } = world.host("client").start();
  const metrics = new ClientMetrics();
  const pool = new ConnectionPool([{ host: "broker", port: 9092 }], {
    platform,
    clientId: "c",
    requestTimeoutMs: 5_000,
    security: new ConnectionSecurity({}, platform),
    metrics,
    clusterId: () => null,
    onLost: () => undefined,
  });
  const connect = () => {
    const [endpoint] = pool.bootstrapCandidates();
    const deadline = new Deadline(platform.clock, 5_000);
    return world.clock.wait(pool.connect(endpoint!, SHARED_CHANNEL, deadline));
  };
  return { world, broker, metrics, pool, connect };
}

/** What the diagnostics channels publish until the end of the test. */
function published(t: TestContext) {
  const events: ConnectionEvent[] = [];
  const traces: RequestTrace[] = [];
  const onEvent = (event: unknown): void => void events.push(event as ConnectionEvent);
  const subscribers = { asyncEnd: (trace: object) => void traces.push(trace as RequestTrace) };
  const requests = tracingChannel("moldau:client:request");
  subscribe("moldau:client:connection", onEvent);
  requests.subscribe(subscribers as never);
  t.after(() => {
    unsubscribe("moldau:client:connection", onEvent);
    requests.unsubscribe(subscribers as never);
  });
  return { events, traces };
}

test("a channel is closed while its connection is being opened", async (t) => {
  const { world, pool, connect } = await scene();
  const { events } = published(t);
  const connecting = connect();
  pool.closeChannel(pool.bootstrapCandidates()[0]!, SHARED_CHANNEL);
  await connecting;
  await world.clock.run({ untilMs: world.clock.monotonicMs() + 1000 });
  assert.deepEqual(
    events.map(({ kind }) => kind),
    ["opened", "closed"],
  );
});

test("connections and requests are published and counted", async (t) => {
  const { world, metrics, connect } = await scene();
  const { events, traces } = published(t);
  const connection = await connect();
  connection.nodeId = 3;
  await world.clock.wait(connection.request(heartbeatCall, beat, patient));
  connection.close();
  assert.deepEqual(
    events.map(({ kind, broker, nodeId }) => [kind, broker, nodeId]),
    [
      ["opened", "broker:9092", -1],
      ["closed", "broker:9092", 3],
    ],
  );
  const heartbeat = traces.at(-1)!;
  assert.deepEqual([heartbeat.api, heartbeat.nodeId], ["Heartbeat", 3]);
  assert.ok(heartbeat.durationMs! > 0 && heartbeat.responseBytes! > 0);
  assert.equal(metrics.connectionsCreated, 1);
  assert.equal(metrics.node(3).consumerLatencyMs.count, 1);
});

test("a request whose response cannot be read ends its trace with the error", async (t) => {
  const { world, broker, connect } = await scene();
  const { traces } = published(t);
  broker.serve(heartbeatRequest, heartbeatResponse, () => "silent");
  const connection = await connect();
  const failure = assert.rejects(connection.request(heartbeatCall, beat, patient), {
    name: "ConnectionError",
    code: "NOT_KAFKA",
  });
  broker.connections.at(-1)!.write([Buffer.from("0000000800000001deadbeef", "hex")]);
  await world.clock.wait(failure);
  const { api, error } = traces.at(-1)!;
  assert.ok(isKafkaError(error));
  assert.deepEqual([api, error.code], ["Heartbeat", "NOT_KAFKA"]);
});

test("a broker's refusal is an error with its code, sentence and class", async () => {
  const { broker, connect } = await scene();
  broker.serve(apiVersionsRequest, apiVersionsResponse, () => ({
    errorCode: ErrorCode.REBOOTSTRAP_REQUIRED,
  }));
  await assert.rejects(connect(), (error) => {
    assert.ok(error instanceof KafkaError);
    const { code, retriable, errorCode, message } = error;
    assert.deepEqual([code, retriable, errorCode], ["REBOOTSTRAP_REQUIRED", true, 129]);
    assert.match(message, /^broker:9092: this broker is not part of the expected cluster/);
    return true;
  });
});

test("an API that Moldau does not have is refused with a remedy", async () => {
  const { broker, connect } = await scene();
  for (const key of [ApiKey.HEARTBEAT, ApiKey.ALTER_CLIENT_QUOTAS]) broker.limit(key, undefined);
  const connection = await connect();
  await assert.rejects(connection.request(heartbeatCall, beat, patient), {
    name: "UnsupportedError",
    code: "UNSUPPORTED_API",
    remedy: /Moldau has no/,
  });
});
