import assert from "node:assert/strict";
import { test } from "node:test";

import { BrokerConfig } from "./broker-config.ts";
import { logConfigOf } from "./log-config.ts";
import { LONG_MAX } from "./value-type.ts";

function broker(texts: Readonly<Record<string, string>> = {}): BrokerConfig {
  return new BrokerConfig(new Map(Object.entries({ "node.id": "1", ...texts })), new Set());
}

const own = (texts: Readonly<Record<string, string>>) => new Map(Object.entries(texts));

test("a dynamic value overrides the static one, and this broker's overrides the cluster's", () => {
  const config = broker({ "log.segment.bytes": "2000000" });
  assert.equal(config.get("log.segment.bytes"), 2_000_000);
  config.applyDynamic("", own({ "log.segment.bytes": "3000000" }));
  assert.equal(config.get("log.segment.bytes"), 3_000_000);
  config.applyDynamic("1", own({ "log.segment.bytes": "4000000" }));
  assert.equal(config.get("log.segment.bytes"), 4_000_000);
  config.applyDynamic("2", own({ "log.segment.bytes": "5000000" }));
  assert.equal(config.get("log.segment.bytes"), 4_000_000);
  config.applyDynamic("1", own({}));
  config.applyDynamic("", own({}));
  assert.equal(config.get("log.segment.bytes"), 2_000_000);
});

test("onChange reports the values that changed, and is not called when none did", () => {
  const config = broker();
  const heard: string[][] = [];
  const end = config.onChange((changed) => heard.push([...changed]));
  config.applyDynamic("", own({ "log.retention.ms": "5", "message.max.bytes": "1048588" }));
  config.applyDynamic("1", own({ "log.retention.ms": "5" }));
  end();
  config.applyDynamic("1", own({ "log.retention.ms": "6" }));
  assert.deepEqual(heard, [["log.retention.ms"]]);
});

test("a dynamic value that is no longer valid is ignored", () => {
  const config = broker({ "log.segment.bytes": "2000000" });
  config.applyDynamic("1", own({ "log.segment.bytes": "nonsense" }));
  assert.equal(config.get("log.segment.bytes"), 2_000_000);
});

test("a setting with a listener's prefix applies to that listener", () => {
  const config = broker({ "max.connections": "5", "listener.name.internal.max.connections": "9" });
  assert.equal(config.getFor("INTERNAL", "max.connections"), 9);
  assert.equal(config.getFor("EXTERNAL", "max.connections"), 5);
});

test("proposing a change changes nothing", () => {
  const config = broker();
  const proposed = config.proposed("", own({ "log.retention.ms": "5" }));
  assert.equal(proposed.get("log.retention.ms"), 5);
  assert.equal(config.get("log.retention.ms"), null);
});

test("a topic inherits the broker's setting in the smallest unit that is set", () => {
  const retention = (texts: Readonly<Record<string, string>>) =>
    logConfigOf(broker(texts), own({})).retentionMs;
  assert.equal(retention({}), 168 * 3_600_000);
  assert.equal(retention({ "log.retention.hours": "2" }), 7_200_000);
  assert.equal(retention({ "log.retention.hours": "2", "log.retention.minutes": "3" }), 180_000);
  assert.equal(retention({ "log.retention.minutes": "3", "log.retention.ms": "4" }), 4);
  assert.equal(retention({ "log.retention.hours": "-1" }), -1);
  assert.equal(retention({ "log.retention.minutes": "-7" }), -1);
  assert.equal(retention({ "log.retention.ms": "-2" }), -1);
  assert.equal(retention({ "log.retention.hours": "2147483647" }), 2_147_483_647 * 3_600_000);
  const rolling = logConfigOf(
    broker({ "log.roll.hours": "1", "log.roll.jitter.hours": "1" }),
    own({}),
  );
  assert.deepEqual([rolling.segmentMs, rolling.segmentJitterMs], [3_600_000, 3_600_000]);
  assert.equal(logConfigOf(broker({ "log.flush.scheduler.interval.ms": "7" }), own({})).flushMs, 7);
});

test("a topic's own settings override the broker's, and it can have both cleanup policies or none", () => {
  const of = (texts: Readonly<Record<string, string>>) => logConfigOf(broker(), own(texts));
  assert.equal(of({ "retention.ms": "-1" }).retentionMs, -1);
  assert.equal(of({ "flush.messages": "1" }).flushMessages, 1);
  assert.equal(of({}).flushMessages, LONG_MAX);
  assert.equal(of({ "internal.segment.bytes": "100" }).segmentBytes, 100);
  const policy = (text: string) => {
    const { compact, delete: deletes } = of({ "cleanup.policy": text });
    return [compact, deletes];
  };
  assert.deepEqual(policy("compact"), [true, false]);
  assert.deepEqual(policy("compact,delete"), [true, true]);
  assert.deepEqual(policy(""), [false, false]);
  assert.equal(of({ "retention.ms": "nonsense" }).retentionMs, 168 * 3_600_000);
});

test("the largest long keeps its text and is read as the largest safe integer", () => {
  const config = broker({ "log.flush.interval.messages": "9223372036854775807" });
  assert.equal(config.get("log.flush.interval.messages"), LONG_MAX);
  assert.equal(config.text("log.flush.interval.messages"), "9223372036854775807");
});

test("any value of a flush setting turns off the flushes of an only replica", () => {
  const flushes = (ofBroker: Record<string, string>, ofTopic: Record<string, string>): boolean =>
    logConfigOf(new BrokerConfig(own(ofBroker), new Set(Object.keys(ofBroker))), own(ofTopic))
      .flushesOnlyReplica;
  assert.equal(flushes({}, {}), true);
  for (const unit of ["messages", "ms"])
    for (const value of ["1", "9223372036854775807"]) {
      assert.equal(flushes({ [`log.flush.interval.${unit}`]: value }, {}), false);
      assert.equal(flushes({}, { [`flush.${unit}`]: value }), false);
    }
});
