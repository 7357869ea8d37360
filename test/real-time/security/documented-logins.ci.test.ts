import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { after, test } from "node:test";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { parseProperties } from "../../../src/server/config/properties.ts";
import { PROVIDER_LINES } from "../../../src/server/config/providers/sources.fixture.ts";
import { jaasText } from "../../../src/server/config/security/jaas.ts";
import { principalMapping } from "../../../src/server/config/security/principal-mapping.ts";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import { signedToken } from "../../security/json-web-token.fixture.ts";
import { keyPair, publishedKeys } from "../../security/target.fixture.ts";
import { moldauOnMachine, startBroker } from "../cli/process.fixture.ts";

type Env = Record<string, string>;

const scratch = scratchFolder();
after(() => scratch.remove());
const PLAIN = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN";

/** Saves a file as Windows PowerShell does. */
function save(name: string, ...lines: string[]): string {
  const path = join(scratch.path, name);
  fs.writeFileSync(path, `\ufeff${lines.join("\n")}\n`.replaceAll("\n", "\r\n"), "utf16le");
  return path;
}

function start(env: Env, ...lines: string[]) {
  const folder = fs.mkdtempSync(join(scratch.path, "node-"));
  const file = save("server.properties", markedBlock("plain-listener"), ...lines);
  return startBroker(["start", file, "--port", "0", "--console", "off", "--log-level", "trace"], {
    folder,
    env,
  });
}

async function succeed(args: readonly string[], env: Env): Promise<string> {
  const { code, stdout, stderr } = await moldauOnMachine(args, { env });
  assert.equal(code, 0, stderr);
  return stdout + stderr;
}

test("a node and a command log in with the JAAS file, unless the command has its own login", async () => {
  const env = {
    KAFKA_OPTS: `-Djava.security.auth.login.config==${pathToFileURL(save("my jaas.conf", markedBlock("jaas-file"))).href}`,
  };
  await using broker = await start(env);
  const list = ["topic", "list", "-b", broker.ready.bootstrap, "--command-config"];
  await succeed([...list, save("client.properties", PLAIN)], env);
  const wrong = save(
    "wrong.properties",
    PLAIN,
    `sasl.jaas.config=${jaasText("PLAIN", "ada", "wrong")}`,
  );
  assert.match((await moldauOnMachine([...list, wrong], { env })).stderr, /password/);
});

test("secrets of config providers work, and are in no log, description or profile", async () => {
  save("ada", "hunter-ä");
  await using broker = await start(
    { ADMIN_PASSWORD: "hunter-admin" },
    markedBlock("config-providers").replaceAll("/run/secrets", scratch.path),
  );
  const env = { ADDRESS: broker.ready.bootstrap, XDG_CONFIG_HOME: scratch.path };
  const secrets = save("secrets.properties", "ada=hunter-ä");
  const client = save(
    "client.properties",
    ...PROVIDER_LINES,
    PLAIN,
    "bootstrap.servers=${env:ADDRESS}",
    "database.url=${env:OF_ANOTHER_PROGRAM}",
    `sasl.jaas.config=${jaasText("PLAIN", "ada", `\${file:${secrets}:ada}`)}`,
  );
  const describe = [
    "kafka-configs",
    "--bootstrap-server",
    env.ADDRESS,
    "--describe",
    "--all",
    "--broker",
    "1",
  ];
  const outputs = [
    await succeed([...describe, "--command-config", client], env),
    await succeed(["profile", "create", "own", "--command-config", client], env),
    await succeed(["topic", "list", "--profile", "own"], env),
    fs.readFileSync(join(scratch.path, "moldau", "profiles", "own.properties"), "utf8"),
    JSON.stringify(await broker.stop()),
  ];
  assert.doesNotMatch(outputs.join(), /hunter/);
  fs.truncateSync(secrets, 5 * 1024 * 1024);
  const { stderr } = await moldauOnMachine(["topic", "list", "--profile", "own"], { env });
  assert.match(stderr, /sasl.jaas.config \(from profile own\).*at most 4194304 bytes/);
});

test("a client logs in with a token of the identity provider", async () => {
  const key = keyPair();
  const keys = pathToFileURL(join(scratch.path, "the keys.json"));
  fs.writeFileSync(keys, publishedKeys(key));
  await using broker = await start(
    {},
    markedBlock("token-listener").replaceAll("https://idp.example.com/keys", keys.href),
    "listeners=SASL_PLAINTEXT://127.0.0.1:0,PLAINTEXT://127.0.0.1:0",
    "listener.security.protocol.map=SASL_PLAINTEXT:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT",
  );
  const claims = {
    sub: "ada",
    aud: "kafka",
    iss: "https://idp.example.com",
    iat: 1,
    exp: Math.floor(Date.now() / 1000) + 3600,
  };
  const token = pathToFileURL(save("the token", signedToken(key, { alg: "RS256" }, claims)));
  await succeed(
    [
      "topic",
      "list",
      "-b",
      broker.ready.bootstrap,
      "--sasl-mechanism",
      "OAUTHBEARER",
      "-X",
      `sasl.oauthbearer.token.endpoint.url=${token.href}`,
    ],
    {},
  );
});

test("the mapping rule names applications, and nobody else", () => {
  const [rules = ""] = parseProperties(markedBlock("mapping-rules"), "the manual").values();
  const subjects = ["CN=Shop,OU=Apps,O=Example", "CN=Shop,OU=Guests,O=Example"];
  assert.deepEqual(subjects.map(principalMapping(rules)), ["shop", undefined]);
});
