import assert from "node:assert/strict";
import { test } from "node:test";
// Simulated time does not wait for a module that is loaded on first use.
import "re2js";
import { isOpen } from "../../../src/tools/apply/change.ts";
import { exportCluster } from "../../../src/tools/apply/export-cluster.ts";
import { memoryFiles } from "../../../src/tools/apply/memory-files.ts";
import { observe } from "../../../src/tools/apply/observe.ts";
import { planChanges } from "../../../src/tools/apply/plan.ts";
import { readDeclaration } from "../../../src/tools/apply/read-declaration.ts";
import { describeAcls } from "../../../src/libraries/client/calls/acls.ts";
import { describeRestored } from "../../../src/libraries/client/calls/restored-topics.ts";
import { planRestore, startRestore } from "../../../src/tools/admin/topic-restore.ts";
import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import { topic } from "../../../src/libraries/client/topics/topic.ts";
import { createMissing } from "../../../src/tools/host/apply/create-missing.ts";
import { silentLogger } from "../../../src/common/logging/logger.ts";
import { record, TestRegistry } from "../../../src/tools/registry/registry.fixture.ts";
import { untilHealth } from "../../tiering/health.fixture.ts";
import { UNTIERED } from "../points/backed-up-cluster.fixture.ts";
import { withOperator } from "./operator.fixture.ts";

const SECURED = [
  "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users=User:ANONYMOUS",
];

/** The names of the things that `moldau apply --prune-acls` would change. */
async function appliedChanges({ cluster }: Kafka, yaml: string): Promise<string[]> {
  const declaration = await readDeclaration("a.yaml", memoryFiles([["a.yaml", yaml]]));
  const changes = planChanges(declaration, await observe({ cluster }, declaration), {
    pruneAcls: true,
  });
  return changes.filter(isOpen).map(({ name }) => name);
}

test("cleanup stays suspended through apply, start --apply, ensure and a second restore, until the operator resumes it", () => {
  const config = {
    "cleanup.policy": "compact,delete",
    "retention.ms": 500_000,
    "max.compaction.lag.ms": 9000,
  };
  return withOperator({ configs: UNTIERED }, async (operator, tiered, backup) => {
    await using kafka = await operator.connect();
    const prices = topic("prices", { config });
    await kafka.admin.ensure(prices);
    const exported = async (): Promise<string> =>
      (await exportCluster(kafka, "a.yaml")).files.get("a.yaml")!;
    const yaml = await exported();
    for (let restores = 0; restores < 2; restores++) {
      await backup.next();
      await kafka.admin.deleteTopic("prices");
      await operator.ok("topic restore prices --yes");
    }
    const otherPolicy = yaml.replace("compact,delete", "delete");
    assert.equal(await exported(), yaml);
    assert.deepEqual(await appliedChanges(kafka, otherPolicy), []);
    for (const alter of [false, true])
      assert.equal((await kafka.admin.ensure(prices, { alter })).result, "unchanged");
    await createMissing({
      node: tiered.node(),
      clock: tiered.cluster.world.clock,
      declaration: await readDeclaration("a.yaml", memoryFiles([["a.yaml", yaml]])),
      brokers: 1,
      logger: { ...silentLogger, warn: (line) => assert.fail(line) },
      signal: new AbortController().signal,
      onWait: (reason) => assert.fail(reason),
      open: async () => ({ kafka, close: () => Promise.resolve() }),
    });
    const { log } = tiered.leader("prices");
    assert.deepEqual(
      [log.config.retentionMs, log.config.minCompactionLagMs],
      [-1, Number.MAX_SAFE_INTEGER],
    );
    await untilHealth(tiered, "backup", /leanup is suspended for prices/);
    await operator.fails("topic resume-cleanup", /either the names of topics or --all/);
    await operator.fails("topic resume-cleanup prices", /confirmation needed/);
    await operator.ok("topic resume-cleanup --all --yes");
    assert.match(await operator.ok("topic resume-cleanup prices"), /unchanged/);
    assert.deepEqual([log.config.retentionMs, log.config.minCompactionLagMs], [500_000, 0]);
    assert.deepEqual(await appliedChanges(kafka, otherPolicy), ["prices"]);
  });
});

test("ACLs and erasures follow the records through several restores", () =>
  withOperator({ set: SECURED }, async (operator, tiered, backup) => {
    await backup.write("personal");
    tiered.roll();
    await tiered.offloaded();
    await using kafka = await operator.connect();
    await operator.ok("acl create ada read topic:*");
    await operator.ok("acl create bob read topic:orders");
    await operator.ok("acl create ada all topic:orders --deny");
    await backup.next();
    {
      await using consumer = kafka.consume(/^orders.*/, { group: "all", from: "earliest" });
      await consumer[Symbol.asyncIterator]().next();
      assert.match(
        await operator.ok("topic restore orders --as orders-old --yes"),
        /Group "all" .*matches orders-old/,
      );
    }
    await backup.write("added", { topic: "orders-old" });
    await backup.next();
    const printed = await operator.ok("topic restore orders-old --as scratch --yes");
    assert.match(
      printed,
      /"kind":"acl-added".*denies "all" on scratch to User:ada.*allows "read" on scratch to User:bob/s,
    );
    assert.partialDeepStrictEqual(
      (await describeRestored(kafka.cluster, ["scratch"]))[0]?.value?.sources,
      [
        { name: "orders-old", endOffsets: [2] },
        { name: "orders", endOffsets: [1] },
      ],
    );
    assert.doesNotMatch(String(await appliedChanges(kafka, 'acls: { "User:ada": [] }')), /scratch/);
    await operator.ok("acl delete topic:orders --principal bob --yes");
    await untilHealth(tiered, "backup", /orders-old has more readers.*User:bob can read it/s);
    await operator.ok("acl create bob read topic:orders --deny");
    await untilHealth(tiered, "backup", /scratch has more readers.*User:bob can read it/s);

    await backup.next();
    for (const name of ["orders", "orders-old"]) await kafka.admin.deleteTopic(name);
    const forget = "backup forget --topic orders --yes";
    await operator.fails(
      forget,
      /orders-old was restored from orders.*moldau topic delete scratch/s,
    );
    await kafka.admin.deleteTopic("scratch");
    await operator.ok(forget);
    assert.deepEqual(
      [...tiered.bucket.objects].flatMap(([key, { bytes }]) =>
        Buffer.from(bytes).includes("personal") ? key : [],
      ),
      [],
    );
  }));

test("a name without ACLs is closed before it gets records, and a grant after the plan needs a new plan", () =>
  withOperator(
    { configs: UNTIERED, set: [...SECURED, "allow.everyone.if.no.acl.found=true"] },
    async (operator, _tiered, backup) => {
      await operator.ok("acl create ada write topic:orders");
      await backup.next();
      await using kafka = await operator.connect();
      const choice = { topic: "orders", target: "copy", point: "", timeMs: -1, withGroups: false };
      const plan = await planRestore(kafka.cluster, choice);
      await operator.ok("acl create bob read topic:orders");
      await assert.rejects(startRestore(kafka.cluster, choice, plan), /ACLs have changed/);
      assert.match(
        await operator.ok("topic restore orders --as copy --yes"),
        /denies "read" on copy to User:bob/,
      );
      assert.partialDeepStrictEqual(await describeAcls(kafka.cluster), [
        { resourceName: "copy", principal: "User:ada", operation: "write" },
      ]);
    },
  ));

test("the plan names missing schemas, and its command brings them back without reusing an id", () =>
  withOperator({ configs: UNTIERED }, async (operator) => {
    const [running, idle] = [0, 1].map(
      () => new TestRegistry({ connect: () => operator.connect() }),
    );
    assert.ok(running !== undefined && idle !== undefined);
    const id = await running.register("orders-value", record("a"));
    await running.register("unrelated-value", record("b"));
    const point = /"after":"(1\.\d+)"/.exec(await operator.ok("backup now"))?.[1];
    await operator.ok("topic delete _schemas --yes");
    const laterId = await running.register("later-value", record("c"));
    const plan = `topic restore orders --point ${point} --as copy --dry-run -o table`;
    const printed = await operator.ok(plan);
    assert.match(printed, /no longer has the schemas of orders-value.*not copied to copy-value/s);
    assert.doesNotMatch(printed, /unrelated/);
    const advised = /"moldau (topic restore _schemas .*?)"/.exec(printed)?.[1];
    assert.match(await operator.ok(`${advised} --yes`), /loses the schemas of later-value/);
    assert.doesNotMatch(await operator.ok(plan), /no longer has/);
    assert.equal(await running.code(`GET /schemas/ids/${id}`), 200);
    const nextId = await idle.register("next-value", record("d"));
    assert.ok(nextId > laterId);
    assert.equal(await running.register("last-value", record("e")), nextId + 1);
    const replace = `topic restore orders --point ${point} --replace --dry-run`;
    for (const path of ["orders-value/versions/1", "orders-value"]) {
      assert.doesNotMatch(await operator.ok(replace), /is deleted in the registry/);
      assert.equal(await running.code(`DELETE /subjects/${path}`), 200);
      assert.match(await operator.ok(replace), /orders-value is deleted in the registry/);
      await running.register("orders-value", record("a"));
    }
    for (const { server } of [running, idle]) await server.close();
  }));
