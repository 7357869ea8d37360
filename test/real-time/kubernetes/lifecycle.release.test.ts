/** A release on three machines, from an earlier version to its reinstallation, while one client in a pod writes. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { IMAGE } from "../docker/built-image.fixture.ts";
import { until } from "../docker/container-host.fixture.ts";
import { applicationPod, type Write, WRITER } from "./application.fixture.ts";
import { CHART, DNS_CACHE_SECONDS } from "./control-plane.fixture.ts";
import {
  admin,
  host,
  inSyncCounts,
  manualValues,
  plane,
  pods,
  recipe,
  shell,
  step,
  useCluster,
} from "./running-cluster.fixture.ts";

const EARLIER = "fdd3a4c1";
/** So many records reach every partition. */
const RECORDS_AFTER_STEP = 30;

useCluster({ zones: ["east", "west", "north"], earlierCommit: EARLIER });

let checkedCount = 0;

/** The results of all records so far and of some further ones, in the order of sending. */
async function settledWrites(): Promise<Write[]> {
  const { podIP } = (await plane.get("pods", "shop")).status;
  const count = Number(await shell(`curl -sS ${podIP}:8000`)) + RECORDS_AFTER_STEP;
  return until("each record has a result", () => {
    const writes = (pods.logOf("shop").match(/\{"number".*\}$/gm) ?? [])
      .map((line): Write => JSON.parse(line))
      .filter(({ number }) => number < count);
    return writes.length === count ? writes.sort((a, b) => a.number - b.number) : undefined;
  });
}

/** After the work, each acknowledged record is there once. A record may fail only while the cluster is stopped. */
function whileWriting(
  name: string,
  work: () => Promise<void>,
  { stopsCluster = false } = {},
): void {
  step(name, async (t) => {
    await work();
    const writes = await settledWrites();
    const recent = writes.slice(checkedCount);
    checkedCount = writes.length;
    const longestMs = recent.reduce((most, { waitedMs }) => Math.max(most, waitedMs), 0);
    const failed = recent.filter(({ error }) => error !== undefined);
    t.diagnostic(`${recent.length} records, ${failed.length} failed, longest wait ${longestMs} ms`);
    const mayFailBelow = stopsCluster ? writes.length - RECORDS_AFTER_STEP : 0;
    assert.equal(
      failed.find(({ number }) => number >= mayFailBelow),
      undefined,
    );
    const read = (await admin("consume orders -e -o raw")).split("\n").map(Number);
    const stored = new Set(read);
    assert.equal(stored.size, read.length, "no record may be stored twice");
    assert.deepEqual(
      writes.filter(({ number, error }) => error === undefined && !stored.has(number)),
      [],
    );
    await admin("cluster health --wait 2m");
    assert.deepEqual(await inSyncCounts("orders"), [3, 3, 3]);
  });
}

const ofNodes = async (field: string): Promise<string[]> =>
  (
    await shell(
      `kubectl get pods -l app.kubernetes.io/component=node -o 'jsonpath={.items[*].${field}}'`,
    )
  ).split(" ");

whileWriting("the earlier chart and image start a node on each machine", async () => {
  fs.writeFileSync(host.at("kafka.yaml"), manualValues(EARLIER));
  await shell(markedBlock("helm-install").replace(CHART, `${EARLIER}/${CHART}`));
  assert.equal(new Set(await ofNodes("spec.nodeName")).size, 3);
  await plane.call("POST", "pods", applicationPod("kafka", WRITER));
  await shell("kubectl wait --for condition=Ready pod/shop --timeout 4m");
});

whileWriting(
  "an upgrade stops a node only when DNS has the new address of the one before",
  async () => {
    fs.writeFileSync(host.at("kafka.yaml"), manualValues());
    await recipe("upgrade");
    assert.deepEqual(await ofNodes("spec.containers[0].image"), [IMAGE, IMAGE, IMAGE]);
    assert.deepEqual(pods.orderlyStops(), ["kafka-2", "kafka-1", "kafka-0"]);
    assert.equal(pods.fewestInSync("orders"), 2);
    const startsMs = (await ofNodes("status.startTime")).map(Date.parse);
    for (const id of [0, 1])
      assert.ok(startsMs[id]! - startsMs[id + 1]! >= DNS_CACHE_SECONDS * 1000);
  },
);

whileWriting("the deleted pod of the active controller comes back", async () => {
  const { leaderId }: { leaderId: number } = JSON.parse(await admin("quorum describe"));
  await shell(`kubectl delete pod kafka-${leaderId}`);
  await until("three nodes are ready", async () => {
    return (await ofNodes("status.containerStatuses[0].ready")).join() === "true,true,true";
  });
});

whileWriting("a node that has lost its volume gets its replicas back", async () => {
  const volume = "kubectl get pvc data-kafka-1 -o jsonpath={.spec.volumeName}";
  const lost = await shell(volume);
  await recipe("lost-volume");
  assert.notEqual(await shell(volume), lost);
});

whileWriting("a fourth node takes over replicas", async () => {
  await recipe("add-broker");
  assert.match(await admin("broker list --template '%{id} %{replicas}'"), /^3 [1-9]/m);
});

whileWriting("the cluster shrinks to three nodes", async () => {
  await recipe("remove-broker");
  assert.equal(await admin("broker list -o id"), "0\n1\n2");
});

whileWriting(
  "a release that is uninstalled and installed again has its data, and its client continues",
  async () => {
    const uids = await ofNodes("metadata.uid");
    await shell(`helm uninstall kafka && helm install kafka ${CHART} -f kafka.yaml --wait`);
    assert.equal(new Set([...uids, ...(await ofNodes("metadata.uid"))]).size, 6);
  },
  { stopsCluster: true },
);
