/** The objects for parent charts, meshes, zones and an Ingress, on an API server without pods. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { parse, parseAllDocuments } from "yaml";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { IsolatedHost } from "./isolated-host.fixture.ts";
import { CHART, ControlPlane } from "./control-plane.fixture.ts";
import { writeParentChart } from "./parent-chart.fixture.ts";

let host: IsolatedHost;
let plane: ControlPlane;

before(async () => {
  host = await IsolatedHost.open();
  plane = new ControlPlane(host);
  await plane.start();
  writeParentChart(host);
});
after(() => host.close());

/** With an existing Secret, Helm spends no time on generating keys. */
const BASE = { image: { repository: "moldau", tag: "1" }, tls: { existingSecret: "own" } };

const helm = (command: string, values: object = {}): Promise<string> =>
  host.output(
    ["helm", ...command.split(" "), CHART, "--values=-"],
    JSON.stringify({ ...BASE, ...values }),
  );
const helmParent = (command: string, values: object = {}): Promise<string> =>
  host.output(
    ["helm", ...command.split(" "), "parent", "--values=-"],
    JSON.stringify({ moldau: { ...BASE, ...values } }),
  );
const stored = (object: string, template: string): Promise<string> =>
  host.output(["kubectl", "get", ...object.split(" "), `-ojsonpath=${template}`]);

interface PodTemplate {
  readonly metadata: { labels: Record<string, string>; annotations: object };
  readonly spec: {
    containers: [{ image: string; args?: string[] }];
    imagePullSecrets?: object[];
    topologySpreadConstraints?: { topologyKey: string; whenUnsatisfiable: string }[];
  };
}

/** The pod of the nodes, and then the pods of both hooks. */
async function renderPods(values: object): Promise<PodTemplate[]> {
  const documents = parseAllDocuments(await helm("template new --is-upgrade", values));
  const pods = documents.flatMap((document) => document.toJS()?.spec?.template ?? []);
  assert.equal(pods.length, 3);
  return pods;
}

const ZONE = "topology.kubernetes.io/zone";
const url = "https://kafka.example.com";
const ingress = { enabled: true };
const mutualTls = { auth: { enabled: false }, config: { "ssl.client.auth": "required" } };
const external = { enabled: true, host: "kafka.example.com" };

for (const [values, message] of [
  [{ config: { "log.retention.ms": 2 ** 53 } }, /log.retention.ms .* in quotes/],
  [{ config: { "log.retention.ms": -(2 ** 63) } }, /in quotes/],
  [{ zones: { names: ["a", "b", "c"] } }, /needs zones.enabled/],
  [{ zones: { enabled: true, names: ["a", "b"] } }, /one entry for each node/],
  [{ zones: { enabled: true }, config: { "broker.rack": "a" } }, /sets broker.rack/],
  [{ console: { ingress } }, /set console.url/],
  [{ console: { url: "kafka.example.com" } }, /\/console\/url/],
  [{ console: { url: `${url}/kafka`, ingress } }, /without a path/],
  [{ console: { url: "https://192.0.2.1", ingress } }, /with a host name/],
  [{ console: { url: "http://kafka" } }, /set console.allowHttp/],
  [
    { console: { url: "http://kafka", allowHttp: true, ingress: { ...ingress, tlsSecret: "a" } } },
    /tlsSecret needs/,
  ],
  [{ console: { url }, auth: { enabled: false } }, /set console.allowAnonymous/],
  [{ console: { url, allowAnonymous: true } }, /cannot work with auth.enabled/],
  [{ console: { url, allowAnonymous: true }, ...mutualTls }, /cannot log in with client/],
  [{ console: { url }, extraArgs: ["--console=off"] }, /together with console.url/],
  [{ ...mutualTls, external, config: { "ssl.client.auth": "requested" } }, /allowInsecure/],
  [
    {
      ...mutualTls,
      external,
      extraEnv: [{ name: "KAFKA_LISTENER_NAME_EXTERNAL_SSL_CLIENT_AUTH", value: "none" }],
    },
    /allowInsecure/,
  ],
] as const) {
  test(`the values ${JSON.stringify(values)} are refused`, () =>
    assert.rejects(helm("template new", values), message));
}

test("large numbers keep all their digits", async () => {
  const config = { a: 2 ** 53 - 1, b: "9223372036854775807" };
  const rendered = await helm("template new --set config.c=9223372036854775806", { config });
  assert.match(rendered, /a=9007199254740991\\n.*b=9223372036854775807\\nc=9223372036854775806\\n/);
});

for (const [repository, expected] of [
  ["team/moldau", "mirror.test/all/team/moldau:1"],
  ["registry.test/team/moldau", "mirror.test/all/team/moldau:1"],
  ["registry:5000/moldau", "mirror.test/all/moldau:1"],
  ["mirror.test/all/moldau", "mirror.test/all/moldau:1"],
]) {
  test(`all pods pull ${repository} from the global registry, with the global Secrets`, async () => {
    const global = { imageRegistry: "mirror.test/all/", imagePullSecrets: ["a", { name: "b" }] };
    const image = { repository, tag: "1", pullSecrets: ["b", "c"] };
    for (const { spec } of await renderPods({ global, image })) {
      assert.equal(spec.containers[0].image, expected);
      assert.deepEqual(spec.imagePullSecrets, [{ name: "a" }, { name: "b" }, { name: "c" }]);
    }
  });
}

for (const [values, expected] of [
  [{}, undefined],
  [{ global: { defaultStorageClass: "a" } }, "a"],
  [{ global: { defaultStorageClass: "a", storageClass: "b" } }, "b"],
  [{ global: { storageClass: "b" }, persistence: { storageClass: "-" } }, ""],
] as const) {
  test(`the values ${JSON.stringify(values)} choose the storage class`, async () => {
    const { spec } = parse(await helm("template new -s templates/statefulset.yaml", values));
    assert.equal(spec.volumeClaimTemplates[0].spec.storageClassName, expected);
  });
}

for (const [values, expected] of [
  [{}, 30],
  [{ dnsCacheSeconds: null }, 30],
  [{ dnsCacheSeconds: 0 }, 0],
  [{ replicas: 1 }, undefined],
] as const) {
  test(`the values ${JSON.stringify(values)} choose how long readiness waits for DNS`, async () => {
    const { spec } = parse(await helm("template new -s templates/statefulset.yaml", values));
    assert.equal(spec.template.spec.containers[0].readinessProbe.initialDelaySeconds, expected);
  });
}

const IMAGE_AND_CLASS = "{..containers[0].image},{..storageClassName}";

test("a release of an earlier chart keeps its registry, storage class and large numbers", async () => {
  await helm("install old --no-hooks", { config: { "log.retention.ms": "1000000000000000000" } });
  await plane.call("PATCH", "configmaps/old-config", { data: { "uses-global-registry": null } });
  const global = { imageRegistry: "mirror.test", storageClass: "fast" };
  await helm("upgrade old --no-hooks", { global, config: { "log.retention.ms": 1e18 } });
  await helm("upgrade old --no-hooks", { global });
  assert.equal(await stored("statefulset/old", IMAGE_AND_CLASS), "moldau:1,");
  await helm("upgrade old --no-hooks --set image.useGlobalRegistry=true", { global });
  assert.equal(await stored("statefulset/old", IMAGE_AND_CLASS), "mirror.test/moldau:1,");
});

test("a change of the global values changes the registry, but not the storage class", async () => {
  await helm("install moved --no-hooks", { global: { storageClass: "a" } });
  await helm("upgrade moved --no-hooks", {
    global: { storageClass: "b", imageRegistry: "b.test" },
  });
  assert.equal(await stored("statefulset/moved", IMAGE_AND_CLASS), "b.test/moldau:1,a");
});

test("Jobs get their own labels and annotations, and leave a mesh with the nodes", async () => {
  const [, ...jobs] = await renderPods({
    podLabels: { "sidecar.istio.io/inject": "false", role: "broker" },
    podAnnotations: { "linkerd.io/inject": "disabled", "other/inject": "true", scrape: "false" },
    jobs: {
      podLabels: { team: "data", "app.kubernetes.io/component": "node" },
      podAnnotations: { own: "yes" },
    },
  });
  for (const { labels, annotations } of jobs.map(({ metadata }) => metadata)) {
    assert.deepEqual(annotations, { "linkerd.io/inject": "disabled", own: "yes" });
    assert.deepEqual(
      [labels["sidecar.istio.io/inject"], labels.team, labels.role],
      ["false", "data", undefined],
    );
    assert.notEqual(labels["app.kubernetes.io/component"], "node");
  }
});

test("the upgrade that adds the dependency runs no check, and each upgrade has a new Job", async () => {
  const hooks = (): Promise<string> => host.output(["helm", "get", "hooks", "shop"]);
  const jobs = (): Promise<string> => stored("jobs", "{.items[*].metadata.name}");
  await helmParent("install shop", { enabled: false });
  await helmParent("upgrade shop --no-hooks");
  assert.doesNotMatch(await hooks(), /check-upgrade/);
  const first = await jobs();
  await helmParent("upgrade shop --no-hooks");
  assert.match(await hooks(), /check-upgrade/);
  const second = await jobs();
  assert.match(second, /^shop-moldau-setup-\w{8}$/);
  assert.notEqual(second, first);
});

test("jobs.early turns the ordinary Job on and off, and maintenance has none", async () => {
  assert.match(await helm("template new", { jobs: { early: true } }), /new-setup-/);
  for (const values of [{ jobs: { early: false } }, { recovery: { maintenance: true } }]) {
    assert.doesNotMatch(await helmParent("template new", values), /moldau-setup-/);
  }
});

for (const [values, expected] of [
  [{ zones: { enabled: true } }, "DoNotSchedule"],
  [{ zones: { enabled: true, spread: "preferred" } }, "ScheduleAnyway"],
  [
    {
      zones: { enabled: true },
      topologySpreadConstraints: [{ topologyKey: ZONE, whenUnsatisfiable: "ScheduleAnyway" }],
    },
    "ScheduleAnyway",
  ],
] as const) {
  test(`the values ${JSON.stringify(values)} give one constraint for zones`, async () => {
    const [node] = await renderPods(values);
    assert.deepEqual(
      node?.spec.topologySpreadConstraints?.map((rule) => [
        rule.topologyKey,
        rule.whenUnsatisfiable,
      ]),
      [[ZONE, expected]],
    );
  });
}

test("the Ingress leads to the console with the protocol that the console serves", async () => {
  const route = String.raw`{..ingressClassName},{..secretName},{..host},{..service.name}:{..number},{.metadata.annotations.nginx\.ingress\.kubernetes\.io/backend-protocol}`;
  await helm("install team --no-hooks", parse(markedBlock("helm-console")));
  assert.equal(
    await stored("ingress/team-console", route),
    "nginx,console-tls,kafka.example.com,team-console:8080,HTTPS",
  );
  await helm("install open --no-hooks", {
    auth: { enabled: false },
    console: { url: "http://Kafka.test:81/", allowAnonymous: true, allowHttp: true, ingress },
  });
  assert.equal(await stored("ingress/open-console", route), ",,kafka.test,open-console:8080,HTTP");
  assert.match(
    await stored("statefulset/open", "{..args[*]}"),
    /--console-login=off --console-allow-http$/,
  );
});
