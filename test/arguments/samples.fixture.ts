/**
 * Valid command lines, by the world in which they run. A command needs one for each of its modes. Arguments come before
 * flags, and flags have their long names. A line with `?` is only for the flags after it, which need this state, and may fail.
 * On a line with `!`, flags are not tried in pairs, because an earlier line of the command does that.
 */
import type { WORLDS } from "./worlds.fixture.ts";

export const SAMPLES: Readonly<Record<keyof typeof WORLDS, string>> = {
  records: `
    produce copy
    produce copy 1 !
    produce copy k:1 ? --key-separator
    produce copy k: --key-separator : ? --empty-is-null
    produce copy --file @/records.ndjson --format ndjson !
    produce copy --file @/rows.csv --format csv
    produce copy --tombstone --key k !
    produce new 1 ? --create
    consume orders
    consume orders --group billing
    tail orders
    count orders
    count table --sum value.n ? --all-records
    follow k1
    follow --key-is k1
    follow --trace TRACE
    follow --record orders-0@2
    replay orders copy
    replay orders new ? --create
    replay orders --to-file @/written
    replay @/records.ndjson copy --from-file !
    record delete orders:0 --before 2 --yes
    record delete orders:0 --offset-json-file @/offsets.json --yes
    topic list
    topic describe orders
    topic describe .*s --regex
    topic create new
    topic create orders ? --if-not-exists
    topic alter copy --config segment.ms=8888888 --yes
    topic alter none --partitions 5 --yes ? --if-exists
    topic alter .*[sy] --regex --config segment.ms=8888888 --yes
    topic delete orders --yes
    topic delete none --yes ? --if-exists
    topic delete .*s --regex --yes
    topic empty orders --yes
    topic empty none --yes ? --if-exists
    topic empty .*s --regex --yes
    group reset billing --to 1 --yes
    group reset billing --shift -1 --yes
    group reset billing --from-file @/offsets.csv --yes
    group seek billing orders:0=1 --yes
    group delete-offsets billing orders --yes
    config describe topic orders --output table
    config describe topic orders
    config set topic orders retention.ms=8888888 --yes
    broker configs 1 --output table
    doctor
    kafka-topics --list
    kafka-topics --describe
    kafka-topics --describe --topic none ? --if-exists
    kafka-topics --create --topic new
    kafka-topics --create --topic orders ? --if-not-exists
    kafka-topics --alter --topic orders --partitions 3
    kafka-topics --delete --topic orders
    kafka-console-producer --topic copy
    kafka-console-consumer --topic orders ? --from-beginning
    kafka-console-consumer --topic orders --group billing ? --max-messages
    kafka-console-consumer --topic orders --from-beginning
    kafka-console-consumer --topic orders --partition 0 --offset 1
    kafka-console-consumer --include o.* --from-beginning
    kafka-console-consumer --topic orders --from-beginning --property print.key=true ? --key-deserializer
    kafka-get-offsets
    kafka-delete-records --offset-json-file @/offsets.json
    kafka-producer-perf-test --topic copy --num-records 3 --throughput 100 --record-size 1
    kafka-producer-perf-test --topic copy --num-records 3 --throughput 100 --payload-file @/lines.txt
    kafka-producer-perf-test --topic copy --num-records 3 --throughput 100 --payload-monotonic
    kafka-consumer-perf-test --topic orders --num-records 99
    kafka-consumer-perf-test --include o.* --messages 99
    kafka-features describe
    kafka-features upgrade ? --feature
    kafka-features upgrade --release-version 4.4
    kafka-features upgrade --metadata 4.4
    kafka-features downgrade --feature share.version=0
    kafka-features disable --feature share.version
    kafka-features version-mapping
    kafka-broker-api-versions
    kafka-cluster cluster-id
    kafka-cluster api-versions`,
  schemas: `
    produce copy 1 !
    produce copy {"n":1} --value-schema @/two.proto !
    produce copy --file @/amounts.csv --format csv --value-schema @/row.avsc ? --decimal
    schema list
    schema show numbers
    schema register new @/long.avsc
    schema register new @/uses.proto ? --import-path --reference
    schema check numbers @/long.avsc
    schema check numbers @/uses.proto ? --import-path --reference
    schema check numbers @/text.avsc ? --output --template
    schema delete numbers --yes
    schema restore gone
    schema compatibility
    schema compatibility numbers
    schema compatibility numbers FULL
    schema types numbers
    schema types @/time.avsc
    schema types @/uses.proto ? --import-path
    apply @/kafka.yaml --yes
    apply @/kafka.yaml --yes ? --prune-acls
    apply @/exported.yaml --export`,
  resources: `
    topic offsets orders
    replay dead copy !
    group list
    group describe billing --output table
    group describe billing
    group describe b.* --regex
    group failures billing
    group failures --topic dead
    group rerun billing --all --yes
    group rerun billing --cause CAUSE --yes
    group rerun billing --record orders-0@1 --yes
    group discard billing --all --yes
    group discard billing --cause CAUSE --yes
    group discard billing --record orders-0@1 --yes
    group delete billing --yes
    group delete b.* --regex --yes
    group delete none --yes ? --if-exists
    lag
    lag --by partition ? --behind
    lag --watch ? --every
    streams list
    streams describe app --output table
    streams describe a.* --regex
    streams reset app --to 1 --yes
    streams reset app --shift -1 --yes
    streams reset app --from-file @/offsets.csv --yes
    streams delete app --yes
    streams delete a.* --regex --yes
    streams delete none --yes ? --if-exists
    txn list
    txn describe open
    txn producers orders
    txn hanging
    txn abort open --yes
    config unset topic copy retention.ms
    acl list
    acl list topic:orders
    acl create bob read topic:orders
    acl delete topic:orders --yes
    user list
    user set bob --new-password-file -
    user delete joe --yes
    quota list
    quota set user=joe producer_byte_rate=2MiB
    quota unset user=joe
    kafka-consumer-groups --list
    kafka-consumer-groups --describe --group billing
    kafka-consumer-groups --describe --all-groups
    kafka-consumer-groups --delete --group billing
    kafka-consumer-groups --delete-offsets --group billing --topic orders
    kafka-consumer-groups --reset-offsets --group billing --all-topics --to-earliest
    kafka-consumer-groups --reset-offsets --group billing --topic orders ? --to-latest --to-current --to-offset --shift-by --to-datetime --by-duration
    kafka-consumer-groups --reset-offsets --group billing --from-file @/offsets.csv
    kafka-consumer-groups --validate-regex a
    kafka-streams-groups --list
    kafka-streams-groups --describe --group app
    kafka-streams-groups --describe --all-groups
    kafka-streams-groups --delete --group app
    kafka-streams-groups --delete-offsets --group app --input-topic orders
    kafka-streams-groups --reset-offsets --group app --all-input-topics --to-earliest
    kafka-streams-groups --reset-offsets --group app --input-topic orders ? --to-latest --to-current --to-offset --shift-by --to-datetime --by-duration
    kafka-streams-groups --reset-offsets --group app --from-file @/offsets.csv
    kafka-configs --describe --entity-type topics
    kafka-configs --describe ? --broker --broker-logger --group --client-metrics --ip --broker-defaults --user-defaults --ip-defaults
    kafka-configs --describe --topic copy
    kafka-configs --describe --user joe
    kafka-configs --alter --topic copy --add-config max.message.bytes=7777
    kafka-acls --list
    kafka-acls --add --allow-principal User:bob --topic copy
    kafka-acls --add --deny-principal User:bob --topic copy
    kafka-acls --add --allow-principal User:bob --topic copy --producer
    kafka-acls --add --allow-principal User:bob --topic copy --group billing --consumer
    kafka-acls --remove --topic orders --force
    kafka-groups --list
    kafka-transactions list
    kafka-transactions describe --transactional-id open
    kafka-transactions describe-producers --topic orders --partition 0
    kafka-transactions find-hanging --broker-id 1
    kafka-transactions find-hanging --topic orders
    kafka-transactions abort --topic orders --partition 0 --start-offset 8
    kafka-transactions abort --topic orders --partition 0 --producer-id 7 --producer-epoch 0 --coordinator-epoch 0
    kafka-transactions forceTerminateTransaction --transactional-id open`,
  logins: `
    token list
    token create
    token renew TOKEN
    token delete TOKEN --yes`,
  files: `
    profile create third --bootstrap third:9092
    profile create second --bootstrap third:9092 --yes ? --replace
    profile use second
    profile list
    profile show
    profile edit
    profile delete second --yes
    profile rename second third
    completion bash
    format --data @/new
    format --data @/formatted --cluster-id MkU3OEVBNTcwNTJENDM2Qg ? --ignore-formatted
    log dump @/formatted/__cluster_metadata-0
    secure --data @/new
    secure --data @/one
    secure --data @/one --change-address --host other
    secure --data @/several
    secure --data @/several --nodes one,two,three
    kafka-storage format --config @/formatted.properties --cluster-id MkU3OEVBNTcwNTJENDM2Qg ? --ignore-formatted
    kafka-storage format --config @/quorum.properties --cluster-id MkU3OEVBNTcwNTJENDM2Qg --standalone
    kafka-storage format --config @/quorum.properties --cluster-id MkU3OEVBNTcwNTJENDM2Qg ? --initial-controllers
    kafka-storage random-uuid
    kafka-dump-log --files @/formatted/__cluster_metadata-0`,
  nodes: `
    cluster
    cluster describe
    cluster features
    cluster health
    cluster api-versions
    cluster scrub
    cluster scrub --status
    cluster balance --yes
    topic alter uneven --replicas 2 --yes
    topic move uneven --to 2,3 --yes
    topic move uneven --to 2,3 --throttle 10KiB --yes ? --no-wait
    topic move u.* --to 2,3 --yes ? --regex
    topic move .*[ns] --regex --to 2,3 --yes ? --internal
    topic alter uneven --replicas 2 --throttle 10KiB --yes ? --no-wait
    node remove 1 --throttle 10KiB --yes ? --no-wait
    broker remove 1 --throttle 10KiB --yes ? --no-wait
    node add 3 --yes
    node remove 3 --yes
    node replace 3 --yes
    broker list
    broker describe 1
    broker add 3 --yes
    broker remove 3 --yes
    quorum describe
    quorum replication
    quorum add 3@three:9093
    quorum remove 3 --yes
    log-dirs
    kafka-log-dirs --describe
    kafka-metadata-quorum describe --status
    kafka-metadata-quorum describe --replication
    kafka-metadata-quorum add-controller --command-config @/two.properties
    kafka-metadata-quorum remove-controller --controller-id 2 --controller-directory-id DIRECTORY
    kafka-leader-election --election-type preferred --all-topic-partitions
    kafka-leader-election --election-type preferred --topic spread --partition 0
    kafka-leader-election --election-type preferred --path-to-json-file @/move.json
    kafka-reassign-partitions --generate --topics-to-move-json-file @/topics.json --broker-list 1,2
    kafka-reassign-partitions --execute --reassignment-json-file @/move.json`,
  crashed: `
    cluster health ? --wait
    cluster moves
    cluster cancel --yes
    kafka-cluster list-endpoints
    kafka-cluster unregister --id 3
    kafka-cluster unregister-controller --id 3
    kafka-reassign-partitions --execute --reassignment-json-file @/move.json ? --additional
    kafka-reassign-partitions --list
    kafka-reassign-partitions --verify --reassignment-json-file @/stuck.json
    kafka-reassign-partitions --cancel --reassignment-json-file @/stuck.json`,
  damaged: `
    topic accept-loss flipped --yes
    topic accept-loss --all --yes`,
  stopped: `
    quorum recover @/recover.properties --yes`,
  backup: `
    topic restore orders --as restored --yes
    topic restore orders --point POINT --yes ? --replace
    topic keep-newer old --yes !
    topic resume-cleanup old --yes
    topic resume-cleanup --all --yes
    group restore billing --point POINT --yes
    group restore billing --at 1s --yes
    backup list
    backup now
    backup forget POINT --yes
    backup forget --yes ? --topic --before
    backup forget --unused --yes
    backup forget --yes ? --damaged
    backup hold --name audit --yes
    backup release HELD --yes
    backup claim s3://vault --yes ? --new --schema
    backup verify BUCKET
    backup copy BUCKET s3://vault --yes
    restore BUCKET --data /copy --read-only`,
  lost: `
    restore BUCKET --data /restored --yes`,
};

/** They run until they are stopped, and start other processes. `test/real-time` tests their flags. */
export const SERVERS: readonly string[] = ["start", "dev", "console"];

/** Flags whose effect needs a state that these worlds lack, such as damage, racks, a terminal or slow input. */
export const NOT_SHOWN: ReadonlySet<string> = new Set(
  `backup claim --reset-protection, backup claim --output, backup claim --template, backup copy --repair,
  backup copy --skip-damaged, backup verify --mark, restore --skip-damaged, restore --standalone,
  broker add --no-wait, node add --no-wait, node replace --no-wait, node replace --throttle, node replace --template,
  cluster balance --no-wait, cluster health --strict, cluster health --no-strict, group reset --clear-failures, lag --once, streams reset --step, topic keep-newer --late,
  group discard --topic, group rerun --topic,
  txn hanging --template, kafka-console-producer --line-reader, kafka-console-producer --sync,
  kafka-console-producer --timeout, kafka-log-dirs --describe`.split(/,\s*/),
);

export function linesOf(world: keyof typeof WORLDS): string[] {
  return SAMPLES[world].trim().split(/\n */);
}
