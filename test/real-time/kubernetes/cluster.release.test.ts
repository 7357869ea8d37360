/** The recipes of docs/operate/kubernetes.md, on running pods. The steps share one cluster, in their order. */
import assert from "node:assert/strict";
import { once } from "node:events";
import * as fs from "node:fs";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { bin } from "../cli/process.fixture.ts";
import { until } from "../docker/container-host.fixture.ts";
import { CHART, MACHINE } from "./control-plane.fixture.ts";
import { host, plane, pods, recipe, shell, step, useCluster } from "./running-cluster.fixture.ts";

useCluster();

const RECORD_EVERY_MS = 50;

const admin = (command: string): Promise<string> =>
  shell(`kubectl exec kafka-0 -- /etc/moldau/admin ${command}`);
const upgrade = (values: string): Promise<string> =>
  shell(`helm upgrade kafka ${CHART} --reuse-values --wait --set '${values}'`);
const nodeUids = (): Promise<string[]> =>
  Promise.all([0, 1, 2].map(async (id) => (await plane.get("pods", `kafka-${id}`)).metadata.uid));

const OUTSIDE = [30092, 30093, 30094].map((port) => `${MACHINE.address}:${port}`);
/** A command of the user shop on the machine, which does not know the names in Kubernetes. */
const asShop = (command: string): string =>
  `'${process.execPath}' '${bin}' ${command} -b ${OUTSIDE.join()} --tls --ca ca.crt --user shop --password-file password`;

const sent: string[] = [];

async function assertAllRecordsAreThere(): Promise<void> {
  const read = await shell(asShop("consume orders -e -o raw"));
  assert.deepEqual(read.split("\n").sort(), sent.toSorted());
}

/** Produces from outside during the work. Each record must be acknowledged, and be there once. */
async function whileProducing(work: () => Promise<unknown>): Promise<void> {
  const producer = host.start("kafka-producer", ["bash", "-c", asShop("produce orders -K :")]);
  const ended = once(producer, "close");
  // The exit code reports a producer that has ended too early.
  producer.stdin?.on("error", () => undefined);
  const send = (): void => {
    producer.stdin?.write(`${sent.length}:${sent.length}\n`);
    sent.push(String(sent.length));
  };
  const timer = setInterval(send, RECORD_EVERY_MS);
  send();
  await work().finally(() => clearInterval(timer));
  producer.stdin?.end();
  assert.deepEqual(await ended, [0, null]);
  await assertAllRecordsAreThere();
}

async function assertAllInSync(): Promise<void> {
  const topic: { partitions: { isr: number[] }[] } = JSON.parse(
    await admin("topic describe orders"),
  );
  assert.deepEqual(
    topic.partitions.map(({ isr }) => isr.length),
    [3, 3, 3],
  );
}

/** Without this, a restarted node catches up so fast that any probe would do. */
async function blockReplicationOfNewPods(): Promise<void> {
  const old = (await plane.list("pods")).flatMap(({ status }) => status.podIP ?? []);
  await shell(`nft 'add table bridge behind; add chain bridge behind pods { type filter hook forward priority 0; };
    add rule bridge behind pods ip saddr != { ${old.join()} } tcp dport 9094 drop'`);
}

step(
  "three nodes form a cluster, and take records from inside and outside with TLS and a login",
  async () => {
    const values = markedBlock("helm-values")
      .replace("registry.example.com", "localhost")
      .replace(/tag: .*/, "tag: latest");
    const external = markedBlock("helm-external").replace("kafka.example.com", MACHINE.address);
    fs.writeFileSync(host.at("kafka.yaml"), `${values}\n${external}`);
    await recipe("install");
    fs.writeFileSync(host.at("kafka.yaml"), values);
    await recipe("credentials");
    sent.push("inside");
    await whileProducing(() =>
      shell(`podman exec -i kafka-2 moldau produce orders inside -b kafka:9092 \
      --tls --ca /mnt/tls/ca.crt --user shop --password-file - < password`),
    );
    await assert.rejects(shell(asShop("topic create other")), /authoriz|allowed/i);
  },
);

step("every port of the Kafka protocol refuses a wrong password", async () => {
  const node = "kafka-0.kafka-nodes.streaming.svc.cluster.local";
  const asNode = "--user moldau-node --sasl-mechanism PLAIN";
  const connections = [
    `-b ${node}:9092 --user admin`,
    `--bootstrap-controller ${node}:9093 ${asNode}`,
    `-b ${node}:9094 ${asNode}`,
    `-b ${node}:9095 --user admin`,
  ];
  const list =
    "podman exec -e MOLDAU_PASSWORD=wrong kafka-1 moldau acl list --tls --ca /mnt/tls/ca.crt";
  await Promise.all(
    connections.map((to) => assert.rejects(shell(`${list} ${to}`), /authentication.failed/i)),
  );
});

step(
  "a rolling restart stops a node only when all replicas are in sync, and loses no record",
  async () => {
    const stopped: string[] = [];
    pods.beforeStop = async (name) => {
      stopped.push(name);
      await assertAllInSync();
      if (name === "kafka-2") await blockReplicationOfNewPods();
    };
    const whileBehind = async (): Promise<void> => {
      await until(
        "kafka-2 serves again",
        () => host.logOf("kafka-2").split("Kafka Server started").length > 2,
      );
      const { spec, status } = await plane.get("pods", "kafka-2");
      const probe = `${status.podIP}:9404${spec.containers[0].readinessProbe?.httpGet.path}`;
      assert.equal(await shell(`curl -s -o /dev/null -w '%{http_code}' ${probe}`), "503");
      assert.deepEqual(stopped, ["kafka-2"]);
      await shell("nft delete table bridge behind");
    };
    await whileProducing(() => Promise.all([recipe("restart"), whileBehind()]));
    pods.beforeStop = undefined;
    assert.deepEqual(stopped, ["kafka-2", "kafka-1", "kafka-0"]);
  },
);

step("while a node is down, neither an upgrade nor a drain takes a second one", async () => {
  pods.unschedulable.add("kafka-1");
  await shell("kubectl delete pod kafka-1");
  const { uid } = (await plane.get("pods", "kafka-2")).metadata;
  await assert.rejects(upgrade("upgradeCheck.waitSeconds=1,podLabels.new=label"), /pre-upgrade/);
  assert.match(host.logOf("kafka-check-upgrade"), /because the cluster is not healthy/);
  const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name: "kafka-2" } };
  await assert.rejects(plane.call("POST", "pods/kafka-2/eviction", eviction), /disruption budget/);
  assert.equal((await plane.get("pods", "kafka-2")).metadata.uid, uid);
  pods.unschedulable.clear();
  await admin("cluster health --wait 3m");
});

step("a node that has lost its volume gets its replicas back", async () => {
  const volume = async (): Promise<string> =>
    (await plane.get("persistentvolumeclaims", "data-kafka-1")).metadata.uid;
  const lost = await volume();
  await whileProducing(() => recipe("lost-volume"));
  assert.notEqual(await volume(), lost);
  await assertAllInSync();
});

step(
  "an upgrade adds a broker, renews the certificate and changes a password without a restart",
  async () => {
    const [uids, old] = [await nodeUids(), await plane.secret("kafka-tls", "tls.crt")];
    // As if Helm had made the certificate long ago.
    await shell(`kubectl get secret kafka-tls -o yaml | sed 's/renew-after: .*/renew-after: ${btoa("2020-01-01")}/' |
    kubectl apply --server-side --field-manager helm -f -`);
    await plane.call("PATCH", "secrets/kafka-passwords", {
      stringData: { shop: "a new password" },
    });
    await recipe("add-broker");
    await recipe("credentials");
    await assertAllRecordsAreThere();
    const renewed = await plane.secret("kafka-tls", "tls.crt");
    assert.notEqual(renewed, old);
    await until("a node shows the renewed certificate", async () =>
      (
        await shell(`openssl s_client -connect ${OUTSIDE[0]} -CAfile ca.crt -verify_return_error`)
      ).includes(renewed.trim()),
    );
    assert.deepEqual(await nodeUids(), uids);
  },
);

step("a broker is removed only when it has no replicas", async () => {
  await assert.rejects(upgrade("replicas=3"), /pre-upgrade/);
  assert.match(host.logOf("kafka-check-upgrade"), /removes broker 3, which still has replicas/);
  assert.match(host.logOf("kafka-check-upgrade"), /admin node remove 3/);
  await whileProducing(() => recipe("remove-broker"));
  assert.doesNotMatch(await admin("cluster health -o id"), /moves-left/);
  assert.equal(await admin("broker list -o id"), "0\n1\n2");
});

step("a cluster that has lost two of three volumes is recovered from the survivor", async () => {
  await recipe("lost-quorum");
  await whileProducing(() => admin("cluster health --wait 3m"));
  await until("all three controllers vote", async () => {
    const quorum: { voters: unknown[] } = JSON.parse(await admin("quorum describe"));
    return quorum.voters.length === 3;
  });
});

step("a user that is removed from the values cannot log in", async () => {
  await upgrade("auth.users={billing}");
  assert.equal(await admin("user list -o id"), "admin\nbilling");
  await assert.rejects(shell(asShop("topic list")), /authentication.failed/i);
});

step(
  "one node keeps its records when it is installed again, until everything is deleted",
  async () => {
    await recipe("one-node");
    await shell("kubectl exec dev-0 -- /etc/moldau/admin produce notes first --create");
    await shell("helm uninstall dev && kubectl delete pod dev-0 --ignore-not-found");
    await recipe("one-node");
    await until("kube-proxy routes the new Service", async () => {
      const { code } = await host.attempt("podman exec kafka-0 nc -z -w 1 dev 9092".split(" "));
      return code === 0;
    });
    assert.equal(
      await shell("kubectl exec kafka-0 -- moldau consume notes -e -o raw -b dev:9092"),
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
    await shell(`podman exec -e 'MOLDAU_PASSWORD=${password}' dev-0 moldau user list -o id \
    -b dev-0.dev-nodes.streaming.svc.cluster.local:9092 --tls --ca /mnt/tls/ca.crt --user admin`);
  assert.equal(users, "admin\nshop");
});

step("a release is restored from its bucket alone, and then replaces a lost volume", async () => {
  // kubectl waits for the pods, because `helm uninstall --wait` of Helm 4 can stop waiting before it has seen them.
  const deleteRelease = (): Promise<string> =>
    shell(`kubectl delete statefulset kafka --ignore-not-found --cascade=foreground
      helm uninstall kafka --ignore-not-found
      kubectl delete pvc,secret,configmap,job -l app.kubernetes.io/instance=kafka`);
  await deleteRelease();
  await plane.call("POST", "persistentvolumeclaims", {
    metadata: { name: "bucket" },
    spec: { accessModes: ["ReadWriteMany"], resources: { requests: { storage: "1Gi" } } },
  });
  const values = {
    image: { repository: "localhost/moldau", tag: "latest" },
    tier: { url: "/bucket/shop" },
    extraVolumes: [{ name: "bucket", persistentVolumeClaim: { claimName: "bucket" } }],
    extraVolumeMounts: [{ name: "bucket", mountPath: "/bucket" }],
    config: { "num.partitions": 3 },
  };
  fs.writeFileSync(host.at("kafka.yaml"), JSON.stringify(values));
  await recipe("install");
  await admin("produce orders saved");
  await admin("backup now");
  await deleteRelease();
  await shell(markedBlock("helm-restore").replaceAll("s3://logs/shop", values.tier.url));
  await recipe("lost-volume");
  await assertAllInSync();
  assert.equal(await admin("consume orders -e -o raw"), "saved");
});
