import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { test } from "node:test";
import { main } from "../../src/tools/cli/main.ts";
import { offlinePlatform } from "../../src/tools/cli/terminal/terminal.fixture.ts";
import { ACLS, project, SCHEMAS, TOPICS } from "../apply/start-files.fixture.ts";
import { moldauHere } from "./moldau.fixture.ts";

const MISSPELT = TOPICS.replace("partitions", "partition");

const REFUSALS: readonly (readonly [string, string[], Record<string, string>, RegExp])[] = [
  [MISSPELT, [], {}, /kafka\.yaml:3: .*partition/],
  [MISSPELT, ["--brokers", "3"], {}, /kafka\.yaml:3: .*partition/],
  [TOPICS + ACLS, [], {}, /kafka\.yaml:7: .*no authorizer.*moldau secure/s],
  [TOPICS + SCHEMAS, [], {}, /kafka\.yaml:6: .*no schema registry.*--schema-registry/s],
  [TOPICS, [], { KAFKA_CREATE_TOPICS: "orders:1:1" }, /KAFKA_CREATE_TOPICS: .*orders/],
  [TOPICS, [], { KAFKA_CREATE_TOPICS: "__consumer_offsets:1:1" }, /internal/],
  [TOPICS, [], { MOLDAU_APPLY_BROKERS: "all" }, /takes a number of brokers/],
];

test("a start refuses declarations that cannot work, and creates nothing on the disk", async (t) => {
  for (const [text, flags, env, expected] of REFUSALS) {
    const { file, folder } = project(t, text);
    const args = ["start", "--data", join(folder, "data"), ...flags];
    for (const { code, stderr } of [
      await moldauHere([...args, "--apply", file], { env: { ...env, MOLDAU_APPLY: "overridden" } }),
      await moldauHere(args, { env: { ...env, MOLDAU_APPLY: `${file}\r` } }),
    ]) {
      assert.match(stderr, expected);
      assert.equal(code, 2);
    }
    assert.deepEqual(fs.readdirSync(folder).sort(), ["kafka.yaml", "order.avsc"]);
  }
});

test("dev does not turn on a registry that is switched off", async (t) => {
  const { file } = project(t, TOPICS + SCHEMAS);
  const { stderr } = await moldauHere(["dev", "--apply", file, "--schema-registry", "off"]);
  assert.match(stderr, /no schema registry/);
});

test("the error that ends a start has the format of the log", async (t) => {
  const { file, folder } = project(t, MISSPELT);
  const args = ["start", "--data", join(folder, "data"), "--apply", file];
  for (const [flags, expected] of [
    [[], /^\{.*"level":60/],
    [["--log-format", "json"], /^\{.*"level":60/],
    [["--log-format", "text"], /^MLD2001 /],
    [["--log-format=text"], /^MLD2001 /],
  ] as const) {
    assert.match((await moldauHere([...args, ...flags])).stderr, expected);
  }
});

test("Ctrl-C at the question of a command prints no error", async (t) => {
  const { folder } = project(t, "");
  const stdin = Object.assign(new PassThrough(), { isTTY: true, setRawMode: () => undefined });
  const stderr = Object.assign(new PassThrough(), { isTTY: true });
  const streams = { stdin, stdout: new PassThrough(), stderr, env: { XDG_CONFIG_HOME: folder } };
  stdin.write("\u0003");
  assert.equal(await main(streams, ["topic", "list", "--user", "ada"], offlinePlatform), 130);
  assert.equal(String(stderr.read(stderr.readableLength)), "Password of ada: \n");
});
