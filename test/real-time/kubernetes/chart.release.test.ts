/** What the chart makes, keeps and refuses, on an API server without pods. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import * as fs from "node:fs";
import { after, before, test } from "node:test";
import { parseProperties } from "../../../src/server/config/properties.ts";
import { moldauVersion } from "../../../src/common/core/version.ts";
import { IsolatedHost } from "./isolated-host.fixture.ts";
import { CHART, ControlPlane } from "./control-plane.fixture.ts";

let host: IsolatedHost;
let plane: ControlPlane;

before(async () => {
  host = await IsolatedHost.open();
  plane = new ControlPlane(host);
  await plane.start();
  await helm("install kafka");
});
after(() => host.close());

function helm(command: string, values: object = {}): Promise<string> {
  const all = JSON.stringify({ image: { repository: "moldau" }, ...values });
  return host.output(["helm", ...command.split(" "), CHART, "--no-hooks", "--values=-"], all);
}

const outside = { enabled: true, host: "kafka.example.com" };

const WRONG_VALUES: readonly (readonly [object, RegExp])[] = [
  [{ image: {} }, /image.repository is required/],
  [{ replicaCount: 3 }, /'replicaCount' not allowed/],
  [{ tls: { enable: true } }, /'enable' not allowed/],
  [{ tier: { url: "logs/shop" } }, /\/tier\/url/],
  [{ controllers: 2 }, /must be one of/],
  [{ controllers: 5 }, /replicas must be at least 5/],
  [{ config: { num: { partitions: 3 } } }, /\/config\/num/],
  [{ config: { "min.insync.replicas": 4 } }, /is 4, but replicas is only 3/],
  [{ config: { "log.dirs": "/tmp" } }, /sets log.dirs itself/],
  [{ config: { "listener.name.nodes.ssl.client.auth": "required" } }, /ssl.client.auth itself/],
  [{ extraEnv: [{ name: "KAFKA_NODE_ID", value: "1" }] }, /sets node.id itself/],
  [{ extraEnv: [{ name: "CLUSTER_ID", value: "1" }] }, /sets CLUSTER_ID itself/],
  [{ extraArgs: ["--set=node.id=1"] }, /put settings into config/],
  [{ auth: { enabled: false, users: ["shop"] } }, /need auth.enabled/],
  [{ auth: { users: ["moldau-node"] } }, /is the user of the nodes/],
  [{ tls: { enabled: false, existingSecret: "own" } }, /needs tls.enabled/],
  [{ apply: { file: { topics: {} } } }, /\/apply\/file/],
  [{ apply: { file: "topics: [" } }, /apply.file is not a YAML file/],
  [{ apply: { schemas: { "a.avsc": "{}" } } }, /needs apply.file/],
  [{ apply: { file: "topics:", schemas: { "sub/a.avsc": "{}" } } }, /sub\/a.avsc/],
  [{ apply: { file: "topics:", schemas: { "apply.yaml": "{}" } } }, /rename that entry/],
  [{ apply: { file: "topics:", schemas: { "a.avsc": "{}" } } }, /needs a schema registry/],
  [{ apply: { file: "topics:" }, extraArgs: ["--apply=/a.yaml"] }, /only one file/],
  [{ apply: { file: "acls: { shop: [] }" }, auth: { enabled: false } }, /has ACLs, which need/],
  [{ external: { enabled: true } }, /either external.host or external.hosts/],
  [{ external: { enabled: true, hosts: ["one"] } }, /one entry for each node/],
  [{ external: { ...outside, type: "LoadBalancer" } }, /a host of its own/],
  [{ external: outside, auth: { enabled: false } }, /allowInsecure/],
  [{ external: outside, tls: { enabled: false } }, /allowInsecure/],
];
for (const [values, message] of WRONG_VALUES) {
  test(`the values ${JSON.stringify(values)} are refused`, () =>
    assert.rejects(helm("template new", values), message));
}

test("the nodes get the bucket, with its keys or a role", async () => {
  const tier = { url: "s3://logs/shop?region=eu-west-1", existingSecret: "keys" };
  const made = await helm("template new", { tier, serviceAccountName: "with-role" });
  assert.ok(made.includes(`rsm.config.tier=${tier.url}`));
  assert.match(made, /secretKeyRef: \{ name: "keys", key: AWS_SECRET_ACCESS_KEY \}/);
  assert.match(made, /serviceAccountName: "with-role"/);
});

const DANGEROUS_CHANGES: readonly (readonly [object, RegExp])[] = [
  [{ replicas: 2 }, /replicas must be at least 3/],
  [{ controllers: 1 }, /controllers cannot change/],
  [{ replicas: 5, controllers: 5 }, /controllers cannot change/],
  [{ clusterId: "4L6g3nShT-eMCtK--X86sw" }, /clusterId cannot change/],
  [{ clusterDomain: "example" }, /clusterDomain cannot change/],
  [{ tls: { enabled: false } }, /tls.enabled cannot change/],
  [{ auth: { enabled: false } }, /auth.enabled cannot change/],
  [{ persistence: { size: "20Gi" } }, /persistence cannot change/],
];
for (const [values, message] of DANGEROUS_CHANGES) {
  test(`an upgrade to ${JSON.stringify(values)} is refused`, () =>
    assert.rejects(helm("upgrade kafka", values), message));
}

test("a release whose name is no host name is refused", () =>
  assert.rejects(helm("template my.kafka"), /becomes a host name/));

test("the API server refuses other voters from a tool that applies rendered objects", async () => {
  const rendered = await helm("template kafka -s templates/configmaps.yaml", { replicas: 1 });
  await assert.rejects(
    host.output(["kubectl", "apply", "--dry-run=server", "-f-"], rendered),
    /immutable/,
  );
});

test("upgrades and a new installation keep the Secrets, the cluster id and the controllers", async () => {
  const kept = async (): Promise<unknown> => {
    const secrets = ["authority", "tls", "passwords"].map((name) =>
      plane.get("secrets", `kept-${name}`),
    );
    return (await Promise.all([...secrets, plane.get("configmaps", "kept-identity")])).map(
      ({ data }) => data,
    );
  };
  await helm("install kept", { replicas: 1, clusterId: "4L6g3nShT-eMCtK--X86sw" });
  const first = await kept();
  await helm("upgrade kept", { replicas: 3 });
  assert.deepEqual(await kept(), first);
  await host.output(["helm", "uninstall", "kept"]);
  await helm("install kept");
  assert.deepEqual(await kept(), first);
});

test("an upgrade makes no new Secret for running nodes, and does not undo a recovery", async () => {
  const own = { existingSecret: "own" };
  const values = { tls: own, auth: own, recovery: { recovered: true } };
  await helm("install own", values);
  await assert.rejects(helm("upgrade own", { ...values, tls: {} }), /own-authority is missing/);
  await assert.rejects(helm("upgrade own", { ...values, auth: {} }), /own-passwords is missing/);
  await assert.rejects(helm("upgrade own", { ...values, recovery: {} }), /cannot change back/);
});

test("each load balancer gets its name, in a new certificate of the same authority", async () => {
  const authority = new X509Certificate(await plane.secret("kafka-tls", "ca.crt"));
  const name = "kafka-{id}.example.com";
  await helm("upgrade kafka", {
    external: { enabled: true, type: "LoadBalancer", host: name, annotations: { name } },
  });
  const certificate = new X509Certificate(await plane.secret("kafka-tls", "tls.crt"));
  assert.ok(certificate.verify(authority.publicKey));
  assert.ok(certificate.checkHost("kafka-2.example.com"));
  const { metadata, spec } = await plane.get("services", "kafka-2-external");
  assert.deepEqual(
    [spec.type, metadata.annotations?.name],
    ["LoadBalancer", "kafka-2.example.com"],
  );
  assert.equal(
    (await plane.get("configmaps", "kafka-config")).data["external-2"],
    "kafka-2.example.com:9095",
  );
});

test("settings reach the node as they were written, and restart the pods", async () => {
  const config = {
    "log.retention.ms": 604_800_000,
    "auto.create.topics.enable": false,
    "group.initial.rebalance.delay.ms": 0,
    "ssl.principal.mapping.rules": "RULE:^CN=(\\w+)$/$1/,\nDEFAULT",
  };
  const annotations = (): Promise<string> =>
    host.output([
      "kubectl",
      "get",
      "statefulset/kafka",
      "-ojsonpath={.spec.template.metadata.annotations}",
    ]);
  await helm("upgrade kafka");
  const earlier = await annotations();
  await helm("upgrade kafka", { config: { ...config, "super.users": "User:ada" } });
  const read = parseProperties(
    (await plane.get("configmaps", "kafka-config")).data["server.properties"] ?? "",
    "server.properties",
  );
  for (const [name, value] of Object.entries(config)) assert.equal(read.get(name), String(value));
  assert.equal(read.get("super.users"), "User:moldau-node;User:admin;User:ada");
  assert.notEqual(await annotations(), earlier);
});

test("the values for pods reach the StatefulSet", async () => {
  await helm("upgrade kafka", {
    image: { repository: "moldau", pullSecrets: ["mark-a"] },
    antiAffinity: "required",
    nodeSelector: { disk: "mark-b" },
    tolerations: [{ key: "mark-c", operator: "Exists" }],
    topologySpreadConstraints: [
      { maxSkew: 1, topologyKey: "mark-d", whenUnsatisfiable: "DoNotSchedule" },
    ],
    priorityClassName: "mark-e",
    podLabels: { team: "mark-f" },
    extraArgs: ["--console-mask=mark-g"],
    extraEnv: [{ name: "KAFKA_BROKER_RACK", value: "mark-h" }],
    extraVolumes: [{ name: "extra", secret: { secretName: "mark-i" } }],
    extraVolumeMounts: [{ name: "extra", mountPath: "/mark-j" }],
  });
  const stored = await host.output(["kubectl", "get", "statefulset/kafka", "-oyaml"]);
  assert.equal(
    stored
      .match(/(?<=mark-)./g)
      ?.sort()
      .join(""),
    "abcdefghij",
  );
  assert.match(stored, /requiredDuringScheduling/);
  assert.ok(
    stored.includes(`image: moldau:${moldauVersion}\n`),
    "appVersion in Chart.yaml is Moldau's version",
  );
});

/** The anti-affinity of a release, and whether its nodes create topics on first use. */
async function defaultsOf(name: string): Promise<string> {
  const pods = await host.output(["kubectl", "get", `statefulset/${name}`, "-oyaml"]);
  return defaultsIn(
    pods + (await plane.get("configmaps", `${name}-config`)).data["server.properties"],
  );
}

function defaultsIn(objects: string): string {
  const creates = !objects.includes("auto.create.topics.enable=false");
  return `${objects.includes("requiredDuring") ? "required" : "preferred"}, creates: ${creates}`;
}

const [STRICT, LENIENT] = ["required, creates: false", "preferred, creates: true"];

test("only a new installation gets the strict defaults, and each release keeps its own", async () => {
  await helm("install strict");
  await helm("install lenient");
  const annotations = { "moldau/no-auto-create": null, "moldau/machine-per-node": null };
  await plane.call("PATCH", "configmaps/lenient-identity", { metadata: { annotations } });
  await helm("install shared", { antiAffinity: "preferred" });
  const releases = { strict: STRICT, lenient: LENIENT, shared: "preferred, creates: false" };
  for (const [name, expected] of Object.entries(releases)) {
    for (const command of [
      `upgrade ${name}`,
      `upgrade ${name} --reuse-values`,
      `install ${name}`,
    ]) {
      if (command.startsWith("install")) await host.output(["helm", "uninstall", name]);
      await helm(command);
      assert.equal(await defaultsOf(name), expected, command);
    }
  }
  await plane.call("POST", "persistentvolumeclaims", {
    metadata: { name: "data-volumes-0" },
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
  });
  await helm("install volumes");
  assert.equal(await defaultsOf("volumes"), LENIENT);
  assert.equal(defaultsIn(await helm("template unknown")), LENIENT);
});

test("nodes without enough machines are refused, and the remedies work", async (t) => {
  const taints = [{ key: "node-role.kubernetes.io/control-plane", effect: "NoSchedule" }];
  for (const [name, spec] of Object.entries({ a: {}, b: {}, c: { taints } })) {
    await plane.call("POST", "/api/v1/nodes", { metadata: { name }, spec });
    t.after(() => plane.call("DELETE", `/api/v1/nodes/${name}`));
  }
  await assert.rejects(helm("install few"), /3 nodes need 3 machines.*only 2.*=preferred/);
  await helm("install few", { antiAffinity: "preferred" });
  await helm("install autoscaled", { antiAffinity: "required" });
  const tolerations = [{ operator: "Exists" }];
  await helm("install enough", { tolerations });
  await assert.rejects(helm("upgrade enough", { tolerations, replicas: 4 }), /4 nodes need/);
});

test("a list that was emptied with null does not stop the next upgrade", async () => {
  await helm("install emptied", {
    auth: { enabled: false, users: null },
    extraEnv: null,
    tolerations: null,
  });
  await helm("upgrade emptied --reuse-values");
});

test("the chart passes helm lint, with a PodMonitor", async () => {
  const values = "image.repository=moldau,podMonitor.enabled=true,podMonitor.labels.team=a";
  await host.output(["helm", "lint", "--strict", CHART, "--set", values]);
});

test("a chart that was checked out with CRLF gives the same objects", async () => {
  const values = { tls: { existingSecret: "own" }, auth: { existingSecret: "own" } };
  const objects = async (): Promise<string> =>
    host.output(
      ["kubectl", "create", "--dry-run=client", "-oyaml", "-f-"],
      await helm("template new", values),
    );
  const expected = await objects();
  for (const file of fs.globSync(host.at(CHART, "{scripts,templates}", "*"))) {
    fs.writeFileSync(file, fs.readFileSync(file, "utf8").replaceAll("\n", "\r\n"));
  }
  assert.equal(await objects(), expected);
});
