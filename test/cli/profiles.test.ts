import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { assertMode } from "../../src/common/platform/file-mode.fixture.ts";
import { jsonLines, moldauHere, scratchFolder, type CommandOutcome } from "./moldau.fixture.ts";
import { differencesIn, Session } from "./session.fixture.ts";
import { offlinePlatform } from "../../src/tools/cli/terminal/terminal.fixture.ts";

const scratch = scratchFolder();
after(() => scratch.remove());

let folders = 0;

/** An empty folder for profiles. */
function home(extra: Readonly<Record<string, string>> = {}, platform = offlinePlatform) {
  folders++;
  const folder = join(scratch.path, `config-${folders}`);
  const env = { XDG_CONFIG_HOME: folder, ...extra };
  return {
    folder: join(folder, "moldau"),
    run: (
      args: readonly string[],
      more: Readonly<Record<string, string>> = {},
    ): Promise<CommandOutcome> => moldauHere(args, { env: { ...env, ...more }, platform }),
  };
}

test("every command uses the profile in use, unless it has an address", async () => {
  await using session = await Session.open();
  const { run } = home({}, session.platform());
  const { bootstrap } = session.target;
  assert.equal((await run(["profile", "create", "here", "-b", bootstrap, "--use"])).code, 0);
  assert.equal((await run(["topic", "list"])).code, 0);
  await run(["profile", "create", "nowhere", "-b", "127.0.0.1:1"]);
  assert.equal((await run(["topic", "list", "--profile", "nowhere"])).code, 1);
  assert.equal((await run(["topic", "list"], { MOLDAU_PROFILE: "nowhere" })).code, 1);
  assert.equal((await run(["topic", "list", "--profile", "nowhere", "-b", bootstrap])).code, 0);
  const variable = { MOLDAU_BOOTSTRAP: bootstrap };
  assert.equal((await run(["topic", "list", "--profile", "nowhere"], variable)).code, 1);
  const both = { ...variable, MOLDAU_PROFILE: "nowhere" };
  const [, flags = ""] = /(-b \S+)\n$/.exec((await run(["topic", "list"], both)).stderr) ?? [];
  assert.equal((await run(["topic", "list", ...flags.split(" ")], both)).code, 0);
  await run(["profile", "use", "nowhere"]);
  assert.equal((await run(["topic", "list"])).code, 1);
  assert.equal((await run(["topic", "list"], { MOLDAU_BOOTSTRAP: bootstrap })).code, 0);
  assert.equal((await run(["topic", "list", "-X", `bootstrap.servers=${bootstrap}`])).code, 0);
  assert.equal((await run(["profile", "use", "-"])).code, 0);
  assert.match(
    (await run(["topic", "list", "--profile", "her"])).stderr,
    /MLD3014 there is no profile her\n {2}fix: did you mean: here/,
  );
});

test("profiles are private files, and secrets are never printed", async () => {
  const { run, folder } = home({ MOLDAU_PASSWORD: "unused" });
  const password = join(scratch.path, "password");
  fs.writeFileSync(password, 'hush "hush"\nsecond line\n');
  const args = [
    "profile",
    "create",
    "prod",
    "-b",
    "kafka:9093",
    "--tls",
    "--ca",
    "ca.pem",
    "--user",
    "ada",
  ];
  const created = await run([...args, "--password-file", password, "-o", "json"]);
  assert.equal(created.code, 0, created.stderr);
  const file = join(folder, "profiles", "prod.properties");
  const text = fs.readFileSync(file, "utf8");
  assert.match(text, /^security\.protocol=SASL_SSL$/m);
  assert.match(text, /^sasl\.mechanism=SCRAM-SHA-512$/m);
  assert.match(text, /^ssl\.truststore\.type=PEM$/m);
  assert.match(
    text,
    /^sasl\.jaas\.config=.*ScramLoginModule required username="ada" password="hush \\\\"hush\\\\"";$/m,
  );
  assertMode(file, 0o600);
  assertMode(join(folder, "profiles"), 0o700);
  const outputs = [
    created,
    await run(["profile", "show", "prod"]),
    await run(["profile", "list", "-o", "yaml"]),
  ];
  for (const { stdout, stderr } of outputs) {
    assert.doesNotMatch(stdout + stderr, /hush/);
    assert.match(stdout, /hidden/);
  }
  const [shown] = jsonLines(outputs[1]?.stdout ?? "");
  assert.deepEqual([shown?.["user"], shown?.["security"]], ["ada", "SASL_SSL"]);
});

test("no command prints the login of a URL", async () => {
  const { run } = home();
  const url = "http://ada:hush@one:8081,https://ada:hu/s@h@two";
  const endpoint = "sasl.oauthbearer.token.endpoint.url=https://hush@idp/token";
  for (const [line, shown] of [
    [`profile create p -b x:1 --registry ${url} -X ${endpoint}`, /\*@one:8081,https:..\*+@two/],
    ["profile show p -o table", /\*@idp\/token/],
    ["profile list -o yaml", /\*@one/],
    ["profile create p -b x:1 --replace --dry-run", /\*@one/],
    ["profile delete p --yes", /\*@one/],
    ["schema list --registry htp://ada:hush@one", /\*@one" is not the URL/],
    ["schema list --registry ada:hush@one:8081 -o json", /\*@one:8081/],
    ["schema list --registry http://ada:hu/sh@one", /\*@one/],
    ["profile show p http://ada:hush@one", /\*@one/],
  ] as const) {
    const { stdout, stderr } = await run(line.split(" "));
    assert.match(stdout + stderr, shown, line);
    assert.doesNotMatch(stdout + stderr, /ada:|hu.?s/, line);
  }
});

test("a password file can have a byte-order mark and any line ends", async () => {
  const { run, folder } = home();
  const password = join(scratch.path, "saved-password");
  const args = ["-b", "kafka:9093", "--tls", "--user", "ada", "--password-file", password];
  const saved = ["\ufeffhüsh\r\n", "hüsh\rnext", Buffer.from("\ufeffhüsh\r\n", "utf16le")];
  for (const [index, content] of saved.entries()) {
    fs.writeFileSync(password, content);
    assert.equal((await run(["profile", "create", `saved-${index}`, ...args])).code, 0);
    const file = join(folder, "profiles", `saved-${index}.properties`);
    assert.match(fs.readFileSync(file, "utf8"), /password="h\\u00fcsh"/);
  }
});

test("the password of a new profile can come from the environment", async () => {
  const { run, folder } = home({ MOLDAU_PASSWORD: "hush" });
  const made = await run(["profile", "create", "prod", "-b", "kafka:9093", "--user", "ada"]);
  assert.equal(made.code, 0, made.stderr);
  const text = fs.readFileSync(join(folder, "profiles", "prod.properties"), "utf8");
  assert.match(text, /username="ada" password="hush"/);
});

test("a file of a Java client becomes a profile, unless it is invalid", async () => {
  const { run } = home();
  const file = join(scratch.path, "client.properties");
  fs.writeFileSync(
    file,
    'bootstrap.servers=kafka:9092\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="bob" password="x";\nacks=all\n',
  );
  assert.equal((await run(["profile", "create", "java", "--command-config", file])).code, 0);
  const wrong: readonly (readonly [args: string[], message: RegExp])[] = [
    [["profile", "create", "java", "-b", "x:1"], /MLD3015 the profile java already exists/],
    [["profile", "create", "a/b", "-b", "x:1"], /cannot name a profile/],
    [["profile", "create", "none"], /needs an address/],
    [["profile", "create", "bad", "-b", "x:y"], /is not a broker address/],
    [
      ["profile", "create", "bad", "-b", "x:1", "-X", "security.protocol=TLS"],
      /there is no security\.protocol TLS/,
    ],
    [
      ["profile", "create", "bad", "-b", "x:1", "-X", "securty.protocol=SSL"],
      /did you mean: security\.protocol/,
    ],
    [["profile", "create", "bad", "-b", "x:1", "--user", "ada"], /the password of ada is missing/],
  ];
  for (const [args, message] of wrong) {
    const { code, stderr } = await run(args);
    assert.notEqual(code, 0, args.join(" "));
    assert.match(stderr, message, args.join(" "));
  }
  const replaced = await run([
    "profile",
    "create",
    "java",
    "-b",
    "other:9092",
    "--replace",
    "-o",
    "ndjson",
  ]);
  assert.ok(
    differencesIn(jsonLines(replaced.stdout)[0]).includes(
      "bootstrap.servers kafka:9092>other:9092",
    ),
  );
});

test("profiles can be used, renamed and deleted, with dry runs", async () => {
  const { run } = home();
  await run(["profile", "create", "one", "-b", "x:1", "--use"]);
  const change = async (args: readonly string[]) =>
    jsonLines((await run([...args, "-o", "ndjson"])).stdout)[0];
  assert.equal((await change(["profile", "use", "one"]))?.["result"], "unchanged");
  assert.equal(
    (await change(["profile", "rename", "one", "two", "--dry-run"]))?.["result"],
    "planned",
  );
  assert.equal((await change(["profile", "rename", "one", "two"]))?.["result"], "done");
  assert.match(
    (await run(["profile", "list", "-o", "table"])).stdout,
    /^PROFILE +IN USE +BOOTSTRAP +SECURITY +USER\ntwo +yes +x:1 +PLAINTEXT +-\n$/,
  );
  assert.equal((await run(["profile", "delete", "two"])).code, 2);
  assert.equal((await change(["profile", "delete", "two", "-y"]))?.["result"], "done");
  assert.match((await run(["profile", "list", "-o", "table"])).stderr, /There are no profiles yet/);
  assert.equal((await run(["profile", "show"])).code, 2);
});

test("properties have a precedence, and wrong combinations are refused before connecting", async () => {
  const { run } = home();
  const wrong: readonly (readonly [args: string[], message: RegExp])[] = [
    [["-X", "security.protocol=SASL_PLAINTEXT"], /OAUTHBEARER needs a token/],
    [["-X", "security.protocol=SASL_PLAINTEXT", "--sasl-mechanism", "PLAIN"], /PLAIN needs a user/],
    [["--user", "ada"], /the password of ada is missing/],
    [["--user", "ada", "--sasl-mechanism", "GSSAPI"], /sasl\.mechanism GSSAPI is not supported/],
    [["--ca", "/nonexistent/ca.pem"], /cannot read \/nonexistent\/ca\.pem: it does not exist/],
    [["--command-config", "/nonexistent/client.properties"], /cannot read/],
    [
      [
        "-X",
        `ssl.truststore.location=${import.meta.filename}`,
        "-X",
        "ssl.truststore.type=JKS",
        "--tls",
      ],
      /it is not PEM, PKCS12, JKS or JCEKS.*\n.*check --ca/,
    ],
    [["-X", "sasl.jaas.config=nonsense", "--user", "ada"], /sasl\.jaas\.config is not valid/],
  ];
  for (const [args, message] of wrong) {
    const { code, stderr } = await run(["topic", "list", "-b", "127.0.0.1:1", ...args]);
    assert.ok(code === 2 || code === 3 || code === 1, `${args.join(" ")}: ${code}`);
    assert.match(stderr, message, args.join(" "));
  }
});

test("a variable with a byte order mark before its name is refused, and not ignored", async () => {
  for (const name of ["MOLDAU_PASSWORD", "KAFKA_NODE_ID", "AWS_ACCESS_KEY_ID", "CLUSTER_ID"]) {
    const { code, stderr } = await home({ [`\ufeff${name}`]: "1" }).run(["profile", "list"]);
    assert.equal(code, 2);
    assert.match(stderr, new RegExp(`${name} begins with a byte order mark`));
  }
});
