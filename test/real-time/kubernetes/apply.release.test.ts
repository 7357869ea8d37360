/** The value `apply` of docs/operate/kubernetes.md, on three pods with TLS and logins. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { parse } from "yaml";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { CHART } from "./control-plane.fixture.ts";
import {
  admin,
  host,
  inSyncCounts,
  plane,
  pods,
  recipe,
  shell,
  step,
  useCluster,
} from "./running-cluster.fixture.ts";

useCluster();

step("a new cluster becomes ready with its topic, its schema and its ACLs", async () => {
  fs.writeFileSync(host.at("kafka.yaml"), markedBlock("helm-apply"));
  await shell(`helm install kafka ${CHART} -f kafka.yaml --wait \
    --set 'image.repository=localhost/moldau,image.tag=latest,auth.users={shop},antiAffinity=preferred'`);
  assert.deepEqual(await inSyncCounts("orders"), [3, 3, 3, 3, 3, 3]);
  assert.deepEqual(await inSyncCounts("_schemas"), [3]);
  await recipe("credentials");
  await shell(`kubectl exec -i kafka-2 -- moldau produce orders first -b kafka:9092 \
    --tls --ca /mnt/tls/ca.crt --user shop --password-file - < password`);
  const password = await plane.secret("kafka-passwords", "admin");
  const node = "kafka-0.kafka-nodes.streaming.svc.cluster.local";
  const check = `kubectl exec kafka-2 -- env 'MOLDAU_PASSWORD=${password}' moldau apply /mnt/apply/apply.yaml --check \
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
    assert.match(pods.logOf("kafka-0"), /is not created again/);
  },
);
