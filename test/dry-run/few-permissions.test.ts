import { test } from "node:test";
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
