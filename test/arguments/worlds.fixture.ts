/** The clusters on which the samples run. They have something for each filter to leave out. */
import * as fs from "node:fs";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { simHostPlatform } from "../../src/common/platform/simulated/host-platform.ts";
import { SimHttp } from "../../src/common/platform/simulated/http.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import { DYNAMIC, Machines } from "../cli/machines.fixture.ts";
import { commandPlatform, moldauHere } from "../cli/moldau.fixture.ts";
import { commandsOf } from "../cli/pairs/commands.fixture.ts";
import { letter, markTopic } from "../client/dead-letters.fixture.ts";
import { StreamsMember } from "../client/streams-member.fixture.ts";
import { WITH_AUTHORIZER } from "../console/console.fixture.ts";
import { Features, PASSWORD, REGISTRY } from "../console/pairs/features.fixture.ts";
import { BUCKET } from "../dry-run/commands.fixture.ts";
import { nodeState } from "../dry-run/state.fixture.ts";
import type { StartWorld, World } from "./observe.fixture.ts";

const START_MS = 1_800_000_000_000;
const HOUR_MS = 3_600_000;
const REST_MS = 3000;
const TRACE = "0af7651916cd43dd8448eb211c80319c";

const FILES: Readonly<Record<string, string>> = {
  "lines.txt": "k:1;k:2\n\nk:3\n1\n",
  "rows.csv": "id,n\n1,2\n3,4\n",
  "amounts.csv": 'id,n\n1,"2,5"\n',
  "row.avsc":
    '{"type":"record","name":"Row","fields":[{"name":"id","type":"int"},{"name":"n","type":"double"}]}',
  "records.ndjson": [1, 2, 3]
    .map((n) => `{"key":"k${n}","value":"{\\"n\\":${n}}","partition":0,"timestamp":${n}}\n`)
    .join(""),
  "text.avsc": '"string"',
  "long.avsc": '"long"',
  "time.avsc": '{"type":"long","logicalType":"timestamp-millis"}',
  "two.proto": 'syntax = "proto3"; message A { int32 n = 1; } message B { int32 n = 2; }',
  "uses.proto": 'syntax = "proto3"; import "other.proto"; message C { A a = 1; }',
  "imports/other.proto": 'syntax = "proto3"; message A { string s = 1; }',
  "kafka.yaml":
    "topics: { applied: {} }\nacls: { joe: [{ allow: write, resources: [topic:applied] }] }",
  "offsets.csv": "orders,0,1\ncopy,0,1\n",
  "offsets.json": '{"version":1,"partitions":[{"topic":"orders","partition":0,"offset":2}]}',
  "topics.json": '{"version":1,"topics":[{"topic":"spread"}]}',
  "move.json": '{"version":1,"partitions":[{"topic":"uneven","partition":0,"replicas":[2,1]}]}',
  "client.properties": "client.id=other\nretention.ms=77777777\n",
  "reader.properties": "null.marker=1\nprint.offset=true\n",
  "formatted.properties": "log.dirs=@/formatted",
  "quorum.properties": `log.dirs=@/formatted-by-kafka\nprocess.roles=controller\nnode.id=1\nlisteners=CONTROLLER://one:9093\ncontroller.listener.names=CONTROLLER\n${DYNAMIC}`,
  "two.properties":
    "node.id=2\nlog.dirs=/data\nlisteners=PLAINTEXT://two:9092,CONTROLLER://two:9093",
  "certificate.properties": "security.protocol=SSL\nssl.certificate.location=@/ec.crt",
  "oauth.properties":
    "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token=t",
  "plain.properties": "security.protocol=PLAINTEXT",
  "unused.properties": "acks=1\nsasl.password=secret\nssl.key.location=none",
  password: "other\n",
};

function writeFiles(folder: string): void {
  fs.mkdirSync(`${folder}imports`);
  for (const [name, text] of Object.entries(FILES))
    fs.writeFileSync(folder + name, text.replace("@/", folder));
  for (const name of ["root.crt", "ec.crt", "ec.key", "ec.pem"])
    fs.copyFileSync(new URL(`../fixtures/key-stores/${name}`, import.meta.url), folder + name);
}

async function here(folder: string, ...lines: string[]): Promise<void> {
  for (const line of lines)
    await moldauHere(line.replaceAll("@/", folder).split(" "), {
      env: { XDG_CONFIG_HOME: folder },
    });
}

function worldOf(features: Features, rest: Pick<World, "env" | "words">): World {
  const { broker, serving, bootstrap, node } = features.cluster;
  const { http } = serving.platform;
  return {
    ...rest,
    env: { MOLDAU_BOOTSTRAP: bootstrap, ...rest.env },
    platform: () => commandPlatform(broker.platform(), http instanceof SimHttp ? http : undefined),
    state: () => nodeState(node),
    [Symbol.asyncDispose]: () => features[Symbol.asyncDispose](),
  };
}

/** The periodic scrub would look like the work of a command. */
const SETTINGS = { ...WITH_AUTHORIZER, "moldau.scrub.interval.ms": "-1" };

/** `orders` has twelve records of the last twelve hours in two partitions, and an aborted one. */
async function startOrders(folder: string, schemas?: true): Promise<Features> {
  writeFiles(folder);
  const features = await Features.start({
    ...(schemas && { schemas }),
    partitions: 2,
    startMs: START_MS,
    settings: SETTINGS,
  });
  const { kafka, cluster } = features;
  await kafka.producer().sendAll(
    "orders",
    Array.from({ length: 12 }, (_, n) => ({
      partition: n % 2,
      key: `k${n % 3}`,
      value: JSON.stringify({ n, region: n % 4 < 2 ? "north" : "south" }),
      timestamp: cluster.clock.nowMs() - (12 - n) * HOUR_MS,
      headers: n % 4 === 0 ? [["traceparent", `00-${TRACE}-b7ad6b7169203331-01`] as const] : [],
    })),
  );
  await (await features.begin(['{"n":99}'], "aborted")).abort();
  await kafka.admin.createTopic({
    name: "copy",
    partitions: 2,
    configs: { "segment.bytes": "9999999" },
  });
  await kafka.producer().send("copy", { key: "k1", value: "1", partition: 0 });
  await kafka.admin.createTopic({ name: "table", configs: { "cleanup.policy": "compact" } });
  await kafka.producer().sendAll(
    "table",
    [1, 2].map((n) => ({ key: "k1", value: `{"n":${n}}` })),
  );
  await kafka.admin.alterGroupOffsets("billing", [
    { topic: "orders", partition: 0, offset: 4 },
    { topic: "orders", partition: 1, offset: 6 },
    { topic: "copy", partition: 0, offset: 0 },
  ]);
  return features;
}

/** One broker with records and a group. It starts quickly. */
const records: StartWorld = async (folder) =>
  worldOf(await startOrders(folder), { env: {}, words: { TRACE } });

/** The same with a schema registry. */
const schemas: StartWorld = async (folder) => {
  const features = await startOrders(folder, true);
  await features.register("numbers", '"int"');
  await features.register("numbers", '"long"');
  await features.register("texts", '"string"');
  for (const schema of ['"int"', '"long"']) await features.register("gone", schema);
  await features.registry.delete("gone");
  await commandsOf(features).ok("acl create joe read topic:orders");
  return worldOf(features, { env: { MOLDAU_REGISTRY: REGISTRY } });
};

/** The same with dead letters, a streams group, an open transaction, ACLs, users and quotas. */
const resources: StartWorld = async (folder) => {
  const features = await startOrders(folder);
  const { kafka } = features;
  for (const name of ["dead", "single"]) await kafka.admin.createTopic({ name, partitions: 1 });
  await markTopic(kafka, { group: "billing", topic: "dead" });
  const letters = [letter({ offset: 1 }), letter({ offset: 2, name: "Late" })];
  await kafka.producer().sendAll("dead", letters);
  await (await StreamsMember.join(kafka, "app", "single", 1000, ["app-a-changelog"])).leave();
  const { ok } = commandsOf(features);
  await ok("group seek app orders:0=4 copy:0=0 -y");
  await ok("acl create joe read topic:orders");
  await ok("acl create eve write topic:* group:billing --deny --host 10.0.0.1");
  await ok("quota set user=joe producer_byte_rate=1MiB consumer_byte_rate=1MiB");
  await ok("user set joe --iterations 4096 --new-password-file -", "secret");
  await ok("config set topic copy retention.ms=99999999 --yes");
  const open = await features.begin(["open"], "open");
  // A command may have aborted it.
  features.cluster.defer(() => open.abort().catch(() => undefined));
  await sleep(features.cluster.clock, REST_MS);
  const [cause = ""] = (await ok("group failures billing -o id")).split("\n");
  return worldOf(features, { env: {}, words: { CAUSE: cause } });
};

/** One broker with logins and a delegation token. */
const logins: StartWorld = async (folder) => {
  writeFiles(folder);
  const settings = { "delegation.token.secret.key": "secret", "moldau.scrub.interval.ms": "-1" };
  const features = await Features.start({ logins: true, startMs: START_MS, settings });
  const { ok } = commandsOf(features, { user: "ada" });
  await ok("token create");
  return worldOf(features, {
    env: { MOLDAU_USER: "ada", MOLDAU_PASSWORD: PASSWORD },
    words: { TOKEN: (await ok("token list -o id")).trim() },
  });
};

/** Profiles and data folders. They are made once and then copied, because keys take long to make. */
const files: StartWorld = async (folder) => {
  const world = await records(folder);
  const saved = join(folder, "../saved");
  if (fs.existsSync(saved)) fs.cpSync(saved, folder, { recursive: true });
  else {
    await here(
      folder,
      "profile create first -b first:9092 --use",
      "profile create second -b second:9092",
      "format --data @/formatted -t MkU3OEVBNTcwNTJENDM2Qg",
      "secure --data @/one",
      "secure --data @/several --nodes one,two",
    );
    fs.cpSync(folder, saved, { recursive: true });
  }
  return { ...world, env: { VISUAL: "echo client.id=edited >>" } };
};

/** Commands run on machine 2. */
function worldOfMachines(machines: Machines, words: World["words"] = {}): World {
  const disk = machines.diskOf(2);
  return {
    words,
    env: { MOLDAU_BOOTSTRAP: "one:9092" },
    platform: () => simHostPlatform(machines.platformOf(2)),
    state: () => [
      ...[...machines.nodes.values()]
        .flatMap(nodeState)
        .filter((line) => !line.startsWith("__cluster")),
      ...(machines.nodes.has(2) ? [] : disk.files().filter((path) => !path.endsWith(".lock"))),
      ...[...machines.bucket.objects]
        .filter(([url]) => !url.includes("/heartbeats/"))
        .map(([url, { bytes }]) => `${url} ${crc32(bytes)}`),
    ],
    [Symbol.asyncDispose]: () => Promise.resolve(machines[Symbol.dispose]()),
  };
}

async function startThree(folder: string): Promise<Machines> {
  writeFiles(folder);
  const machines = new Machines();
  await machines.startDynamic();
  await machines.ok("topic create _schemas --assign 1");
  await machines.ok("topic create spread -p 3 --replicas 2");
  await machines.ok("topic create uneven --assign 1/1/1/1 -c min.insync.replicas=1");
  await machines.ok("produce uneven -p 0", { input: `${"a".repeat(50_000)}\n` });
  await machines.pause(REST_MS);
  return machines;
}

/** Three nodes with a dynamic quorum. */
const nodes: StartWorld = async (folder) => {
  const machines = await startThree(folder);
  const DIRECTORY = machines.nodes.get(2)?.state.logManager.metadataDirectory.id ?? "";
  return worldOfMachines(machines, { DIRECTORY });
};

/** The same after the crash of node 3, with a move that cannot end. */
const crashed: StartWorld = async (folder) => {
  const machines = await startThree(folder);
  await machines.ok("topic create lost --assign 3");
  machines.kill(3);
  await machines.pause(5 * REST_MS);
  fs.writeFileSync(`${folder}stuck.json`, FILES["move.json"]?.replace("[2,1]", "[1,3]") ?? "");
  const json = `--reassignment-json-file ${folder}stuck.json`;
  await machines.ok(`kafka-reassign-partitions --execute ${json}`);
  await machines.pause(REST_MS);
  return worldOfMachines(machines);
};

async function startOne(folder: string, ...settings: string[]): Promise<Machines> {
  writeFiles(folder);
  const machines = new Machines();
  await machines.start(
    1,
    "controller.quorum.voters=1@one:9093",
    "default.replication.factor=1",
    "min.insync.replicas=1",
    "moldau.scrub.interval.ms=-1",
    "offsets.topic.num.partitions=1",
    ...settings,
  );
  return machines;
}

/** One node with a damaged partition. */
const damaged: StartWorld = async (folder) => {
  const machines = await startOne(folder);
  await machines.ok("topic create flipped -p 2 -c flush.messages=1");
  await machines.ok("produce flipped a -p 0");
  machines.diskOf(1).flipBits("/data/flipped-0/00000000000000000000.log", 65, 1);
  await machines.run("cluster scrub");
  await machines.pause(REST_MS);
  return worldOfMachines(machines);
};

/** Three nodes that have crashed. */
const stopped: StartWorld = async (folder) => {
  const machines = await startThree(folder);
  machines.kill(1, 2, 3);
  fs.writeFileSync(`${folder}recover.properties`, machines.settingsOf(2, [DYNAMIC]).join("\n"));
  return worldOfMachines(machines);
};

/** One node with a backup. `old` is restored from its first point, and the topic that it has replaced had newer records. */
async function startBackup(folder: string): Promise<[Machines, World["words"]]> {
  const machines = await startOne(
    folder,
    `rsm.config.tier=${BUCKET}`,
    "rsm.config.backup.interval.ms=86400000",
    "rlmm.config.remote.log.metadata.topic.num.partitions=1",
  );
  await machines.ok("produce orders a b --create");
  await machines.ok("produce old a --create");
  await machines.ok("group seek billing orders:0=1 old:0=1 -y");
  await machines.pause(10 * REST_MS);
  await machines.ok("backup now");
  const [POINT = ""] = (await machines.ok("backup list -o id")).split("\n");
  await machines.ok('produce old -K : k1:{"n":1} k2:{"n":7} k1:{"n":8,"region":"north"}');
  await machines.ok("group seek billing orders:0=2 old:0=2 -y");
  await machines.ok(`topic restore old --point ${POINT} --replace -y`);
  await machines.ok("backup now");
  const HELD = (await machines.ok("backup list -o id")).split("\n").find((name) => name !== POINT);
  await machines.ok(`backup hold ${HELD} -y`);
  await machines.pause(REST_MS);
  return [machines, { POINT, BUCKET, HELD: HELD ?? "" }];
}

const backup: StartWorld = async (folder) => worldOfMachines(...(await startBackup(folder)));

/** Only the backup is left. */
const lost: StartWorld = async (folder) => {
  const [machines, words] = await startBackup(folder);
  await machines.nodes.get(1)?.close();
  machines.kill(1);
  return worldOfMachines(machines, words);
};

export const WORLDS = {
  records,
  schemas,
  resources,
  logins,
  files,
  nodes,
  crashed,
  damaged,
  stopped,
  backup,
  lost,
};
