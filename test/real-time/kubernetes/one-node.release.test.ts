/** The recipes of docs/operate/kubernetes.md for a single node. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { until } from "../docker/container-host.fixture.ts";
import { CHART } from "./control-plane.fixture.ts";
import { host, manualValues, recipe, shell, step, useCluster } from "./running-cluster.fixture.ts";

useCluster();

step(
  "one node keeps its records when it is installed again, until everything is deleted",
  async () => {
    fs.writeFileSync(host.at("kafka.yaml"), manualValues());
    await recipe("one-node");
    await shell("kubectl exec dev-0 -- /etc/moldau/admin produce notes first --create");
    await shell("helm uninstall dev");
    await recipe("one-node");
    await until("kube-proxy routes the new Service", async () => {
      const { code } = await host.attempt("kubectl exec dev-0 -- nc -z -w 1 dev 9092".split(" "));
      return code === 0;
    });
    assert.equal(
      await shell("kubectl exec dev-0 -- moldau consume notes -e -o raw -b dev:9092"),
      "first",
    );
    await recipe("delete");
    assert.doesNotMatch(await shell("kubectl get pvc,secret,configmap -o name"), /dev/);
  },
);

step("a node works with the user's own Secrets, and as any user", async () => {
  const password = String.raw`a"b\c $d;ü=`;
  fs.writeFileSync(host.at("own-password"), `\ufeff${password}\r\n`);
  await shell(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=own -keyout tls.key \
      -out tls.crt -addext 'subjectAltName=DNS:dev,DNS:*.dev-nodes.streaming.svc.cluster.local'
    kubectl create secret generic own --from-file tls.key,tls.crt,ca.crt=tls.crt \
      --from-file admin=own-password,shop=own-password,moldau-node=own-password
    helm install dev ${CHART} -f kafka.yaml --wait \
      --set replicas=1,tls.existingSecret=own,auth.existingSecret=own,podSecurityContext.runAsUser=12345`);
  const users =
    await shell(`kubectl exec dev-0 -- env 'MOLDAU_PASSWORD=${password}' moldau user list -o id \
    -b dev-0.dev-nodes.streaming.svc.cluster.local:9092 --tls --ca /mnt/tls/ca.crt --user admin`);
  assert.equal(users, "admin\nshop");
});
