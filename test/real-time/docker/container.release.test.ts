/** The image as docker/Dockerfile builds it, in real containers. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { after, before, test, type TestContext } from "node:test";
import { ORDER_SCHEMA, SCHEMAS, TOPICS } from "../../apply/start-files.fixture.ts";
import { installedCopy, jarsOf, pythonWith } from "../../interop/cache.ts";
import { QUICK_JVM } from "../../interop/jvm.ts";
import { buildImage, IMAGE } from "./built-image.fixture.ts";
import { ContainerHost, until } from "./container-host.fixture.ts";

const programs = join(import.meta.dirname, "testcontainers");
let host: ContainerHost;

before(async () => {
  host = await ContainerHost.open();
  await buildImage();
  host.start("podman", [
    "podman",
    "system",
    "service",
    "--time=0",
    `unix://${host.at("podman.sock")}`,
  ]);
  await until("podman listens", () => fs.existsSync(host.at("podman.sock")));
});
after(() => host.close());

const podman = (...args: string[]): Promise<string> => host.output(["podman", ...args]);

/** Waits until the broker has started so many times, and returns its log. */
function started(container: string, times: number): Promise<string> {
  return until("the broker has started", async () => {
    const state = await podman("inspect", "--format={{.State.Status}}", container);
    const { output } = await host.attempt(["podman", "logs", container]);
    if (state !== "running") throw new Error(`the container has ended:\n${output}`);
    return output.split("Kafka Server started").length > times ? output : undefined;
  });
}

async function runBroker(t: TestContext, args: readonly string[]): Promise<string> {
  const container = await podman("run", "--detach", "--publish=9092:9092", ...args);
  t.after(() => podman("rm", "--force", "--volumes", "--time=0", container));
  await started(container, 1);
  return container;
}

const KCAT = ["kcat", "-b", "localhost:9092", "-X", "broker.address.family=v4", "-t", "orders"];
/** Unlike Docker, podman would mount a writable /tmp. */
const READ_ONLY = ["--read-only", "--read-only-tmpfs=false", "--tmpfs=/dev/shm", "--cap-drop=all"];

for (const [name, args] of Object.entries({
  "as its own user": [IMAGE],
  "as a user of the group root": ["--user=12345:0", "--passwd=false", IMAGE],
  "read-only as an unknown user": [...READ_ONLY, "--user=12345:54321", "--passwd=false", IMAGE],
  "read-only with Confluent's script": [...READ_ONLY, IMAGE, "/etc/confluent/docker/run"],
})) {
  test(`${name}, the image stops cleanly and keeps its records`, async (t) => {
    const container = await runBroker(t, args);
    await host.output([...KCAT, "-P"], "first\n");
    await podman("stop", "--time=120", container);
    assert.equal(await podman("inspect", "--format={{.State.ExitCode}}", container), "0");
    await podman("start", container);
    await started(container, 2);
    assert.equal(await host.output([...KCAT, "-C", "-e"]), "first");
    const list = ["kafka-topics", "--bootstrap-server", "localhost:9092", "--list"];
    assert.equal(await podman("exec", container, ...list), "orders");
  });
}

test("the image creates the topics of a file and of KAFKA_CREATE_TOPICS before it reports its start", async (t) => {
  fs.mkdirSync(host.at("kafka"));
  fs.writeFileSync(
    host.at("kafka", "kafka.yaml"),
    TOPICS.replace("replicas: 3", "replicas: 1") + SCHEMAS,
  );
  fs.writeFileSync(host.at("kafka", "order.avsc"), ORDER_SCHEMA);
  const container = await runBroker(t, [
    ...READ_ONLY,
    `--volume=${host.at("kafka")}:/mnt/kafka:ro`,
    "--env=MOLDAU_APPLY=/mnt/kafka/kafka.yaml",
    "--env=MOLDAU_SCHEMA_REGISTRY=0.0.0.0:8081",
    "--env=KAFKA_CREATE_TOPICS=news:2:1;prices:3:1:compact,delete",
    "--env=KAFKA_CREATE_TOPICS_SEPARATOR=;",
    IMAGE,
    "/etc/confluent/docker/run",
  ]);
  const log = await started(container, 1);
  assert.match(log, /created the schema of orders-value.*Kafka Server started/s);
  assert.doesNotMatch(log, /create\.topics/);
  const listed = await host.output([...KCAT.slice(0, -2), "-L"]);
  for (const [name, partitions] of Object.entries({ orders: 6, news: 2, prices: 3 })) {
    assert.match(listed, new RegExp(`topic "${name}" with ${partitions} partitions`));
  }
  const check = ["apply", "/mnt/kafka/kafka.yaml", "--check", "--registry=http://localhost:8081"];
  await assert.doesNotReject(podman("exec", container, "moldau", ...check));
});

/** The files that the TLS example of docker/README.md names. */
async function makeSecrets(): Promise<void> {
  fs.mkdirSync(host.at("secrets"));
  const store = "-keystore secrets/broker.jks -storepass store-secret -alias broker";
  const key = "-keyalg EC -keypass key-secret -dname CN=localhost -ext SAN=dns:localhost";
  await host.output(`keytool -genkeypair -storetype JKS ${store} ${key}`.split(" "));
  await host.output(`keytool -exportcert -rfc ${store} -file authority.pem`.split(" "));
  fs.writeFileSync(host.at("secrets", "keystore-password"), "store-secret\n");
  fs.writeFileSync(host.at("secrets", "key-password"), "key-secret\n");
  fs.writeFileSync(
    host.at("secrets", "jaas.conf"),
    `KafkaServer {
  org.apache.kafka.common.security.plain.PlainLoginModule required
    username="ada" password="ada-secret" user_ada="ada-secret";
};`,
  );
}

test("the README's example with a keystore and a JAAS file lets only its user in", async (t) => {
  await makeSecrets();
  const readme = fs.readFileSync(new URL("../../../docker/README.md", import.meta.url), "utf8");
  fs.writeFileSync(host.at("kafka.env"), /```properties\n([^`]+)```/.exec(readme)?.[1] ?? "");
  const files = ["--env-file=kafka.env", `--volume=${host.at("secrets")}:/etc/kafka/secrets:ro`];
  const container = await runBroker(t, [...READ_ONLY, ...files, IMAGE]);
  const withPassword = (password: string): string[] => [
    ...KCAT,
    "-Xsecurity.protocol=SASL_SSL",
    "-Xssl.ca.location=authority.pem",
    "-Xsasl.mechanism=PLAIN",
    "-Xsasl.username=ada",
    `-Xsasl.password=${password}`,
  ];
  await host.output([...withPassword("ada-secret"), "-P"], "first\n");
  assert.equal(await host.output([...withPassword("ada-secret"), "-C", "-e"]), "first");
  const refused = await host.attempt([...withPassword("wrong"), "-L"]);
  assert.match(refused.output, /Authentication failed/);
  assert.doesNotMatch(await started(container, 1), /(store|key|ada)-secret/);
});

/** Each program starts the image, and runs the command in its further arguments with the address of the broker. */
function underTestcontainers(program: readonly string[]): Promise<string> {
  return host.output([
    `DOCKER_HOST=unix://${host.at("podman.sock")}`,
    "TESTCONTAINERS_HOST_OVERRIDE=127.0.0.1",
    "TESTCONTAINERS_CONNECTION_MODE=docker_host",
    // These two would pull images.
    "TESTCONTAINERS_RYUK_DISABLED=true",
    "TESTCONTAINERS_CHECKS_DISABLE=true",
    ...program,
    "sh",
    "-c",
    `echo first | kcat -b "$0" -t orders -P && kcat -b "$0" -X auto.offset.reset=earliest -e -G billing orders`,
  ]);
}

test("the image works under Testcontainers for Node", async () => {
  const folder = await installedCopy("node-testcontainers", programs);
  assert.equal(await underTestcontainers([process.execPath, join(folder, "start.mjs")]), "first");
});

test("the image works under Testcontainers for Python", async () => {
  const python = await pythonWith("python-testcontainers", join(programs, "requirements.txt"));
  assert.equal(await underTestcontainers([python, join(programs, "start.py")]), "first");
});

test("the image works under both classes of Testcontainers for Java", async () => {
  const jars = await jarsOf("testcontainers", join(programs, "pom.xml"));
  const java = ["java", ...QUICK_JVM, "-cp", jars, join(programs, "Start.java")];
  assert.equal(await underTestcontainers(java), "first\nfirst");
});
