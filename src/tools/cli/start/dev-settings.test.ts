import assert from "node:assert/strict";
import { test } from "node:test";
import type { BrokerConfig } from "../../../server/config/broker-config.ts";
import { readEnvironment } from "../../../server/config/environment.ts";
import { logConfigOf } from "../../../server/config/log-config.ts";
import { loadNodeConfig } from "../../../server/config/node-config.ts";
import { withDevSettings } from "./dev-settings.ts";

function devConfig(set: readonly string[], env: Record<string, string> = {}): BrokerConfig {
  const environment = readEnvironment(env);
  const flags = { set: withDevSettings(set, environment.layer.texts), anyControllerPort: true };
  return loadNodeConfig({ dataDirectory: "/data", environment, flags }).config;
}

test("moldau dev has quick heartbeats, unless the user sets the interval or a limit", () => {
  for (const [config, intervalMs] of [
    [devConfig(["group.consumer.max.size=5"]), 500],
    [devConfig(["group.consumer.min.heartbeat.interval.ms=2000"]), 5000],
    [devConfig([], { KAFKA_GROUP_CONSUMER_HEARTBEAT_INTERVAL_MS: "6000" }), 6000],
  ] as const) {
    assert.equal(config.get("group.consumer.heartbeat.interval.ms"), intervalMs);
    assert.equal(config.get("group.share.heartbeat.interval.ms"), 500);
    assert.equal(config.get("group.streams.heartbeat.interval.ms"), 5000);
  }
});

test("the controller of moldau dev takes any free port, unless the user names its port", () => {
  for (const [set, port] of [
    [[], 0],
    [["listeners=PLAINTEXT://127.0.0.1:7000"], 0],
    [["listeners=PLAINTEXT://127.0.0.1:7000,CONTROLLER://127.0.0.1:9093"], 9093],
    [["controller.quorum.voters=1@127.0.0.1:9093"], 9093],
  ] as const) {
    const config = devConfig(set);
    assert.equal(config.get("listeners").at(-1), `CONTROLLER://127.0.0.1:${port}`);
  }
});

test("moldau dev waits for no flush, unless the user asks for it", () => {
  const { flushesOnlyReplica, flushMessages } = logConfigOf(devConfig([]), new Map());
  assert.deepEqual([flushesOnlyReplica, flushMessages], [false, Number.MAX_SAFE_INTEGER]);
  const asked = devConfig([], { KAFKA_LOG_FLUSH_INTERVAL_MESSAGES: "1" });
  assert.equal(logConfigOf(asked, new Map()).flushMessages, 1);
});
