/** The restore of docs/operate/kubernetes.md, with a shared volume as the bucket. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import {
  admin,
  host,
  inSyncCounts,
  plane,
  recipe,
  shell,
  step,
  useCluster,
} from "./running-cluster.fixture.ts";

useCluster();

step("a release is restored from its bucket alone, and then replaces a lost volume", async () => {
  // kubectl waits for the pods, because `helm uninstall --wait` of Helm 4 can stop waiting before it has seen them.
  const deleteRelease = (): Promise<string> =>
    shell(`kubectl delete statefulset kafka --cascade=foreground
      helm uninstall kafka
      kubectl delete pvc,secret,configmap,job -l app.kubernetes.io/instance=kafka`);
  await plane.call("POST", "persistentvolumeclaims", {
    metadata: { name: "bucket" },
    spec: { accessModes: ["ReadWriteMany"], resources: { requests: { storage: "1Gi" } } },
  });
  const values = {
    image: { repository: "localhost/moldau", tag: "latest" },
    antiAffinity: "preferred",
    tier: { url: "/bucket/shop" },
    extraVolumes: [{ name: "bucket", persistentVolumeClaim: { claimName: "bucket" } }],
    extraVolumeMounts: [{ name: "bucket", mountPath: "/bucket" }],
    config: { "num.partitions": 3 },
  };
  fs.writeFileSync(host.at("kafka.yaml"), JSON.stringify(values));
  await recipe("install");
  await admin("produce orders saved --create");
  await admin("backup now");
  await deleteRelease();
  await shell(markedBlock("helm-restore").replaceAll("s3://logs/shop", values.tier.url));
  await recipe("lost-volume");
  assert.deepEqual(await inSyncCounts("orders"), [3, 3, 3]);
  assert.equal(await admin("consume orders -e -o raw"), "saved");
});
