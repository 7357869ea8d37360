import assert from "node:assert/strict";
import { describeMetadataQuorum } from "../../../src/libraries/client/calls/quorum.ts";
import { Cluster } from "../../../src/libraries/client/cluster/cluster.ts";
import { nodePlatform } from "../../../src/common/platform/node/platform.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { updateFeatures } from "../../../src/libraries/client/calls/features.ts";
import { MixedNodes } from "../mixed-nodes.ts";
import type { PartContext, PartWithOwnBrokers } from "../part.ts";
import { KafkaTools } from "../kafka-tools.ts";

const name = "controller-tools";
const WAIT_MS_MAX = 120_000;
const settings = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:ANONYMOUS",
};

/** A command line, in which `@` stands for `--bootstrap-controller` and its address, with what it prints. */
type Call = readonly [line: string, output: RegExp, exitCode?: number];

const defaults = "--entity-type brokers --entity-default";
const calls: readonly Call[] = [
  ["kafka-cluster cluster-id @", /Cluster ID: [\w-]{22}/],
  ["kafka-cluster list-endpoints @", /(\n\d +127\.0\.0\.1 +\d+ +null +controller *){3}/],
  ["kafka-cluster unregister @ --id 9", /not currently registered|not registered/, 1],
  ["kafka-metadata-quorum @ describe --status", /LeaderId: +[123]\n[^]*"id": 3/],
  ["kafka-metadata-quorum @ describe --replication", /Leader[^]*Follower[^]*Follower/],
  ["kafka-features @ describe", /Feature: metadata\.version/],
  [`kafka-configs @ ${defaults} --alter --add-config log.retention.ms=9000`, /Completed/],
  [`kafka-configs @ ${defaults} --describe`, /log\.retention\.ms=9000/],
  ["kafka-configs @ --entity-type brokers --entity-name 2 --describe --all", /node\.id=2/],
  ["kafka-acls @ --add --allow-principal User:ada --operation Read --topic orders", /Adding ACLs/],
  ["kafka-acls @ --list", /principal=User:ada, host=\*, operation=READ/],
  ["kafka-acls @ --remove --force --topic orders", /^\s*$/],
  ["kafka-reassign-partitions @ --list", /No partition reassignments found/],
  ["kafka-features @ upgrade --feature kraft.version=1", /kraft\.version was upgraded to 1/],
  ["kafka-metadata-quorum @ describe --status", /"directoryId"/],
];

/** Waits, with Moldau's client, until all voters have described themselves to a leader. Resolves with a follower. */
async function followerOf(bootstrap: readonly string[]): Promise<number> {
  const options = { platform: nodePlatform, bootstrap };
  const cluster = await Cluster.connectToControllers(options, { timeoutMs: WAIT_MS_MAX });
  try {
    const isReady = async (): Promise<boolean> => {
      const update = [{ feature: "kraft.version", level: 1 }];
      const [outcome] = await updateFeatures(cluster, update, { validateOnly: true });
      return outcome?.error === undefined;
    };
    await eventually(nodePlatform.clock, "all voters", isReady, { withinMs: WAIT_MS_MAX });
    return (await describeMetadataQuorum(cluster)).leaderId === 1 ? 2 : 1;
  } finally {
    cluster.close();
  }
}

async function runTests({ report, scratch, product }: PartContext): Promise<void> {
  const nodes = new MixedNodes(scratch, settings);
  const ids = [1, 2, 3];
  const addresses: string[] = [];
  for (const id of ids)
    addresses.push(`127.0.0.1:${(await nodes.add(id, "controller")).controllerPort}`);
  try {
    await Promise.all(ids.map((id) => nodes.start(id, product)));
    const flag = `--bootstrap-controller ${addresses[(await followerOf(addresses)) - 1]}`;
    await using tools = new KafkaTools();
    for (const [line, output, exitCode = 0] of calls) {
      await report.test(name, line.replace(" @", ""), async () => {
        const { code, output: printed } = await tools.run(line.replace("@", flag).split(" "));
        assert.equal(code, exitCode, printed);
        assert.match(printed, output);
      });
    }
  } finally {
    await nodes.stopAll();
  }
}

export const controllerToolsPart: PartWithOwnBrokers = {
  name,
  about: "Kafka's tools with --bootstrap-controller, against three controllers without a broker",
  ownBrokers: true,
  run: runTests,
};
