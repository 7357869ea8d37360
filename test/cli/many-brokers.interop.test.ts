import assert from "node:assert/strict";
import { test } from "node:test";
import { readClusterTarget } from "../client/cluster-target.fixture.ts";
import { realTarget } from "../client/target.fixture.ts";
import { javaTool } from "../interop/java.ts";
import { Session } from "./session.fixture.ts";

test("kafka-metadata-quorum describes a dynamic quorum like Kafka's tool", async () => {
  const [first] =
    readClusterTarget()?.nodes ?? assert.fail("it runs in npm run task -- interop cli");
  await using moldau = new Session(realTarget(first!.bootstrap));
  const server = ["--bootstrap-server", moldau.target.bootstrap];
  const status = ["describe", "--status"];
  const nodes = (text: string): string[] =>
    text.split("\n").filter((line) => /^(ClusterId|LeaderId|CurrentVoters)/.test(line));
  const own = nodes(await moldau.ok(["kafka-metadata-quorum", ...server, ...status]));
  const original = await javaTool("org.apache.kafka.tools.MetadataQuorumCommand", [
    ...server,
    ...status,
  ]);
  assert.deepEqual(own, nodes(original.stdout));
  assert.match(own.join("\n"), /"directoryId": "/);
});
