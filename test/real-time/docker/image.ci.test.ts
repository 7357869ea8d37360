/**
 * Runs the entry scripts of the image in a scratch root, with the variables and start scripts of compose files and
 * Testcontainers modules.
 */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { after, test } from "node:test";

import { readEnvironment, settingOfVariable } from "../../../src/server/config/environment.ts";
import { nodeListeners } from "../../../src/server/config/listeners.ts";
import { loadNodeConfig } from "../../../src/server/config/node-config.ts";
import { parseProperties } from "../../../src/server/config/properties.ts";
import {
  type Call,
  Image,
  removeImages,
  testcontainersStarters,
  testcontainersVariables,
} from "./image.fixture.ts";

after(removeImages);

/** The configuration that `moldau start FILE` reads in a call. */
function configOf(call: Call) {
  const [command, file = ""] = call.args;
  assert.equal(command, "start");
  const text = fs.readFileSync(file, "utf8");
  return loadNodeConfig({
    dataDirectory: "/unused",
    file: { name: file, text },
    environment: readEnvironment(call.env),
  }).config;
}

function addressesOf(call: Call): { brokers: string[]; advertised: string[] } {
  const { brokers, advertised } = nodeListeners(configOf(call));
  const text = ({ name, host, port }: { name: string; host: string; port: number }): string =>
    `${name}://${host}:${port}`;
  return { brokers: brokers.map(text), advertised: advertised.map(text) };
}

const APACHE = "etc/kafka/docker/run";
const CONFLUENT = "etc/confluent/docker/run";

test("without variables the apache/kafka flow starts a node for clients on the container's host", () => {
  const image = new Image();
  const call = image.record(APACHE);
  assert.deepEqual(addressesOf(call), {
    brokers: ["PLAINTEXT://:9092"],
    advertised: ["PLAINTEXT://localhost:9092"],
  });
  assert.deepEqual(call.args, ["start", image.at("opt/kafka/config/server.properties")]);
  assert.equal(call.env["CLUSTER_ID"], "5L6g3nShT-eMCtK--X86sw");
  assert.deepEqual(configOf(call).get("log.dirs"), [image.at("var/lib/kafka/data")]);
});

test("a variable changes only its setting, and an argument wins over it", () => {
  const call = new Image().record(APACHE, { KAFKA_NUM_PARTITIONS: "3" });
  assert.equal(configOf(call).get("num.partitions"), 3);
  assert.deepEqual(addressesOf(call).advertised, ["PLAINTEXT://localhost:9092"]);
  const argued = new Image().record(APACHE, { KAFKA_NUM_PARTITIONS: "3" }, [
    "KAFKA_NUM_PARTITIONS=4",
  ]);
  assert.equal(configOf(argued).get("num.partitions"), 4);
});

test("a mounted server.properties wins over the defaults, and replaces them if it has process.roles", () => {
  const image = new Image();
  image.write("mnt/shared/config/server.properties", "num.partitions=5\n");
  const overlaid = image.record(APACHE, { KAFKA_DEFAULT_REPLICATION_FACTOR: "1" });
  assert.equal(configOf(overlaid).get("num.partitions"), 5);
  assert.deepEqual(addressesOf(overlaid).advertised, ["PLAINTEXT://localhost:9092"]);
  image.write(
    "mnt/shared/config/server.properties",
    "process.roles=broker,controller\nnode.id=7\nlisteners=A://localhost:1,C://localhost:2\n" +
      "controller.listener.names=C\ncontroller.quorum.voters=7@localhost:2\n" +
      "listener.security.protocol.map=A:PLAINTEXT,C:PLAINTEXT\ninter.broker.listener.name=A\n" +
      "log.dirs=/somewhere\n",
  );
  const whole = image.record(APACHE);
  assert.deepEqual(addressesOf(whole).brokers, ["A://localhost:1"]);
  assert.deepEqual(configOf(whole).get("log.dirs"), ["/somewhere"]);
});

test("data goes to a volume that is mounted at the original image's place", () => {
  const image = new Image();
  fs.mkdirSync(image.at("tmp/kraft-combined-logs"));
  const dirs = configOf(image.record(APACHE)).get("log.dirs");
  assert.deepEqual(dirs, [image.at("tmp/kraft-combined-logs")]);
});

test("listeners with other names are advertised unchanged", () => {
  const call = new Image().record(APACHE, {
    KAFKA_LISTENERS: "INSIDE://kafka:9092",
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: "INSIDE:PLAINTEXT",
  });
  assert.deepEqual(addressesOf(call).advertised, ["INSIDE://kafka:9092"]);
});

test("the scripts and Moldau take a variable for the same setting", () => {
  const image = new Image();
  const names = ["KAFKA_NODE_ID", "KAFKA_A__B", "KAFKA_A___B_C", "KAFKA_A____B", "KAFKA_X_KAFKA_Y"];
  const source = `. "$MOLDAU_ROOT/usr/lib/moldau/image.sh"`;
  const script = `${source}; for name in "$@"; do setting_of "$name"; echo; done`;
  const env = image.environment({});
  const ended = spawnSync("bash", ["-c", script, "bash", ...names], { env, encoding: "utf8" });
  assert.deepEqual(ended.stdout.trim().split("\n"), names.map(settingOfVariable));
});

test("kafka.properties gets whole values, and only settings", () => {
  const image = new Image();
  const value = 'a\\b\n c="d" e=f:g ü';
  image.record(CONFLUENT, {
    KAFKA_BROKER_RACK: value,
    KAFKA_HEAP_OPTS: "-Xmx1g",
    KAFKA_LOG4J_ROOT_LOGLEVEL: "WARN",
  });
  const text = fs.readFileSync(image.at("etc/kafka/kafka.properties"), "utf8");
  assert.equal(parseProperties(text, "server.properties").get("broker.rack"), value);
  assert.doesNotMatch(text, /heap|loglevel/i);
});

const PORT = 19592;
for (const { name, script } of testcontainersStarters(PORT)) {
  test(`the start script of ${name} ends in a node with its listeners`, () => {
    const image = new Image();
    image.write("tmp/testcontainers_start.sh", script);
    const call = image.record("tmp/testcontainers_start.sh", testcontainersVariables(PORT));
    assert.deepEqual(addressesOf(call), {
      brokers: ["PLAINTEXT://0.0.0.0:19592", "BROKER://0.0.0.0:19593"],
      advertised: ["PLAINTEXT://localhost:19592", "BROKER://localhost:19593"],
    });
    assert.equal(nodeListeners(configOf(call)).interBroker, "BROKER");
  });
}

test("kafka's commands are commands of moldau, with and without .sh", () => {
  const image = new Image();
  for (const name of ["storage", "topics", "configs", "console-producer", "console-consumer"]) {
    for (const ending of ["", ".sh"]) {
      const call = image.record(`opt/kafka/bin/kafka-${name}${ending}`, {}, ["--list", "a b"]);
      assert.deepEqual(call.args, [`kafka-${name}`, "--list", "a b"]);
    }
  }
  const args = ["server.properties", "--override", "num.partitions=2"];
  const started = image.record("opt/kafka/bin/kafka-server-start.sh", {}, args);
  assert.deepEqual(started.args, ["start", "server.properties", "--set", "num.partitions=2"]);
});

test("variables and the volume of bitnami/kafka work", () => {
  const image = new Image();
  fs.mkdirSync(image.at("bitnami/kafka"), { recursive: true });
  const call = image.record(APACHE, {
    KAFKA_ENABLE_KRAFT: "yes",
    ALLOW_PLAINTEXT_LISTENER: "yes",
    KAFKA_KRAFT_CLUSTER_ID: "MkU3OEVBNTcwNTJENDM2Qk",
    KAFKA_CFG_NODE_ID: "0",
    KAFKA_CFG_PROCESS_ROLES: "controller,broker",
    KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: "0@kafka:19422",
    KAFKA_CFG_LISTENERS: "PLAINTEXT://:19421,CONTROLLER://:19422,EXTERNAL://:19420",
    KAFKA_CFG_ADVERTISED_LISTENERS: "PLAINTEXT://kafka:19421,EXTERNAL://localhost:19420",
    KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP:
      "CONTROLLER:PLAINTEXT,EXTERNAL:PLAINTEXT,PLAINTEXT:PLAINTEXT",
    KAFKA_CFG_CONTROLLER_LISTENER_NAMES: "CONTROLLER",
  });
  assert.deepEqual(addressesOf(call).advertised, [
    "PLAINTEXT://kafka:19421",
    "EXTERNAL://localhost:19420",
  ]);
  assert.equal(call.env["CLUSTER_ID"], "MkU3OEVBNTcwNTJENDM2Qk");
  assert.deepEqual(configOf(call).get("log.dirs"), [image.at("bitnami/kafka/data")]);
  const given = Object.keys(call.env).filter((name) => /^KAFKA_(?:CFG|ENABLE|KRAFT)_/.test(name));
  assert.deepEqual(given, []);
});

test("commands for compose files are at the paths of both images", () => {
  const image = new Image();
  const names = ["kafka-topics", "kafka-broker-api-versions", "kafka-cluster", "kafka-run-class"];
  for (const name of names) {
    for (const path of [`opt/kafka/bin/${name}.sh`, `opt/kafka/bin/${name}`, `usr/bin/${name}`]) {
      assert.deepEqual(image.record(path, {}, ["--list"]).args, [name, "--list"], path);
    }
  }
});
