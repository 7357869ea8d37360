/** The chart as the dependency of an application, in two zones and with a shared console. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { parse } from "yaml";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { applicationPod } from "./application.fixture.ts";
import { writeParentChart } from "./parent-chart.fixture.ts";
import { host, plane, shell, step, useCluster } from "./running-cluster.fixture.ts";

/** Without racks, a third of the partitions with two replicas would be only in the zone that has two nodes. */
const ZONES = ["east", "west"];

useCluster({ zones: ZONES });

const PRODUCE_THEN_SERVE = `until moldau produce orders first -b shop-moldau:9092 --tls --ca /tls/ca.crt \
  --user shop --password-file /passwords/shop; do sleep 10; done
  exec node -e 'http.createServer((_, response) => response.end()).listen(8000)'`;

/** Becomes ready only after it has used its login, its topic and its ACL. */
const APPLICATION = applicationPod("shop-moldau", ["bash", "-c", PRODUCE_THEN_SERVE]);

const admin = (command: string): Promise<string> =>
  shell(`kubectl exec shop-moldau-0 -- /etc/moldau/admin ${command}`);

step("an application that needs its login to become ready is installed with --wait", async () => {
  writeParentChart(host, [APPLICATION]);
  fs.writeFileSync(host.at("shop.yaml"), markedBlock("helm-dependency"));
  fs.writeFileSync(
    host.at("console.yaml"),
    JSON.stringify({ moldau: parse(markedBlock("helm-console")) }),
  );
  await shell(`helm install shop parent -f shop.yaml -f console.yaml --wait \
    --set global.imageRegistry=localhost,moldau.image.tag=latest,moldau.zones.enabled=true,moldau.antiAffinity=preferred`);
  assert.equal(await admin("consume orders -e -o raw"), "first");
});

step("each partition has a replica in each zone", async () => {
  const nodes = await Promise.all([0, 1, 2].map((id) => plane.get("pods", `shop-moldau-${id}`)));
  const zones = nodes.map(({ spec }) => ZONES.find((_, id) => spec.nodeName === `machine-${id}`));
  assert.equal(await admin("broker list --template '%{rack}'"), zones.join("\n"));
  await admin("topic create spread --partitions 6 --replicas 2");
  const topic: { partitions: { replicas: number[] }[] } = JSON.parse(
    await admin("topic describe spread"),
  );
  assert.deepEqual(
    topic.partitions.map(({ replicas }) => new Set(replicas.map((id) => zones[id])).size),
    [2, 2, 2, 2, 2, 2],
  );
});

step("a node takes its rack from zones.names, and refuses an unknown or wrong zone", async () => {
  // The trace of the script shows the rack without starting a second node in the pod.
  const trace = (label: string, names: string): Promise<string> =>
    shell(`kubectl exec shop-moldau-1 -- env ZONES_POD_LABEL=${label} 'ZONES_NAMES=${names}' TLS=false \
      bash -x /etc/moldau/node start --help 2>&1`);
  await assert.rejects(trace("", ""), /its rack is unknown/);
  await assert.rejects(trace("c", "a b c"), /runs in the zone c, but zones.names says b/);
  assert.match(await trace("", "a b c"), /KAFKA_BROKER_RACK=b\n/);
});

step("a user logs in through the console's Service, with the headers of an Ingress", async () => {
  const { clusterIP } = (await plane.get("services", "shop-moldau-console")).spec;
  fs.writeFileSync(host.at("ca.crt"), await plane.secret("shop-moldau-tls", "ca.crt"));
  const request = (path: string, options = ""): Promise<string> =>
    shell(`curl -sS --fail-with-body --cacert ca.crt --resolve shop-moldau:8080:${clusterIP} \
      -H 'Host: kafka.example.com' -H 'Origin: https://kafka.example.com' -H 'X-Forwarded-Proto: https' \
      -b cookies -c cookies ${options} https://shop-moldau:8080/api/${path}`);
  await assert.rejects(request("topics/orders"), /LOGIN_REQUIRED/);
  const login = { user: "admin", password: await plane.secret("shop-moldau-passwords", "admin") };
  await request("session", `--json '${JSON.stringify(login)}'`);
  assert.match(await request("session"), /"user":"admin"/);
});
