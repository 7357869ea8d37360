/**
 * Every command is in one of these tables. The lines run in their order, and their output is compared with its shape.
 * A command that has `--dry-run` runs first with it and then without it. `@/` stands for a temporary folder, and a
 * function prepares the next lines.
 */
import { buildBatch } from "../../src/common/records/build.ts";
import { produceRequest, produceResponse } from "../../src/common/protocol/messages/produce.ts";
import { apiCall } from "../../src/common/wire/api-call.ts";
import type { Machines } from "../cli/machines.fixture.ts";
import { letter, markTopic } from "../client/dead-letters.fixture.ts";
import type { Features } from "../console/pairs/features.fixture.ts";
import { Shop } from "../streams/programs/shop.fixture.ts";
import { StreamsMember } from "../client/streams-member.fixture.ts";

/** The servers, and the commands that only read and print no JSON. */
export const WITHOUT_A_LINE: readonly string[] = `
  start, dev, console, completion, schema types,
  kafka-get-offsets, kafka-log-dirs, kafka-groups, kafka-dump-log, kafka-broker-api-versions,
  kafka-features describe, kafka-features version-mapping, kafka-metadata-quorum describe,
  kafka-cluster cluster-id, kafka-cluster api-versions, kafka-cluster list-endpoints,
  kafka-transactions list, kafka-transactions describe, kafka-transactions describe-producers,
  kafka-transactions find-hanging, kafka-storage random-uuid`
  .split(",")
  .map((name) => name.trim());

export const FILES: Readonly<Record<string, string>> = {
  "long.avsc": '"long"',
  "text.avsc": '"string"',
  "kafka.yaml": "topics: { applied: { schemas: { value: long.avsc, compatibility: FULL } } }",
  "offsets.json": '{"version":1,"partitions":[{"topic":"copy","partition":0,"offset":2}]}',
  "move.json": '{"version":1,"partitions":[{"topic":"moved","partition":0,"replicas":[2,1]}]}',
  "stuck.json": '{"version":1,"partitions":[{"topic":"moved","partition":0,"replicas":[1,3]}]}',
  "node.properties": "log.dirs=@/formatted-by-kafka",
  "two.properties":
    "node.id=2\nlog.dirs=/data\nlisteners=PLAINTEXT://two:9092,CONTROLLER://two:9093",
};

export type Step<Cluster> = string | ((cluster: Cluster) => unknown);

let instance: AsyncDisposable | undefined;

async function startStreamProgram({ cluster }: Features): Promise<void> {
  const sasl = { mechanism: "PLAIN", username: "ada", password: "secret" } as const;
  const shop = new Shop(cluster, "shop", { sasl });
  const running = await shop.start("shop");
  instance = running;
  await shop.sell(["a"]);
  await shop.until("a record is processed", () => (running.status().figures.records ?? 0) > 0);
}

/** Writes a transactional batch of which the coordinator knows nothing. */
async function leaveHangingTransaction({ kafka }: Features): Promise<void> {
  const { admin, cluster } = kafka;
  const unverified = { "transaction.partition.verification.enable": "false" };
  await admin.alterConfigs({ type: "broker", name: "1" }, unverified);
  await admin.createTopic({ name: "hanging", partitions: 1 });
  const records = buildBatch(
    [{ timestamp: cluster.platform.clock.nowMs(), key: null, value: null }],
    {
      producerId: 999,
      producerEpoch: 0,
      baseSequence: 0,
      isTransactional: true,
    },
  );
  const topicData = [{ name: "hanging", partitionData: [{ index: 0, records }] }];
  await cluster.ask(
    apiCall(produceRequest, produceResponse, 11),
    { transactionalId: "unknown", acks: -1, timeoutMs: 5_000, topicData },
    cluster.deadline(),
  );
}

async function leaveDeadLetters({ kafka }: Features): Promise<void> {
  await kafka.admin.createTopic({ name: "dead", partitions: 1 });
  await markTopic(kafka, { group: "billing", topic: "dead" });
  await kafka.producer().sendAll("dead", [letter({ offset: 1 }), letter({ offset: 2 })]);
}

/** These lines run against one broker with logins, a schema registry and the topic `orders`. */
export const ON_ONE_BROKER: readonly Step<Features>[] = [
  (features) => features.begin(["open"], "first"),
  "kafka-transactions abort --topic orders --partition 0 --start-offset 0",
  "kafka-transactions forceTerminateTransaction --transactional-id first",
  (features) => features.begin(["open"], "second"),
  "txn list",
  "txn describe second",
  "txn producers orders",
  "txn abort second -y",
  leaveHangingTransaction,
  "txn hanging --older-than 0s",
  "txn abort hanging:0@0 -y",
  "produce orders a b c -o ndjson",
  "produce created a --create -o ndjson",
  "record produce orders d --transactional-id import -o ndjson",
  "produce created 1 --value-schema @/long.avsc -o ndjson",
  "produce created 2 --key 3 --key-schema @/long.avsc -H trace=1 -o ndjson",
  "tail created -e",
  "record tail orders -e",
  "count created --by key --sum value",
  "record count orders",
  "follow 3",
  "follow --key-is 3",
  "record follow created --record created-0@2",
  "topic list",
  "topic describe orders",
  "topic offsets orders",
  "config describe topic orders",
  "kafka-console-producer --topic typed",
  "kafka-producer-perf-test --topic orders --num-records 1 --throughput -1 --record-size 1",
  "replay orders copy --create",
  "replay orders --to-file @/orders.ndjson",
  "record replay --from-file @/orders.ndjson imported --create",
  // The broker creates the topic of all groups with the first question about a group.
  ({ kafka }) => kafka.admin.describeGroups(["a"]),
  "consume orders copy -g a -e",
  "record consume orders copy -g b -e",
  "kafka-console-consumer --topic orders --group c --from-beginning --max-messages 1",
  "kafka-consumer-perf-test --topic orders --num-records 1",
  "group reset a --to earliest -y",
  leaveDeadLetters,
  "group failures billing",
  "group failures --topic dead",
  "group rerun billing --record orders-0@1",
  "group discard billing --all -y",
  "group list",
  "lag",
  "group seek a orders:0=1 -y",
  "group delete-offsets a copy -y",
  "group delete a -y",
  "kafka-consumer-groups --group b --reset-offsets --all-topics --to-earliest",
  "kafka-consumer-groups --group b --delete-offsets --topic copy",
  "kafka-consumer-groups --group b --delete",
  "kafka-streams-groups --group c --reset-offsets --input-topic copy --to-latest",
  "kafka-streams-groups --group c --delete-offsets --input-topic copy",
  async ({ kafka }) =>
    (await StreamsMember.join(kafka, "d", "copy", 1000, ["d-a-changelog"])).leave(),
  "kafka-streams-groups --group d --delete --delete-all-internal-topics",
  startStreamProgram,
  "streams list",
  "streams describe shop",
  "group describe shop",
  () => instance?.[Symbol.asyncDispose](),
  "streams reset shop --to earliest -y",
  "streams delete shop -y",
  "record delete copy:0 --before 1 -y",
  "kafka-delete-records --offset-json-file @/offsets.json",
  "topic empty copy -y",
  "apply @/kafka.yaml",
  "apply @/exported.yaml --export",
  "topic create new",
  "topic alter new -p 2 -c segment.ms=999999 -y",
  "config set topic new max.message.bytes=9999",
  "config unset topic new max.message.bytes",
  "topic delete new -y",
  "kafka-topics --create --topic other",
  "kafka-topics --alter --topic other --partitions 2",
  "kafka-configs --alter --topic other --add-config segment.ms=999999",
  "kafka-topics --delete --topic other",
  "schema register numbers @/long.avsc",
  "schema compatibility - NONE",
  "schema compatibility numbers FULL",
  "schema list",
  "schema show numbers",
  "schema check numbers @/text.avsc",
  "schema delete numbers -y",
  "schema restore numbers",
  "acl create joe read topic:orders",
  "acl list",
  "acl delete topic:orders --principal joe -y",
  "kafka-acls --add --allow-principal User:joe --topic copy",
  "kafka-acls --remove --topic copy --force",
  "user set joe --new-password-file -",
  "user list",
  "user delete joe -y",
  "quota set user=joe producer_byte_rate=1MiB",
  "quota list",
  "quota unset user=joe",
  "kafka-configs --alter --user joe --add-config producer_byte_rate=9,SCRAM-SHA-256=[password=p]",
  "token create",
  "token list",
  "token renew TOKEN --for 1h",
  "token delete TOKEN -y",
  "kafka-features disable --feature share.version",
  "kafka-features upgrade --feature share.version=1",
  "kafka-features downgrade --feature share.version=0",
  "format --data @/formatted",
  "log dump @/formatted/__cluster_metadata-0 --records",
  "doctor",
  "kafka-storage format -c @/node.properties -t MkU3OEVBNTcwNTJENDM2Qg",
  "secure --data @/one",
  "secure shop --data @/one",
  "secure --data @/several --nodes one,two",
  "secure --data @/several",
  "profile create first -b first:9092",
  "profile create second -b second:9092",
  "profile use second",
  "profile list",
  "profile show",
  "profile edit second",
  "profile rename second third",
  "profile delete third -y",
];

/** These lines run against three nodes with a dynamic quorum. */
export const ON_THREE_NODES: readonly Step<Machines>[] = [
  "quorum remove 3 -y",
  "kafka-metadata-quorum remove-controller --controller-id 2 --controller-directory-id DIRECTORY",
  "kafka-metadata-quorum add-controller --command-config @/two.properties",
  "quorum add 3@three:9093",
  (machines) => machines.ok("topic create spread -p 3 --replicas 2"),
  "cluster",
  "cluster describe",
  "cluster health",
  "cluster features",
  "cluster api-versions",
  "broker list",
  "broker describe 1",
  "broker configs 1",
  "quorum describe",
  "quorum replication",
  "log-dirs",
  "broker remove 3 --no-wait -y",
  "broker add 3 -y",
  "node remove 3 -y",
  "node replace 3 -y",
  "node add 3 -y",
  (machines) => machines.ok("topic create uneven --assign 1/1/1/1"),
  "cluster balance -y",
  (machines) => machines.ok("topic create moved --assign 1"),
  "topic alter moved --replicas 2 -y",
  "topic move spread --to 1,2 --throttle 1MiB -y",
  "kafka-reassign-partitions --execute --reassignment-json-file @/move.json --throttle 99999",
  "kafka-reassign-partitions --verify --reassignment-json-file @/move.json",
  "kafka-leader-election --election-type preferred --all-topic-partitions",
  (machines) => machines.kill(3),
  "kafka-reassign-partitions --execute --reassignment-json-file @/stuck.json",
  "cluster moves",
  "kafka-reassign-partitions --cancel --reassignment-json-file @/stuck.json",
  "kafka-reassign-partitions --execute --reassignment-json-file @/stuck.json",
  "cluster cancel -y",
  "kafka-cluster unregister --id 3",
  (machines) => machines.ok("quorum remove 3 -y"),
  "kafka-cluster unregister-controller --id 3",
  (machines) => machines.kill(1, 2),
  "quorum recover SETTINGS -y",
];

export const BUCKET = "s3://logs/shop";

/** These lines run against a node whose recovery point `POINT` has the topic `orders`. */
export const WITH_A_BACKUP: readonly Step<Machines>[] = [
  "backup now",
  "topic restore orders --as orders-old --groups -y",
  (machines) => machines.ok("produce orders-old newer"),
  "topic restore orders --as orders-old --replace -y",
  "topic keep-newer orders-old -y",
  "topic resume-cleanup orders-old -y",
  (machines) => machines.ok("topic delete orders-old -y"),
  "group seek a orders:0=0 -y",
  "group restore a --point POINT -y",
  "backup hold POINT --name audit -y",
  "backup list",
  "backup release POINT --name audit -y",
  "backup forget --topic orders -y",
  "cluster scrub",
  async (machines) => {
    await machines.ok("topic create flipped -p 1 -c flush.messages=1");
    await machines.ok("produce flipped a");
    machines.diskOf(1).flipBits("/data/flipped-0/00000000000000000000.log", 65, 1);
    await machines.run("cluster scrub");
  },
  "topic accept-loss flipped --partition 0 -y",
  (machines) => machines.nodes.get(1)?.close(),
  (machines) => machines.kill(1),
  `backup copy ${BUCKET} s3://vault --prune -y`,
  ({ bucket }) => {
    for (const [url, { bytes }] of bucket.objects)
      if (url.startsWith(BUCKET) && url.endsWith(".pack")) bytes.fill(0);
  },
  `backup verify ${BUCKET} --read-data 100% --mark`,
  `backup copy s3://vault ${BUCKET} --repair`,
  `restore ${BUCKET} --data /copy --read-only --differences`,
  `restore ${BUCKET} --data /restored --brokers 3`,
  (machines) =>
    machines.start(1, "controller.quorum.voters=1@one:9093", `rsm.config.tier=${BUCKET}`),
  `backup claim ${BUCKET} -y`,
];
