/** The value `apply` of docs/operate/kubernetes.md, on three pods with TLS and logins. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { parse } from "yaml";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { CHART } from "./control-plane.fixture.ts";
import { host, plane, recipe, shell, step, useCluster } from "./running-cluster.fixture.ts";

useCluster();

const admin = (command: string): Promise<string> =>
  shell(`kubectl exec kafka-0 -- /etc/moldau/admin ${command}`);

async function inSyncCounts(name: string): Promise<number[]> {
  const topic: { partitions: { isr: number[] }[] } = JSON.parse(
    await admin(`topic describe ${name}`),
  );
  return topic.partitions.map(({ isr }) => isr.length);
}

step("a new cluster becomes ready with its topic, its schema and its ACLs", async () => {
  fs.writeFileSync(host.at("kafka.yaml"), markedBlock("helm-apply"));
  await shell(`helm install kafka ${CHART} -f kafka.yaml --wait \
    --set 'image.repository=localhost/moldau,image.tag=latest,auth.users={shop}'`);
  assert.deepEqual(await inSyncCounts("orders"), [3, 3, 3, 3, 3, 3]);
  assert.deepEqual(await inSyncCounts("_schemas"), [3]);
  await recipe("credentials");
  await shell(`podman exec -i kafka-2 moldau produce orders first -b kafka:9092 \
    --tls --ca /mnt/tls/ca.crt --user shop --password-file - < password`);
  const password = await plane.secret("kafka-passwords", "admin");
  const node = "kafka-0.kafka-nodes.streaming.svc.cluster.local";
  const check = `podman exec -e 'MOLDAU_PASSWORD=${password}' kafka-2 moldau apply /mnt/apply/apply.yaml --check \
    -b ${node}:9092 --registry https://${node}:8081 --user admin --tls --ca /mnt/tls/ca.crt`;
  await assert.doesNotReject(shell(check));
});

step(
  "an upgrade creates a new topic, and its restarts give no revoked permission back",
  async () => {
    await admin("acl delete topic:orders --yes");
    const values: { apply: { file: string } } = parse(markedBlock("helm-apply"));
    fs.writeFileSync(
      host.at("topics.yaml"),
      values.apply.file.replace("acls:", "  added: {}\nacls:"),
    );
    await shell(
      `helm upgrade kafka ${CHART} --reuse-values --wait --set-file apply.file=topics.yaml`,
    );
    assert.deepEqual(await inSyncCounts("added"), [3]);
    assert.equal(await admin("acl list"), "");
    assert.match(host.logOf("kafka-0"), /is not created again/);
  },
);
