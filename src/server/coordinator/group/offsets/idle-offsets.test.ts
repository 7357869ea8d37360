import assert from "node:assert/strict";
import { test } from "node:test";
import { BrokerConfig } from "../../../config/broker-config.ts";
import { MetadataDelta } from "../../../metadata/delta.ts";
import { ConfigResourceType } from "../../../metadata/image.ts";
import { groupCoordinatorSettingsOf } from "../group-coordinator-settings.ts";
import { ORDERS, PAYMENTS, World } from "../group-world.fixture.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const PARTITIONS = [0, 1, 2, 3];

/** The memory has room for three groups with four offsets each. */
const settings = { idleOffsetsBytesMax: 20_000, offsetsRetentionCheckIntervalMs: HOUR_MS };

function commitAll(world: World, groupId: string, metadata = ""): void {
  for (const partition of PARTITIONS) world.commitError({ groupId, partition, metadata });
  world.clock.advance(HOUR_MS);
}

function offsetCounts(world: World): Record<string, number> {
  const names = world.list().groups.map(({ groupId }) => groupId);
  return Object.fromEntries(names.map((name) => [name, Object.keys(world.offsets(name)).length]));
}

test("an idle group keeps its offsets, with former members and without, and on a new coordinator", () => {
  const world = new World({ settings });
  const { ids, generation } = world.stableGroup(1);
  world.commitError({ memberId: ids[0]!, generation });
  world.leave([{ memberId: ids[0]! }]);
  commitAll(world, "simple");
  world.clock.advance(60 * DAY_MS);
  const reloaded = world.reloaded({ settings });
  reloaded.clock.advance(60 * DAY_MS);
  assert.deepEqual(offsetCounts(reloaded), { g: 1, simple: 4 });
});

test("if the memory is full, the groups that have been idle longest expire whole", () => {
  const world = new World({ settings });
  for (const groupId of ["c", "a", "e", "b", "d", "c"]) commitAll(world, groupId);
  assert.equal(Object.keys(offsetCounts(world)).length, 5, "the bound spares the first week");
  world.clock.advance(8 * DAY_MS);
  assert.deepEqual(offsetCounts(world), { b: 4, c: 4, d: 4 });
});

test("metadata counts, and a group that cannot fit displaces no other", () => {
  const world = new World({ settings });
  commitAll(world, "small");
  commitAll(world, "large", "x".repeat(4000));
  world.clock.advance(8 * DAY_MS);
  assert.deepEqual(offsetCounts(world), { small: 4 });
});

/** A world with the defaults of a broker, in which `orders` has this setting. */
function worldWith(name: string, value: string): World {
  const { groups } = groupCoordinatorSettingsOf(
    new BrokerConfig(new Map([["node.id", "1"]]), new Set()),
  );
  const world = new World({ settings: { ...groups, offsetsRetentionCheckIntervalMs: DAY_MS } });
  const delta = new MetadataDelta(world.image);
  const resource = { resourceType: ConfigResourceType.TOPIC, resourceName: ORDERS };
  delta.applyRecord({ kind: "ConfigRecord", version: 0, value: { ...resource, name, value } });
  world.changeMetadata(delta);
  return world;
}

test("a group stays whole for 100 days after the last of its topics has deleted what it has read", () => {
  for (const [name, value, days] of [
    ["retention.bytes", "1", 114],
    ["retention.ms", `${365 * DAY_MS}`, 472],
    ["segment.ms", `${30 * DAY_MS}`, 137],
    ["cleanup.policy", "compact,delete", 114],
    ["cleanup.policy", "compact", Infinity],
    ["retention.ms", "-1", Infinity],
  ] as const) {
    const world = worldWith(name, value);
    for (const topic of [ORDERS, PAYMENTS]) world.commitError({ topic });
    world.clock.advance((Math.min(days, 1000) - 1) * DAY_MS);
    assert.deepEqual(offsetCounts(world), { g: 2 }, `${name}=${value}`);
    world.clock.advance(2 * DAY_MS);
    assert.deepEqual(offsetCounts(world), days === Infinity ? { g: 2 } : {}, `${name}=${value}`);
  }
});

test("a monthly job keeps the offset of a partition that has been quiet for a year", () => {
  const world = worldWith("cleanup.policy", "delete");
  world.commitError({ partition: 0 });
  for (let month = 0; month < 12; month++) {
    world.commitError({ partition: 1 });
    world.clock.advance(31 * DAY_MS);
  }
  assert.deepEqual(offsetCounts(world), { g: 2 });
});

test("a commit with its own retention time expires", () => {
  const world = new World({ settings });
  world.commitError({ version: 4, retentionTimeMs: HOUR_MS });
  world.clock.advance(2 * HOUR_MS);
  assert.deepEqual(offsetCounts(world), {});
});
