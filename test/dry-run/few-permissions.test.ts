import assert from "node:assert/strict";
import { test } from "node:test";
import { Unprocessable } from "../../src/index.ts";
import { assertExit, Project } from "../cli/apply/project.fixture.ts";
import { jobs } from "../console/pairs/features.fixture.ts";

test("a user who may not read a topic can still delete its group and abort its transaction", async () => {
  await using project = await Project.start({ logins: true });
  const { features, moldau } = project;
  await features.begin(jobs(3));
  await moldau.ok("group reset mail -t orders --to earliest -y");
  await moldau.ok("acl create bob delete group:mail");
  await moldau.ok("acl create bob write transactional-id:import");
  await moldau.ok("acl create bob read topic:orders --deny");
  const bob = project.as("bob");
  assertExit(await bob.run("group delete mail -y"), 0, /skip up to 3 records of orders/);
  assertExit(await bob.run("txn abort import -y"), 0, /an unknown number of records of orders/);
});

test("a rerun is refused if it cannot tell whether the source is compacted, and the roles suffice for it", async () => {
  await using project = await Project.start({ logins: true });
  const { features, moldau } = project;
  const { kafka } = features;
  await moldau.ok("topic create addresses -p 1 -c cleanup.policy=compact");
  const records = ["old", "new"].map((value) => ({ key: "ada", value }));
  await kafka.producer().sendAll("addresses", records);
  await kafka.worker("addresses", { group: "post", until: "end" }, ({ offset }) => {
    if (offset === 0) throw new Unprocessable("a bug");
  }).done;
  await moldau.ok("acl create bob consumer topic:post-dead group:post -y");
  await moldau.ok("acl create bob producer topic:post-dead txn:moldau-dead-letters-post -y");
  const rerun = async (flags: string) =>
    (await project.as("bob").run(`group rerun post ${flags}`)).stderr;
  for (const flags of ["--all --dry-run", "--all"])
    assert.match(await rerun(flags), /acl create bob describe-configs topic:addresses[^]*--record/);
  assert.equal((await features.records("post-dead")).length, 1);
  await project.as("bob").ok("group rerun post --record addresses-0@0 --dry-run");
  await moldau.ok("acl create bob consumer topic:addresses group:post -y");
  assert.match(await rerun("--all"), /1 letter would overwrite a newer record/);
});
