/** The warnings that need nodes with their own settings, or nodes that are down. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { DYNAMIC, Machines } from "../cli/machines.fixture.ts";

test("a plan says whether a node returns by itself, and which numbers are unknown without it", async () => {
  using machines = new Machines();
  const offsets = ["offsets.topic.replication.factor=3", "offsets.topic.num.partitions=1"];
  await machines.start(1, "controller.quorum.bootstrap.servers=one:9093", ...offsets);
  await machines.start(2, DYNAMIC, ...offsets);
  await machines.start(3, DYNAMIC, "controller.quorum.auto.join.enable=true", ...offsets);
  const voter = async (id: number) =>
    (await machines.lines("quorum replication")).find(
      (row) => row["id"] === id && row["role"] !== "observer",
    );
  const warningsOf = async (line: string): Promise<string> => {
    const { code, stderr } = await machines.run(`${line} --dry-run`);
    assert.equal(code, 0, stderr);
    return stderr.match(/^warning: .*/gm)?.join("\n") ?? "";
  };
  const { directoryId } = await machines.until("node 3 has joined", () => voter(3));
  await machines.ok("quorum add 2@two:9093");

  const returning = await warningsOf("quorum remove 3");
  assert.match(
    returning,
    /2 of 2 voters.*\n.*Node 3 has .*=true, so it makes itself a voter again/,
  );
  const tool = "kafka-metadata-quorum remove-controller --controller-id 3";
  assert.equal(
    await warningsOf(`${tool} --controller-directory-id=${String(directoryId)}`),
    returning,
  );
  assert.equal(await warningsOf("quorum remove 3 --bootstrap-controller one:9093"), returning);
  assert.match(await warningsOf("node remove 3"), /keeps its vote until it has stopped/);
  for (const line of ["quorum remove 2", "node remove 2"])
    assert.doesNotMatch(await warningsOf(line), /auto.join/);
  await machines.ok("quorum remove 3 -y");
  await machines.until("node 3 has joined again", () => voter(3));

  const unregister = "kafka-cluster unregister-controller --id 3";
  const elect = "kafka-leader-election --election-type unclean --all-topic-partitions";
  assert.match(await warningsOf(unregister), /registers again by itself/);
  assert.equal(await warningsOf(elect), "");
  await machines.ok("topic create single --assign 3");
  await machines.ok("group reset billing -t single --to earliest -y");
  machines.kill(3);
  const unclean = await machines.until(
    "a partition has no leader",
    async () => (await warningsOf(elect)) || undefined,
  );
  assert.match(unclean, /1 partition without a leader: single-0.*records that it lacks are lost/);
  await machines.until(
    "node 3 counts as stopped",
    async () => (await warningsOf(unregister)) === "",
  );
  assert.doesNotMatch(await warningsOf("quorum remove 3"), /auto.join/);
  assert.match(await warningsOf("quorum remove 2"), /1 of 2 voters running, .* no majority/);
  assert.doesNotMatch(await warningsOf("kafka-cluster unregister --id 3"), /running/);
  assert.match(await warningsOf("group delete billing"), /an unknown number of records of single/);
  await machines.ok("group delete billing -y");
});
