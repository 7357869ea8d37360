import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { freePorts } from "../real-time/free-ports.fixture.ts";
import { scratchFolder, type CommandOutcome } from "../cli/moldau.fixture.ts";
import { startBroker, type BrokerProcess } from "../real-time/cli/process.fixture.ts";
import { cases } from "./cases.ts";
import type { Setting } from "./cases/refused-login.ts";
import { differences, expectedOutcomes } from "./expected.ts";
import { outcomesOf, prepareUsers } from "./outcomes.ts";
import { listeners, passwords, prepareTarget, TOKEN_SECRET, type ListenerName } from "./target.ts";

const CASES_MIN = 300;

const scratch = scratchFolder();
let broker: BrokerProcess;
let setting: Setting;
let ended: CommandOutcome | undefined;

before(async () => {
  const names = Object.keys(listeners) as ListenerName[];
  const first = await freePorts(names.length + 1);
  const ports = Object.fromEntries(names.map((name, index) => [name, first + index]));
  const prepared = prepareTarget(
    scratch.path,
    ports as Record<ListenerName, number>,
    first + names.length,
  );
  const args = Object.entries(prepared.settings).flatMap(([name, value]) => [
    "--set",
    `${name}=${value}`,
  ]);
  const options = {
    folder: scratch.path,
    env: {
      KAFKA_OPTS: `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${prepared.allowedUrls}`,
    },
  };
  broker = await startBroker(
    ["start", "--console", "off", "--log-level", "trace", ...args],
    options,
  );
  setting = await prepareUsers(prepared.target);
});
after(async () => {
  if (ended === undefined) await broker.stop();
  scratch.remove();
});

test("every refused login has the answer of Apache Kafka", async () => {
  assert.ok(cases.length >= CASES_MIN);
  assert.equal(new Set(cases.map(({ name }) => name)).size, cases.length);
  const found = await outcomesOf(cases, setting);
  const expected = new Map(expectedOutcomes());
  for (const [name, { outcome }] of differences) expected.set(name, outcome);
  const different = cases
    .filter(({ name }) => found.get(name) !== expected.get(name))
    .map(({ name }) => `${name}: ${found.get(name)}, and not ${expected.get(name)}`);
  assert.deepEqual(different, []);
});

test("nothing that the node printed meanwhile contains a secret", async () => {
  ended = await broker.stop();
  const printed = ended.stdout + ended.stderr;
  assert.match(printed, /a login with PLAIN was refused/);
  const { valid, revoked } = setting.tokens;
  const secrets = [...Object.values(passwords), TOKEN_SECRET, valid.password, revoked.password];
  for (const secret of secrets) assert.ok(!printed.includes(secret), secret);
  // Tokens of the identity provider, whole or in part.
  assert.doesNotMatch(printed, /eyJ[\w-]{10}/);
});
