/** A refusal names the missing permission, and the command of its remedy grants it. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { AuthorizationError } from "../../src/libraries/client/errors/errors.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import { missingPermission } from "../../src/libraries/client/errors/missing-permission.ts";
import type { Problem } from "../../src/tools/console/shared/api.ts";
import { ErrorCode } from "../../src/common/protocol/error-code.ts";
import { Features, PASSWORD } from "../console/pairs/features.fixture.ts";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";
import { Unprocessable } from "../../src/libraries/client/failures/handler-errors.ts";
import { scratchFolder } from "./moldau.fixture.ts";
import { commandsOf } from "./pairs/commands.fixture.ts";
import { remedyForUser } from "../../src/tools/admin/names/acl-text.ts";

const GRANT = /moldau acl create (\S+) (.*)/;
const GRANTS_MAX = 6;

/** Each command, and the ACLs that its refusals ask for, in their order. */
const COMMANDS: readonly (readonly [line: string, grants: string])[] = [
  ["produce orders a", "write topic:orders"],
  ["produce fresh a --create", "write,create topic:fresh"],
  ["produce orders b --transactional-id import", "write topic:orders; write txn:import"],
  ["consume orders -e", "read topic:orders"],
  ["consume orders -g mail -e", "read topic:orders; read group:mail"],
  ["topic create new", "create topic:new"],
  [
    "replay orders copy --create -y",
    "describe topic:copy; describe topic:orders; describe-configs topic:orders; create topic:copy; read topic:orders; write topic:copy",
  ],
  ["topic describe orders", "describe topic:orders"],
  ["topic offsets orders", "describe topic:orders"],
  ["topic alter new -p 2 -y", "describe topic:new; alter topic:new"],
  ["config describe topic orders", "describe-configs topic:orders"],
  [
    "config set topic new max.message.bytes=9999",
    "describe-configs topic:new; alter-configs topic:new",
  ],
  ["config describe broker 1", "describe-configs cluster"],
  [
    "config set broker 1 log.cleaner.threads=2 -y",
    "describe-configs cluster; alter-configs cluster",
  ],
  ["group describe mail", "describe group:mail"],
  [
    "group reset mail -t orders --to earliest -y",
    "describe group:mail; describe topic:orders; read group:mail; read topic:orders",
  ],
  ["group delete mail -y", "describe group:mail; delete group:mail"],
  ["record delete orders:0 --before 1 -y", "describe topic:orders; delete topic:orders"],
  ["topic delete new -y", "describe topic:new; delete topic:new"],
  ["txn describe import", "describe txn:import"],
  ["txn producers orders", "describe topic:orders; read topic:orders"],
  ["acl list", "describe cluster"],
  ["acl create joe read topic:orders", "describe cluster; alter cluster"],
  ["user set joe --new-password-file -", "alter cluster"],
  ["user list", "describe cluster"],
  ["quota set user=joe producer_byte_rate=1MiB", "describe-configs cluster; alter-configs cluster"],
  ["quota list", "describe-configs cluster"],
  ["quorum describe", "describe cluster"],
  ["log-dirs", "describe cluster"],
  ["cluster moves", "describe cluster"],
  ["backup now", "alter cluster"],
  ["backup list", "describe cluster"],
];

/** Starts a broker on which `bob` has no permissions. */
async function start(t: TestContext, tier?: true) {
  const features = await Features.start({ logins: true, ...(tier && { tier }) });
  t.after(() => features[Symbol.asyncDispose]());
  const admin = commandsOf(features, { user: "ada" });
  const revoke = () => admin.ok("acl delete --principal bob -y");
  await revoke();

  /** Follows the remedies until `attempt` returns none. Resolves with the ACLs that it took. */
  async function follow(attempt: () => Promise<string | undefined>): Promise<string> {
    const grants: string[] = [];
    for (let remedy = await attempt(); remedy !== undefined; remedy = await attempt()) {
      const [, user, grant = ""] = GRANT.exec(remedy) ?? [];
      assert.ok(user === "bob" && grants.push(grant) <= GRANTS_MAX, remedy);
      await admin.ok(`acl create ${user} ${grant} -y`);
    }
    await revoke();
    return grants.join("; ");
  }
  return { features, follow, admin, bob: commandsOf(features, { user: "bob" }) };
}

test("the printed remedies let a user without permissions run each command", async (t) => {
  const { follow, bob } = await start(t, true);
  for (const [line, expected] of COMMANDS) {
    const grants = await follow(async () => {
      const { code, stderr } = await bob.run(line, "password\n");
      if (code === 0) return undefined;
      assert.match(stderr, /MLD3020 .*lacks the permission "[a-z-]+"/, `${line}: ${stderr}`);
      return stderr;
    });
    assert.equal(grants, expected, line);
  }
});

test("a command for an administrator has the address, and not the refused login", async (t) => {
  const { features, admin } = await start(t);
  const scratch = scratchFolder();
  t.after(() => scratch.remove());
  const file = join(scratch.path, "bob.properties");
  const { bootstrap } = features.cluster;
  writeFileSync(file, `bootstrap.servers=${bootstrap}\n`);
  const bob = commandsOf(features, { user: "bob", env: { MOLDAU_BOOTSTRAP: "" } });
  for (const line of ["count orders", "cluster health -o table"]) {
    const run = () => bob.run(`${line} --command-config ${file}`);
    const { stdout, stderr } = await run();
    const [, flags, grant] = /moldau (.*) (acl create .*)/.exec(stdout + stderr) ?? [];
    assert.equal(flags, `-b ${bootstrap}`, stdout + stderr);
    await admin.ok(`${flags} ${grant} -y`);
    assert.ok(
      !Object.values(await run())
        .join()
        .includes(grant!),
    );
  }
});

for (const order of ["partition", "none"] as const) {
  test(`the dead letters of a worker with the order ${order} need one grant, and their rerun one for the source`, async (t) => {
    const { features, follow, admin, bob } = await start(t);
    const { kafka } = features;
    for (const [group, deadLetter] of [
      ["billing", "billing-dead"],
      ["mail", "lost"],
    ] as const) {
      await admin.ok(`topic create ${group} -p 1`);
      await admin.ok(`produce ${group} a`);
      const worker = kafka.worker(group, { group, order, deadLetter, from: "earliest" }, () => {
        throw new Unprocessable("declined");
      });
      t.after(() => worker.close());
      await eventually(kafka.cluster.platform.clock, "a dead letter", async () => {
        const list = await kafka.admin.deadLetters({ group }).catch(() => undefined);
        return list?.causes[0];
      });
    }
    const grantsFor = (line: string) =>
      follow(async () => {
        const { code, stdout, stderr } = await bob.run(line);
        if (code !== 0) return stderr;
        assert.match(stdout, /declined|"done"/, line);
        return undefined;
      });
    const groups = "describe group:billing group:billing.moldau-reruns";
    const all = `${groups} read,write,describe-configs topic:billing-dead write txn:moldau-dead-letters-billing`;
    assert.equal(await grantsFor("group failures billing"), `${groups} read topic:billing-dead`);
    await admin.ok("acl create bob describe group:billing");
    assert.equal(
      await grantsFor("group rerun billing --all"),
      `${all}; describe-configs topic:billing`,
    );
    await eventually(kafka.cluster.platform.clock, "the next letter", async () =>
      (await kafka.admin.deadLetters({ group: "billing" })).causes.find(({ dead }) => dead > 0),
    );
    assert.equal(await grantsFor("group discard billing --all -y"), all);

    await admin.ok("acl create bob describe group:mail group:mail.moldau-reruns topic:mail-dead");
    assert.match((await bob.run("group failures mail")).stderr, /fix: name .* with --topic/);
    assert.match(
      await grantsFor("group rerun mail --all --topic lost"),
      /^[^;]* topic:lost [^;]*; describe-configs topic:mail$/,
    );
  });
}

test("the placeholder for a name that a refusal lacks cannot be granted", async (t) => {
  const { admin } = await start(t);
  for (const code of [
    ErrorCode.TOPIC_AUTHORIZATION_FAILED,
    ErrorCode.GROUP_AUTHORIZATION_FAILED,
    ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
  ]) {
    const [, , grant = ""] = GRANT.exec(missingPermission(code, { api: "Produce" })!.remedy)!;
    const outcome = await admin.run(`acl create bob ${grant.replaceAll("'", "")}`);
    assert.equal(outcome.code, 2, grant);
    assert.match(outcome.stderr, /<name>/);
  }
});

test("health says what it has left out, and the command on a line of its own completes it", async (t) => {
  const { follow, bob } = await start(t);
  const grants = await follow(async () => {
    const printed = await bob.ok("cluster health -o table --no-strict");
    if (printed.includes("✓ directories") && !printed.includes("left out")) return undefined;
    assert.match(printed, /lacks the permission "describe" on the cluster.*left out[^\n]*\n$/s);
    const strict = await bob.run("cluster health -o table");
    assert.equal(strict.code, 1);
    return /^ +moldau .*/m.exec(strict.stdout)?.[0] ?? strict.stdout;
  });
  assert.equal(grants, "describe cluster");
});

test("nothing follows the command of a remedy if an import or keep-newer is stopped", async (t) => {
  const { follow, admin, bob } = await start(t, true);
  const refusalOf = (line: string) => async (): Promise<string | undefined> => {
    const { code, stderr } = await bob.run(line);
    return code === 0 ? undefined : stderr;
  };
  const scratch = scratchFolder();
  t.after(() => scratch.remove());
  const file = join(scratch.path, "orders.txt");
  writeFileSync(file, "a\nb\n");
  await admin.ok("acl create bob describe topic:orders -y");
  assert.equal(await follow(refusalOf(`produce orders -l ${file}`)), "write topic:orders");
  const point = /"after":"(\d+\.\d+)"/.exec(await admin.ok("backup now"))![1]!;
  await admin.ok("produce orders newer");
  await admin.ok(`topic restore orders --replace --groups --point ${point} -y`);
  for (const grant of ["all cluster", "all topic:orders"])
    await admin.ok(`acl create bob ${grant} -y`);
  assert.equal(
    await follow(refusalOf("topic keep-newer orders --all -y")),
    "write txn:moldau-keep-newer-orders",
  );
});

test("the errors of producers and consumers ask for all that they need on a resource", async (t) => {
  const { features, follow } = await start(t);
  const asBob = (use: (kafka: Kafka) => Promise<unknown>): Promise<string> =>
    follow(async () => {
      await using kafka = (await features.logIn({ user: "bob", password: PASSWORD })).kafka;
      try {
        await use(kafka);
        return undefined;
      } catch (thrown) {
        if (!(thrown instanceof AuthorizationError)) throw thrown;
        return thrown.remedy?.replace("USER", "bob");
      }
    });
  const send = (kafka: Kafka) => kafka.producer().send("orders", { value: "a" });
  assert.equal(await asBob(send), "write topic:orders");
  for (const protocol of ["classic", "consumer"] as const) {
    const grants = await asBob(async (kafka) => {
      const options = {
        group: protocol,
        groupProtocol: protocol,
        from: "earliest",
        until: "end",
      } as const;
      await kafka.consume("orders", options).forEach(() => undefined);
    });
    assert.deepEqual(grants.split("; ").sort(), [`read group:${protocol}`, "read topic:orders"]);
  }
  const describeOnly = { resourceType: "topic", resourceName: "orders" } as const;
  await features.kafka.admin.createAcls([
    { ...describeOnly, principal: "User:bob", operation: "describe" },
  ]);
  assert.equal(await asBob(send), "write topic:orders");
});

test("the console names the permission and its user", async (t) => {
  const { features, follow } = await start(t);
  const api = await features.console("bob");
  const grants = await follow(async () => {
    const { status, value } = await api.ask<Problem>("POST", "/api/topics", { name: "new" });
    if (status !== 403) return undefined;
    assert.match(value.message, /lacks the permission "create" on the topic new/);
    return value.remedy;
  });
  assert.equal(grants, "create topic:new");
  assert.equal((await features.kafka.admin.describeTopic("new")).name, "new");
});

test("a user without permissions is not told that the cluster is empty", async (t) => {
  const { admin, bob } = await start(t);
  await admin.ok("consume orders -g mail -e");
  for (const kind of ["topic", "group"]) {
    const { stderr } = await bob.run(`${kind} list -o table`);
    assert.match(stderr, new RegExp(`no ${kind}s that this user may see`));
  }
  await using open = await Features.start();
  assert.match((await commandsOf(open).run("group list -o table")).stderr, /no groups yet/);
});

test("names stay one word of the command, and never become a pattern", () => {
  const remedyOf = (group: string, user: string): string => {
    const missing = missingPermission(ErrorCode.GROUP_AUTHORIZATION_FAILED, {
      api: "OffsetCommit",
      group,
    });
    return remedyForUser(missing?.remedy ?? "", user);
  };
  assert.match(remedyOf("a; b USER", "$& c"), /create 'User:"\$& c"' read 'group:"a; b USER"'$/);
  assert.match(remedyOf("a", "-x"), /create User:-x read/);
  assert.match(remedyOf("a", "team:x"), /create User:team:x read/);
  assert.match(remedyOf("a", "*"), /create USER read/);
  assert.match(remedyOf("a*", "bob"), /create bob read 'group:"a\*"'$/);
});
