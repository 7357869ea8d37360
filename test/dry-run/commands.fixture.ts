/**
 * Every command is in one of these tables. The lines run in their order, first with `--dry-run`
 * and then without it. `@/` stands for a temporary folder, and a function prepares the next lines.
 */
import type { Machines } from "../cli/machines.fixture.ts";
import type { Features } from "../console/pairs/features.fixture.ts";
import { Shop } from "../streams/programs/shop.fixture.ts";

/** Commands that only read, and the servers. */
export const WITHOUT_DRY_RUN: readonly string[] = `
  start, dev, console, doctor, completion, log dump, tail, record tail, lag, log-dirs,
  schema list, schema show, schema check, schema types, topic list, topic describe, topic offsets,
  group list, group describe, streams list, streams describe, config describe,
  cluster, cluster describe, cluster health, cluster moves, cluster features, cluster api-versions,
  broker list, broker describe, broker configs, quorum describe, quorum replication,
  txn list, txn describe, txn producers, txn hanging, acl list, user list, quota list, token list,
  profile list, profile show,
  backup list,
  kafka-get-offsets, kafka-log-dirs, kafka-groups, kafka-dump-log, kafka-broker-api-versions,
  kafka-features describe, kafka-features version-mapping, kafka-metadata-quorum describe,
  kafka-cluster cluster-id, kafka-cluster api-versions, kafka-cluster list-endpoints,
  kafka-transactions list, kafka-transactions describe, kafka-transactions describe-producers,
  kafka-transactions find-hanging, kafka-storage random-uuid`
  .split(",")
  .map((name) => name.trim());

export const FILES: Readonly<Record<string, string>> = {
  "long.avsc": '"long"',
  "kafka.yaml": "topics: { applied: { schemas: { value: long.avsc, compatibility: FULL } } }",
  "offsets.json": '{"version":1,"partitions":[{"topic":"copy","partition":0,"offset":2}]}',
  "move.json": '{"version":1,"partitions":[{"topic":"moved","partition":0,"replicas":[2,1]}]}',
  "stuck.json": '{"version":1,"partitions":[{"topic":"moved","partition":0,"replicas":[1,3]}]}',
  "node.properties": "log.dirs=@/formatted-by-kafka",
  "two.properties":
    "node.id=2\nlog.dirs=/data\nlisteners=PLAINTEXT://two:9092,CONTROLLER://two:9093",
};

export type Step<Cluster> = string | ((cluster: Cluster) => unknown);

async function runStreamProgram({ cluster }: Features): Promise<void> {
  const sasl = { mechanism: "PLAIN", username: "ada", password: "secret" } as const;
  const shop = new Shop(cluster, "shop", { sasl });
  const instance = await shop.start("shop");
  await shop.sell(["a"]);
  await shop.until("a record is processed", () => (instance.status().figures.records ?? 0) > 0);
  await instance.close();
}

/** These lines run against one broker with logins, a schema registry and the topic `orders`. */
export const ON_ONE_BROKER: readonly Step<Features>[] = [
  (features) => features.begin(["open"], "first"),
  "kafka-transactions abort --topic orders --partition 0 --start-offset 0",
  "kafka-transactions forceTerminateTransaction --transactional-id first",
  (features) => features.begin(["open"], "second"),
  "txn abort second -y",
  "produce orders a b c",
  "produce created a --create",
  "record produce orders d --transactional-id import",
  "produce created 1 --value-schema @/long.avsc",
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
  "group seek a orders:0=1 -y",
  "group delete-offsets a copy -y",
  "group delete a -y",
  "kafka-consumer-groups --group b --reset-offsets --all-topics --to-earliest",
  "kafka-consumer-groups --group b --delete-offsets --topic copy",
  "kafka-consumer-groups --group b --delete",
  "kafka-streams-groups --group c --reset-offsets --input-topic copy --to-latest",
  "kafka-streams-groups --group c --delete-offsets --input-topic copy",
  "kafka-streams-groups --group c --delete",
  runStreamProgram,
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
  "schema delete numbers -y",
  "acl create joe read topic:orders",
  "acl delete topic:orders --principal joe -y",
  "kafka-acls --add --allow-principal User:joe --topic copy",
  "kafka-acls --remove --topic copy --force",
  "user set joe --new-password-file -",
  "user delete joe -y",
  "quota set user=joe producer_byte_rate=1MiB",
  "quota unset user=joe",
  "kafka-configs --alter --user joe --add-config producer_byte_rate=9,SCRAM-SHA-256=[password=p]",
  "token create",
  "token renew TOKEN --for 1h",
  "token delete TOKEN -y",
  "kafka-features disable --feature share.version",
  "kafka-features upgrade --feature share.version=1",
  "kafka-features downgrade --feature share.version=0",
  "format --data @/formatted",
  "kafka-storage format -c @/node.properties -t MkU3OEVBNTcwNTJENDM2Qg",
  "secure --data @/one",
  "secure shop --data @/one",
  "secure --data @/several --nodes one,two",
  "secure --data @/several",
  "profile create first -b first:9092",
  "profile create second -b second:9092",
  "profile use second",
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
  "kafka-reassign-partitions --cancel --reassignment-json-file @/stuck.json",
  "kafka-reassign-partitions --execute --reassignment-json-file @/stuck.json",
  "cluster cancel -y",
  "kafka-cluster unregister --id 3",
  (machines) => machines.kill(1, 2),
  "quorum recover SETTINGS -y",
];

export const BUCKET = "s3://logs/shop";

/** These lines run against a node whose recovery point `POINT` has the topic `orders`. */
export const WITH_A_BACKUP: readonly Step<Machines>[] = [
  "backup now",
  "topic restore orders --as orders-old --groups -y",
  "topic restore orders --as orders-old --replace -y",
  "topic resume-cleanup orders-old -y",
  (machines) => machines.ok("topic delete orders-old -y"),
  "group seek a orders:0=0 -y",
  "group restore a --point POINT -y",
  "backup hold POINT --name audit -y",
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
  `restore ${BUCKET} --data /copy --read-only`,
  `restore ${BUCKET} --data /restored --brokers 3`,
  (machines) =>
    machines.start(1, "controller.quorum.voters=1@one:9093", `rsm.config.tier=${BUCKET}`),
  `backup claim ${BUCKET} -y`,
];
