import assert from "node:assert/strict";
import * as fs from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { passwords, type SecuredListener, tokenFor } from "../../client/secured-target.fixture.ts";
import { uniqueName } from "../../client/target.fixture.ts";
import { jsonLines, scratchFolder } from "../../cli/moldau.fixture.ts";
import { startSecuredBroker, type SecuredBroker } from "../client/secured-broker.fixture.ts";
import { moldauOnMachine } from "./process.fixture.ts";

const scratch = scratchFolder();
let secured: SecuredBroker;
before(async () => {
  secured = await startSecuredBroker();
});
after(async () => {
  await secured.close();
  scratch.remove();
});

function file(name: string, content: string | Buffer): string {
  const path = join(scratch.path, name);
  fs.writeFileSync(path, content, { mode: 0o600 });
  return path;
}

const ca = (): string => file("ca.pem", secured.ca);

/** Runs a command against one of the listeners. */
function at(
  listener: SecuredListener,
  args: readonly string[],
  env: Record<string, string> = {},
  input?: string,
) {
  const base = { XDG_CONFIG_HOME: scratch.path, MOLDAU_BOOTSTRAP: secured.bootstrap[listener] };
  return moldauOnMachine(args, {
    env: { ...base, ...env },
    ...(input === undefined ? {} : { input }),
  });
}

/** Splits a command line at blanks. */
const words = (line: string): string[] => line.split(" ");

const asAlice = { MOLDAU_USER: "alice", MOLDAU_PASSWORD: passwords.alice };

test("every login works, with options, environment, file and properties", async () => {
  const list = ["topic", "list"];
  for (const mechanism of ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"]) {
    const { code, stderr } = await at("sasl", [...list, "--sasl-mechanism", mechanism], asAlice);
    assert.equal(code, 0, `${mechanism}: ${stderr}`);
  }
  const passwordFile = file("password", `${passwords.alice}\n`);
  const byFile = [...list, "--user", "alice", "--password-file", passwordFile];
  assert.equal((await at("sasl", byFile)).code, 0);
  assert.equal((await at("saslTls", [...byFile, "--ca", ca()])).code, 0);
  const properties = file(
    "client.properties",
    [
      "security.protocol=SASL_SSL",
      "sasl.mechanism=SCRAM-SHA-256",
      "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \\",
      `  username="alice" password="${passwords.alice}";`,
      `ssl.truststore.location=${ca().replaceAll("\\", "/")}`,
      "ssl.truststore.type=PEM",
    ].join("\n"),
  );
  assert.equal((await at("saslTls", [...list, "--command-config", properties])).code, 0);
  const { bootstrap } = secured;
  const kafka = ["kafka-topics", "--list", "--bootstrap-server", bootstrap.saslTls];
  assert.equal((await moldauOnMachine([...kafka, "--command-config", properties])).code, 0);
});

test("tokens can be given directly, in a file, or by an endpoint", async () => {
  const list = ["topic", "list", "--sasl-mechanism", "OAUTHBEARER"];
  const token = tokenFor(secured, "alice", 600);
  const asIs = ["-X", `sasl.oauthbearer.token=${token}`];
  assert.equal((await at("sasl", [...list, ...asIs])).code, 0);
  const endpoint = (url: string): string[] => ["-X", `sasl.oauthbearer.token.endpoint.url=${url}`];
  const fromFile = endpoint(`file://${file("token", token)}`);
  assert.equal((await at("sasl", [...list, ...fromFile])).code, 0);

  const server = createServer((request, response) => {
    const isRight = request.headers.authorization === `Basic ${btoa("app:s3")}`;
    response.writeHead(isRight ? 200 : 401, { "content-type": "application/json" });
    response.end(JSON.stringify(isRight ? { access_token: token } : { error: "invalid_client" }));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  const client = (secret: string): string[] => [
    ...endpoint(`http://127.0.0.1:${port}/token`),
    ...words(`-X sasl.oauthbearer.client.id=app -X sasl.oauthbearer.client.secret=${secret}`),
  ];
  try {
    assert.equal((await at("sasl", [...list, ...client("s3")])).code, 0);
    const refused = await at("sasl", [...list, ...client("other")]);
    assert.deepEqual([refused.code, refused.stdout], [4, ""]);
    assert.match(refused.stderr, /MLD3020 .*status 401.*invalid_client[^]*fix: check sasl\./);
    const doctor = await at("sasl", [
      "doctor",
      "-o",
      "table",
      ...client("other"),
      ...list.slice(2),
    ]);
    assert.match(doctor.stdout, /why: .*returned no token/);
  } finally {
    server.close();
  }
  assert.match((await at("sasl", list)).stderr, /MLD2001 OAUTHBEARER needs a token/);
});

test("broker and client can have certificates", async () => {
  const { alice, untrusted } = secured.clients;
  const list = ["topic", "list", "--ca", ca()];
  const cert = ["--cert", file("alice.crt", alice.cert)];
  assert.equal((await at("tls", list)).code, 0);
  assert.equal((await at("tls", ["topic", "list", "--insecure"])).code, 0);
  const key = file("alice.key", alice.key);
  assert.equal((await at("mutual", [...list, ...cert, "--cert-key", key])).code, 0);
  const both = file("both.pem", alice.key + alice.cert);
  const store = ["-X", `ssl.keystore.location=${both}`];
  assert.equal((await at("mutualOld", [...list, ...store])).code, 0);
  const { pkcs12 } = secured;
  if (pkcs12 !== undefined) {
    const p12 = file("alice.p12", Buffer.from(pkcs12.content, "base64"));
    const args = [...list, "-X", `ssl.keystore.location=${p12}`, "-X"];
    const password = `ssl.keystore.password=${pkcs12.passphrase}`;
    assert.equal((await at("mutual", [...args, password])).code, 0);
    const wrong = await at("mutual", [...args, "ssl.keystore.password=wrong"]);
    assert.match(wrong.stderr, /^MLD3007 /);
  }
  assert.match((await at("mutual", [...list, ...cert])).stderr, /MLD3007 .* has no private key/);
  const cert2 = file("untrusted.crt", untrusted.cert);
  const strange = ["--cert", cert2, "--cert-key", file("untrusted.key", untrusted.key)];
  const refused = await at("mutual", [...list, ...strange]);
  assert.notEqual(refused.code, 0);
  if (secured.lacks.includes("alerts about client certificates")) return;
  assert.deepEqual([refused.code, refused.stderr.slice(0, 7)], [4, "MLD3008"]);
});

test("mistakes in security options are reported with a remedy", async () => {
  const cases: readonly [SecuredListener, readonly string[], Record<string, string>, RegExp][] = [
    [
      "tls",
      [],
      {},
      /MLD3008 .* speaks TLS, and this client does not\n {2}fix: add --tls.*--command-config/,
    ],
    ["tls", ["--tls"], {}, /MLD3008 .* no trusted CA .*\n {2}fix: .*--ca ca\.pem/],
    ["plaintext", ["--tls"], {}, /MLD3008 .* speaks plaintext.*\n {2}fix: .*--data.*remove --tls/],
    ["mutual", ["--ca", ca()], {}, /MLD3008 .*\n {2}fix: .*--cert me\.pem --cert-key me\.key/],
    ["expired", ["--ca", ca()], {}, /MLD3008 .* has expired/],
    ["elsewhere", ["--ca", ca()], {}, /MLD3008 .* not for 127\.0\.0\.1/],
    ["sasl", [], {}, /MLD3020 .* requires authentication with .*\n {2}fix: log in with --user/],
    ["plaintext", [], asAlice, /MLD3020 .* does not use SASL.*\n {2}fix: remove --user/],
    ["sasl", [], { ...asAlice, MOLDAU_PASSWORD: "no" }, /MLD3020 .* refuses the login of alice/],
    ["renewing", [], asAlice, /MLD3020 .*\n {2}fix: choose one of these/],
  ];
  for (const [listener, args, env, words] of cases) {
    const { code, stderr } = await at(listener, ["topic", "list", ...args], env);
    assert.match(stderr, words);
    assert.ok(code === 1 || code === 4, `${listener} ${args.join(" ")}: ${code}`);
    const doctor = await at(listener, ["doctor", "-o", "table", ...args], env);
    assert.match(doctor.stdout, / ✗ .*\n +why: .*[^]*fix: [a-z]/, doctor.stdout + doctor.stderr);
    const secrets = [passwords.alice, "PRIVATE KEY"];
    for (const secret of secrets) assert.ok(!`${stderr}${doctor.stdout}`.includes(secret));
  }
  const plain = await at("plaintext", ["doctor", "--tls", "-o", "ndjson"]);
  assert.equal(plain.code, 1);
  assert.match(String(jsonLines(plain.stdout)[0]?.["problem"]), /does not use TLS/);
  const good = await at("saslTls", ["doctor", "-o", "table", "--ca", ca()], asAlice);
  assert.match(good.stdout, /SASL_SSL\n[^]*All addresses can be reached/);
});

test("a profile contains the credentials, but never prints them", async () => {
  const { bootstrap } = secured;
  const password = file("password", `${passwords.alice}\n`);
  const made = await at(
    "plaintext",
    words(
      `profile create secured -b ${bootstrap.saslTls} --ca ${ca()} --user alice ` +
        `--sasl-mechanism SCRAM-SHA-512 --password-file ${password}`,
    ),
  );
  assert.equal(made.code, 0, made.stderr);
  const env = { MOLDAU_BOOTSTRAP: "", MOLDAU_PROFILE: "secured" };
  assert.equal((await at("plaintext", ["topic", "list"], env)).code, 0);
  const shown = await at("plaintext", ["profile", "show", "secured"], env);
  assert.match(shown.stdout, /hidden/);
  assert.ok(!shown.stdout.includes(passwords.alice));
});

test("SCRAM users can be created, log in, get a new password, and be deleted", async () => {
  const name = uniqueName("user");
  const first = file("first", "first-Secret-1\n");
  const both = "--mechanism SCRAM-SHA-256 --mechanism SCRAM-SHA-512";
  const made = await at(
    "plaintext",
    words(`user set ${name} --new-password-file ${first} -o table ${both}`),
  );
  assert.equal(made.code, 0, made.stderr);
  assert.ok(!`${made.stdout}${made.stderr}`.includes("first-Secret-1"));
  const login = (password: string, mechanism: string) =>
    at("sasl", ["topic", "list", "--user", name, "--sasl-mechanism", mechanism], {
      MOLDAU_PASSWORD: password,
    });
  assert.equal((await login("first-Secret-1", "SCRAM-SHA-256")).code, 0);
  const change = ["user", "set", name, "--new-password-file", "-", "--yes"];
  assert.equal((await at("plaintext", change, {}, "second-Secret-2\n")).code, 0);
  assert.equal((await login("first-Secret-1", "SCRAM-SHA-512")).code, 4);
  assert.equal((await login("second-Secret-2", "SCRAM-SHA-512")).code, 0);
  assert.equal((await at("plaintext", ["user", "delete", name, "--yes"])).code, 0);
  assert.equal((await login("second-Secret-2", "SCRAM-SHA-512")).code, 4);
  assert.equal((await at("plaintext", ["user", "delete", name, "--yes"])).code, 3);
});

test("ACLs allow and deny access", async () => {
  const user = uniqueName("carol");
  const topic = uniqueName("acl");
  await at("plaintext", ["topic", "create", topic]);
  await at("plaintext", ["user", "set", user, "--new-password-file", "-"], {}, "carol-Secret-3\n");
  const asCarol = { MOLDAU_USER: user, MOLDAU_PASSWORD: "carol-Secret-3" };
  const dry = await at("plaintext", words(`acl create somebody producer topic:${topic} --dry-run`));
  assert.deepEqual(
    jsonLines(dry.stdout).map(({ name, result }) => [name, result]),
    ["write", "describe", "create", "describe-configs"].map((operation) => [
      `allow User:somebody ${operation} topic:${topic}`,
      "planned",
    ]),
  );
  const allow = (who: string, ...args: string[]) =>
    at("plaintext", ["acl", "create", who, ...args]);
  // With one ACL for a topic, all other users are denied.
  assert.equal((await allow("somebody", "write", `topic:${topic}`)).code, 0);
  const again = await allow("somebody", "write", `topic:${topic}`);
  assert.equal(jsonLines(again.stdout)[0]?.["result"], "unchanged");

  const produce = () => at("sasl", ["produce", topic, "hello"], asCarol);
  const consume = () => at("sasl", ["consume", topic, "-e", "-o", "raw"], asCarol);
  const kept = await produce();
  assert.deepEqual([kept.code, kept.stderr.slice(0, 8)], [4, "MLD3020 "], kept.stderr);
  assert.equal((await at("sasl", ["topic", "describe", topic], asCarol)).code, 4);
  await allow(user, "producer", `topic:${topic}`);
  const sent = await produce();
  assert.equal(sent.code, 0, sent.stderr);
  assert.equal((await consume()).code, 4);
  await allow(user, "consumer", `topic:${topic.slice(0, 4)}*`);
  assert.equal((await consume()).stdout, "hello\n");

  const listed = await at("plaintext", ["acl", "list", `topic:${topic}`, "--match"]);
  const rows = jsonLines(listed.stdout).filter(({ principal }) => principal === `User:${user}`);
  assert.deepEqual(rows.map(({ operation, patternType }) => [operation, patternType]).sort(), [
    ["create", "literal"],
    ["describe", "literal"],
    ["describe", "prefixed"],
    ["describe-configs", "literal"],
    ["describe-configs", "prefixed"],
    ["read", "prefixed"],
    ["write", "literal"],
  ]);
  await allow(user, "read", `topic:${topic}`, "--deny");
  assert.equal((await consume()).code, 4);
  const kafka = ["kafka-acls", "--bootstrap-server", secured.bootstrap.plaintext, "--list"];
  const text = await moldauOnMachine([...kafka, "--principal", `User:${user}`]);
  assert.match(text.stdout, /\(principal=User:carol.*, operation=READ, permissionType=DENY\)/);

  const gone = await at("plaintext", ["acl", "delete", "--principal", user, "--yes"]);
  assert.equal(jsonLines(gone.stdout).length, 8);
  assert.equal(
    (await at("plaintext", ["acl", "list", "--principal", user, "-o", "table"])).stdout,
    "",
  );
  assert.equal((await at("plaintext", ["acl", "delete", "--yes"])).code, 2);
  for (const who of ["somebody", user]) {
    await at("plaintext", ["acl", "delete", "--principal", who, "--yes"]);
  }
  await at("plaintext", ["user", "delete", user, "--yes"]);
});
