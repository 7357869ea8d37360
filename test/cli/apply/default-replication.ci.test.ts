import assert from "node:assert/strict";
import { test } from "node:test";
import { ConfigResourceType } from "../../../src/server/metadata/image.ts";
import { project } from "../../apply/start-files.fixture.ts";
import { Machines, STATIC } from "../machines.fixture.ts";

class PlainMachines extends Machines {
  override settingsOf(id: number, more: readonly string[]): string[] {
    return super
      .settingsOf(id, more)
      .filter((line) => !/^(?:default\.replication|min\.insync)/.test(line));
  }
}

test("apply sees no difference in the replication that new topics get by default", async (t) => {
  const { file } = project(
    t,
    "topics:\n  plain: {}\n  unset: { config: { min.insync.replicas: null } }\n",
  );
  using machines = new PlainMachines();
  await machines.startAll([1, 2, 3], STATIC);
  await machines.ok(`apply ${file}`);
  await machines.ok(`apply ${file} --check`);
  const { image } = machines.nodes.get(1)!.broker;
  assert.deepEqual(
    ["plain", "unset"].map((name) => [
      image.topic(name)?.partitions[0]?.replicas.length,
      image.configsOf(ConfigResourceType.TOPIC, name).get("min.insync.replicas"),
    ]),
    [
      [3, "2"],
      [3, undefined],
    ],
  );
});
