import assert from "node:assert/strict";
import { test } from "node:test";
import {
  connectionProperties,
  recordProperties,
} from "../../src/tools/cli/connection/properties.ts";
import { Checker, type Verdict } from "./checker.fixture.ts";
import { Observer } from "./observe.fixture.ts";
import { WORLDS } from "./worlds.fixture.ts";

const TOKEN = "-X sasl.oauthbearer.token=t";
const OAUTH = `--sasl-mechanism OAUTHBEARER ${TOKEN}`;
const LOGIN = "--user ada -X sasl.password=secret";

/** The flags of the first column are added to `count orders` with those of the second. */
const COMBINATIONS: readonly (readonly [added: string, beside: string, Verdict])[] = [
  ["--cert-key k1", "", "refused"],
  ["--cert-key k1", LOGIN, "refused"],
  ["--cert-key k1", "--tls -X ssl.keystore.location=@/ec.pem", "refused"],
  ["--cert-key @/ec.key", "", "refused"],
  ["--cert-key @/ec.key", "--tls", "refused"],
  ["--cert-key @/ec.key", "--command-config @/certificate.properties", "effect"],
  ["--cert-key @/ec.key", "--tls -X ssl.keystore.location=@/ec.pem", "warned"],
  ["--cert-key @/ec.key", "--cert @/ec.crt", "effect"],
  ["--cert-key @/ec.key", "--ca @/root.crt", "refused"],
  ["--ca @/root.crt", "--tls", "effect"],
  ["--ca @/root.crt", "--insecure", "warned"],
  ["--ca @/root.crt", "--tls -X ssl.truststore.certificates=x", "warned"],
  ["--cert @/ec.pem", "--tls -X ssl.keystore.certificate.chain=x", "refused"],
  ["--password-file @/password", "", "refused"],
  ["--password-file @/password", "--tls", "refused"],
  ["--password-file @/password", "--cert @/ec.pem", "warned"],
  ["--password-file @/password", "-X security.protocol=PLAINTEXT", "warned"],
  ["--password-file @/password", "--command-config @/plain.properties", "warned"],
  ["--cert-key k1", "--command-config @/plain.properties", "refused"],
  ["-X sasl.mechanism=PLAIN", "", "warned"],
  ["-X sasl.jaas.config=x", "", "refused"],
  ["--password-file @/password", "--user ada", "effect"],
  ["--password-file @/password", OAUTH, "warned"],
  ["-X sasl.password=other", "--user ada --password-file @/password", "warned"],
  ["-X sasl.password=secret", "", "refused"],
  ["--user ada", OAUTH, "warned"],
  ["--user ada", "--command-config @/oauth.properties", "refused"],
  [TOKEN, "", "refused"],
  [TOKEN, LOGIN, "refused"],
  ["-X ssl.keystore.location=@/ec.pem", "", "refused"],
  ["-X ssl.keystore.location=@/ec.pem", "--tls", "effect"],
  ["-X ssl.ca.location=@/root.crt", "", "warned"],
  ["-X bootstrap.servers=one:9092", "--bootstrap two:9092", "warned"],
];

test("a connection flag without effect is refused if it would change the login, and else causes a warning", async () => {
  await using checker = new Checker("records");
  const wrong: string[] = [];
  for (const [added, beside, expected] of COMBINATIONS) {
    const base = `count orders ${beside}`.trim().split(" ");
    const verdict = await checker.verdict(base, added.split(" "));
    if (verdict !== expected) wrong.push(`${added} beside "${beside}" is ${verdict}`);
  }
  assert.deepEqual(wrong, []);
});

test("no property of -X is ignored by a command that neither sends nor reads records", async () => {
  await using checker = new Checker("records");
  const ignored: string[] = [];
  for (const [name, { values }] of Object.entries({
    ...connectionProperties,
    ...recordProperties,
  })) {
    const added = ["-X", `${name}=${values?.at(-1) ?? "7000"}`];
    if ((await checker.verdict(["topic", "list"], added)) === "ignored") ignored.push(name);
  }
  // The rack describes the machine of the client, and only a fetch has a place for it.
  assert.deepEqual(ignored, ["client.rack"]);
});

test("a property of -X causes a warning only in the commands that do not use it", async () => {
  await using checker = new Checker("records");
  for (const [line, property, expected] of [
    ["produce copy 1", "acks=1", "effect"],
    ["produce copy 1", "fetch.min.bytes=7", "warned"],
    ["consume orders -e", "acks=1", "warned"],
    ["consume orders -e", "isolation.level=read_uncommitted", "effect"],
    ["consume orders -e", "group.protocol=classic", "warned"],
    ["replay orders copy", "compression.type=gzip", "effect"],
    ["replay orders copy", "isolation.level=read_uncommitted", "effect"],
  ] as const) {
    const verdict = await checker.verdict(line.split(" "), ["-X", property]);
    assert.equal(verdict, expected, `${line} -X ${property}`);
  }
});

test("--key is refused with the flag that selects records, or else that of a private key", async () => {
  await using observer = new Observer(WORLDS.records);
  for (const line of ["count orders", "consume orders", "replay orders copy"]) {
    const { stderr, facts } = await observer.observe(`${line} --key k1`.split(" "), "");
    assert.match(stderr, /did you mean: --key-is/);
    assert.equal(facts.get("state"), "");
  }
  const { stderr } = await observer.observe("topic list --key k1".split(" "), "");
  assert.match(stderr, /did you mean: --cert-key/);
});

test("settings of a file or of the environment that do not apply cause no message", async () => {
  await using observer = new Observer(async (folder) => {
    const world = await WORLDS.records(folder);
    const unused = { MOLDAU_PASSWORD: "secret", MOLDAU_REGISTRY: "http://127.0.0.1:9" };
    return { ...world, env: { ...world.env, ...unused } };
  });
  const words = "topic list --command-config @/unused.properties".split(" ");
  const { code, stderr } = await observer.observe(words, "");
  assert.deepEqual({ code, stderr }, { code: 0, stderr: "" });
});
