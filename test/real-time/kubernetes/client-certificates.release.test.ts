/** The recipes for client certificates in docs/operate/kubernetes.md, on a running pod. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { bin } from "../cli/process.fixture.ts";
import { CHART, NETWORK } from "./control-plane.fixture.ts";
import { host, pods, recipe, shell, step, useCluster } from "./running-cluster.fixture.ts";

useCluster();

const CERTIFICATE = "--cert shop.crt --cert-key shop.key";

const fromOutside = (command: string): Promise<string> =>
  shell(`'${process.execPath}' '${bin}' ${command} -b ${NETWORK.address}:30092 --tls --ca ca.crt`);

step("a client needs a certificate, and has the permissions of its subject", async () => {
  fs.writeFileSync(host.at("kafka.yaml"), markedBlock("helm-mutual-tls"));
  await shell(`helm install kafka ${CHART} -f kafka.yaml --wait \
    --set image.repository=localhost/moldau,image.tag=latest,replicas=1 \
    --set external.enabled=true,external.host=${NETWORK.address} \
    --set 'setupScript=/etc/moldau/admin topic create orders --if-not-exists'`);
  await recipe("client-certificate");
  await fromOutside(`produce orders first ${CERTIFICATE}`);
  await assert.rejects(fromOutside(`topic create other ${CERTIFICATE}`), /authoriz|allowed/i);
  await assert.rejects(fromOutside("topic list"), /MLD3008/);
});

step("the check before an upgrade passes with client certificates", async () => {
  await shell(`helm upgrade kafka ${CHART} --reuse-values --wait --set setupScript=`);
  assert.match(pods.logOf("kafka-check-upgrade"), /healthy/i);
  assert.equal(
    await shell("kubectl exec kafka-0 -- /etc/moldau/admin consume orders -e -o raw"),
    "first",
  );
});
