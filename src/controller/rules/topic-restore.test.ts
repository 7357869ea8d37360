import assert from "node:assert/strict";
import { test } from "node:test";
import { ConfigResourceType } from "../../metadata/image.ts";
import { RESTORE_SETTING } from "../../metadata/restore-order.ts";
import { errorName } from "../../protocol/error-code.ts";
import { OTHER_ID, stateWith } from "../cluster-state.fixture.ts";
import { changeConfigs, ConfigOperation, replaceConfigs } from "./config-change.ts";

const ORDER = `moldau/points/000001-1.point ${OTHER_ID} 10000 5 false`;
const ORDERS = { type: ConfigResourceType.TOPIC, name: "orders" };
const configs = { [RESTORE_SETTING]: ORDER, "retention.ms": "-1" };
const clusters = {
  new: {},
  usual: { orders: [{}] },
  filling: { configs, orders: [{}, { leaderRecovering: true }] },
  filled: { configs, orders: [{}, {}] },
};

for (const [topic, changes, expected] of [
  ["new", { [RESTORE_SETTING]: ORDER }, "NONE"],
  ["new", { [RESTORE_SETTING]: `../${ORDER}` }, "INVALID_CONFIG"],
  ["new", { [RESTORE_SETTING]: ORDER, "retention.ms": "soon" }, "INVALID_CONFIG"],
  ["usual", { [RESTORE_SETTING]: ORDER }, "INVALID_CONFIG"],
  ["filling", { [RESTORE_SETTING]: null }, "INVALID_CONFIG"],
  ["filled", { [RESTORE_SETTING]: null }, "NONE"],
  ["filled", { [RESTORE_SETTING]: null, "retention.ms": "1" }, "INVALID_CONFIG"],
  ["filled", { "retention.ms": null }, "INVALID_CONFIG"],
] as const) {
  test(`${JSON.stringify(changes)} for a ${topic} topic gives ${expected}`, () => {
    const operations = Object.entries(changes).map(([name, value]) => ({
      name,
      value,
      operation: value === null ? ConfigOperation.DELETE : ConfigOperation.SET,
    }));
    const { error } = changeConfigs(
      stateWith(clusters[topic]),
      ORDERS,
      operations,
      topic === "new",
    );
    assert.equal(errorName(error.code), expected);
  });
}

test("a tool that replaces all settings does not open a half-restored topic", () => {
  const { error } = replaceConfigs(
    stateWith(clusters.filling),
    ORDERS,
    new Map([["retention.ms", "-1"]]),
  );
  assert.match(error.message ?? "", /is being restored/);
});
