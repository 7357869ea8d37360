/** The recipes of docs/operate/kubernetes.md, on running pods. The steps share one cluster, in their order. */
import assert from "node:assert/strict";
import { once } from "node:events";
import * as fs from "node:fs";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { bin } from "../cli/process.fixture.ts";
import { until } from "../docker/container-host.fixture.ts";
import { CHART, NETWORK } from "./control-plane.fixture.ts";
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

// The fourth machine is for the broker that is added.
useCluster({ zones: ["east", "west", "north", "south"] });

const RECORD_EVERY_MS = 50;

const upgrade = (values: string): Promise<string> =>
  shell(`helm upgrade kafka ${CHART} --reuse-values --wait --set '${values}'`);
const nodeUids = (): Promise<string[]> =>
  Promise.all([0, 1, 2].map(async (id) => (await plane.get("pods", `kafka-${id}`)).metadata.uid));

const OUTSIDE = [30092, 30093, 30094].map((port) => `${NETWORK.address}:${port}`);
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
  const producer = host.start("producer", ["bash", "-c", asShop("produce orders -K :")]);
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

/** Without this, a restarted node catches up so fast that any probe would do. */
async function blockReplicationOfNewPods(): Promise<void> {
  const old = (await plane.list("pods")).flatMap(({ status }) => status.podIP ?? []);
  await shell(`nft 'add table bridge behind; add chain bridge behind pods { type filter hook forward priority 0; };
    add rule bridge behind pods ip saddr != { ${old.join()} } tcp dport 9094 drop'`);
}

step(
  "three nodes form a cluster, and take records from inside and outside with TLS and a login",
  async () => {
    const values = manualValues();
    const external = markedBlock("helm-external").replace("kafka.example.com", NETWORK.address);
    fs.writeFileSync(host.at("kafka.yaml"), `${values}\n${external}`);
    await recipe("install");
    fs.writeFileSync(host.at("kafka.yaml"), values);
    await recipe("credentials");
    sent.push("inside");
    await whileProducing(() =>
      shell(`kubectl exec -i kafka-2 -- moldau produce orders inside -b kafka:9092 \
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
    "kubectl exec kafka-1 -- env MOLDAU_PASSWORD=wrong moldau acl list --tls --ca /mnt/tls/ca.crt";
  await Promise.all(
    connections.map((to) => assert.rejects(shell(`${list} ${to}`), /authentication.failed/i)),
  );
});

step(
  "a rolling restart stops a node only when all replicas are in sync, and loses no record",
  async () => {
    const whileBehind = async (): Promise<void> => {
      // The Job needs the port that is blocked then.
      await until("the check before the upgrade has an address", async () =>
        (await plane.list("pods")).some(
          ({ metadata, status }) => metadata.name.includes("check") && status.podIP,
        ),
      );
      await blockReplicationOfNewPods();
      await until(
        "kafka-2 serves again",
        () => pods.logOf("kafka-2").split("Kafka Server started").length > 2,
      );
      const { metadata, status } = await plane.get("pods", "kafka-2");
      const events = `kubectl get events --field-selector involvedObject.uid=${metadata.uid}`;
      await until("the kubelet finds kafka-2 not ready", async () =>
        /Readiness probe failed.* 503/.test(await shell(events)),
      );
      assert.equal(
        await shell(`curl -s -o /dev/null -w '%{http_code}' ${status.podIP}:9404/readyz`),
        "503",
      );
      assert.deepEqual(pods.orderlyStops(), ["kafka-2"]);
      await shell("nft delete table bridge behind");
    };
    await whileProducing(() => Promise.all([recipe("restart"), whileBehind()]));
    assert.deepEqual(pods.orderlyStops(), ["kafka-2", "kafka-1", "kafka-0"]);
    assert.equal(pods.fewestInSync("orders"), 2);
    assert.deepEqual(await inSyncCounts("orders"), [3, 3, 3]);
  },
);

step("while a node is down, neither an upgrade nor a drain takes a second one", async () => {
  // The pod cannot move, because its volume is local.
  const { nodeName } = (await plane.get("pods", "kafka-1")).spec;
  await shell(`kubectl drain ${nodeName} --delete-emptydir-data --timeout 4m`);
  const { uid } = (await plane.get("pods", "kafka-2")).metadata;
  await assert.rejects(upgrade("upgradeCheck.waitSeconds=1,podLabels.new=label"), /pre-upgrade/);
  assert.match(
    await shell("kubectl logs job/kafka-check-upgrade"),
    /because the cluster is not healthy/,
  );
  const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name: "kafka-2" } };
  await assert.rejects(plane.call("POST", "pods/kafka-2/eviction", eviction), /disruption budget/);
  assert.equal((await plane.get("pods", "kafka-2")).metadata.uid, uid);
  await shell(`kubectl uncordon ${nodeName}`);
  await admin("cluster health --wait 3m");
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
  assert.match(
    await shell("kubectl logs job/kafka-check-upgrade"),
    /removes broker 3, which still has replicas/,
  );
  assert.match(await shell("kubectl logs job/kafka-check-upgrade"), /admin node remove 3/);
  await whileProducing(() => recipe("remove-broker"));
  assert.doesNotMatch(await admin("cluster health --no-strict -o id"), /moves-left/);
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
