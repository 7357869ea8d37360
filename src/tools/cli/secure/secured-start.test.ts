import assert from "node:assert/strict";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join, sep } from "node:path";
import { PassThrough } from "node:stream";
import { after, test } from "node:test";
import type { LoadedConfig } from "../../../server/config/load-broker-config.ts";
import { writeProtection } from "../../../server/controller/protection-file.ts";
import { configuredProtection } from "../../../server/node/security/protection-guard.ts";
import { parseCommandLine } from "../command-line/parse.ts";
import { readOptions } from "../command-line/option.ts";
import { offlinePlatform } from "../terminal/terminal.fixture.ts";
import { renewAuthority } from "./authority.ts";
import { SecureFolder } from "./secure-folder.ts";
import { readSecuredConfiguration } from "./secured-start.ts";
import { machineSettings, settingsText } from "./settings-text.ts";
import { startOptions } from "../start/start-options.ts";

const root = fs.mkdtempSync(join(fs.realpathSync(tmpdir()), "moldau-test-")).replaceAll(sep, "/");
after(() => fs.rmSync(root, { recursive: true }));
const folder = SecureFolder.of(`${root}/data`);
folder.create();
folder.writeNode(await renewAuthority(folder, 0));
folder.write("server.properties", settingsText(folder, { hosts: [], port: 9092 }));
for (const name of ["copy", "borrower"])
  fs.cpSync(folder.path, `${root}/${name}-secure`, { recursive: true });
fs.rmSync(`${root}/borrower-secure/authority-key.pem`);
await renewAuthority(SecureFolder.of(`${root}/borrower`), 0);
fs.mkdirSync(`${root}/data`);
fs.symlinkSync(`${root}/data`, `${root}/link`, "junction");
fs.writeFileSync(`${root}/dirs`, `log.dirs=${root}/data`);
fs.writeFileSync(`${root}/listeners`, "listeners=PLAINTEXT://:9092");

/** The settings of a start. Words in capitals are variables, and `@` is the temporary folder. */
async function load(line: string): Promise<LoadedConfig> {
  const words = line.split(" ").map((word) => word.replace("@", root));
  const variables = words.filter((word) => /^[A-Z_]+=/.test(word));
  const parsed = await parseCommandLine(["start", ...words.slice(variables.length)]);
  assert.ok(parsed.kind === "run");
  const stream = new PassThrough();
  const env = Object.fromEntries(variables.map((word) => word.split("=")));
  const terminal = {
    stdin: stream,
    stdout: stream,
    stderr: stream,
    env,
    platform: offlinePlatform,
  };
  const { configuration } = readSecuredConfiguration(
    terminal,
    parsed.args[0],
    readOptions(startOptions, parsed.given),
  );
  return configuration.loaded;
}

async function keystoreOf(line: string): Promise<string | undefined> {
  return (await load(line)).config.get("ssl.keystore.location")?.replace(`${root}/`, "");
}

test("a start finds the secure folder of its data, wherever the data is named", async () => {
  for (const [line, name] of [
    ["--data @/data", "data"],
    ["--data @/link", "data"],
    ["--data @/data --port 9000", "data"],
    ["@/dirs", "data"],
    ["KAFKA_LOG_DIRS=@/copy @/dirs", "copy"],
    ["--data @/other --set log.dirs=@/data", "data"],
    ["--data @/other --secure-folder @/data-secure", "data"],
    ["@/data-secure/server.properties --data @/other", "data"],
    ["--data @/borrower", "data"],
    ["MOLDAU_UNPROTECTED=false --data @/data", "data"],
    ["@/dirs --data @/other", undefined],
    ["--data @/data --unprotected", undefined],
    ["MOLDAU_UNPROTECTED=true @/listeners --data @/data", undefined],
    ["MOLDAU_RESET_PROTECTION=true @/listeners --data @/data", undefined],
  ] as const) {
    assert.equal(await keystoreOf(line), name && `${name}-secure/node.pem`, line);
  }
});

test("settings that replace the secure ones are refused even before the first start", async () => {
  for (const line of [
    "@/listeners",
    "KAFKA_LISTENERS=PLAINTEXT://:9092",
    "@/listeners --set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  ]) {
    await assert.rejects(keystoreOf(`${line} --data @/data`), {
      code: "MLD1026",
      message: /data-secure.server\.properties/,
      remedy: /--unprotected/,
    });
  }
  await assert.rejects(keystoreOf("--secure-folder @/data"), /has no server\.properties/);
});

test("beside a secure folder that cannot be read, only a start with its recorded protection is allowed", async () => {
  // Unlike missing permissions, a loop of links stops root too.
  const hidden = SecureFolder.of(`${root}/hidden`);
  hidden.create();
  fs.symlinkSync(hidden.settings, hidden.settings, "junction");
  fs.mkdirSync(`${root}/hidden`);
  fs.symlinkSync(`${root}/hidden`, `${root}/hidden-link`, "junction");
  fs.symlinkSync(hidden.settings, `${root}/also-hidden-secure`, "junction");
  for (const line of [
    "--data @/also-hidden",
    "--data @/hidden --set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "--data @/hidden",
    "--data @/hidden-link",
    "@/listeners --set log.dirs=@/hidden",
  ]) {
    await assert.rejects(load(line), { code: "MLD1026", message: /hidden-secure cannot be read/ });
    assert.equal(await keystoreOf(`${line} --unprotected`), undefined);
  }
  const own = "KAFKA_LISTENERS=SSL://:9092 --set ssl.keystore.location=@/data-secure/node.pem";
  const { config } = await load(`${own} --data @/hidden --reset-protection`);
  writeProtection(offlinePlatform.disk, `${root}/hidden`, configuredProtection(config));
  assert.equal(await keystoreOf(`${own} --data @/hidden`), "data-secure/node.pem");
});

test("a part of the protection is refused until the data has recorded it on purpose", async () => {
  for (const [settings, message] of [
    [
      "KAFKA_LISTENERS=SSL://:9092 --set ssl.keystore.location=@/data-secure/node.pem",
      /authentication on listener SSL.*the authorizer/,
    ],
    ["--set authorizer.class.name=", /lack the authorizer$/],
    ["--set authorizer.class.name= --secure-folder @/data-secure", /lack the authorizer$/],
    [
      "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CLIENTS:SASL_PLAINTEXT,NODES:SSL,CONTROLLER:SSL",
      /lack TLS on listener CLIENTS$/,
    ],
  ] as const) {
    const line = `${settings} --data @/data`;
    await assert.rejects(load(line), { code: "MLD1026", message });
    const { config } = await load(`${line} --reset-protection`);
    writeProtection(offlinePlatform.disk, `${root}/data`, configuredProtection(config));
    assert.match((await load(line)).notices.at(-1)!.message, message);
    fs.rmSync(`${root}/data/protection.json`);
    fs.rmSync(`${root}/data/moldau-protection-checkpoint`);
  }
});

test("no encoding of a settings file hides the secure folder, also with --brokers", async () => {
  for (const encode of [
    (text: string) => Buffer.from(text),
    (text: string) => Buffer.from(`\ufeff${text}`),
    (text: string) => Buffer.from(`# Jörg\n${text}`, "latin1"),
    (text: string) => Buffer.from(`\ufeff${text}`, "utf16le"),
    (text: string) => Buffer.from(`\ufeff${text}`, "utf16le").swap16(),
  ]) {
    const data = `log.dirs=${root}/data\r\n`;
    for (const line of ["@/saved", "@/saved --brokers 3"]) {
      fs.writeFileSync(`${root}/saved`, encode(data));
      assert.equal(await keystoreOf(line), "data-secure/node.pem");
      fs.writeFileSync(`${root}/saved`, encode(`listeners=PLAINTEXT://:9092\r\n${data}`));
      await assert.rejects(load(line), { code: "MLD1026" });
    }
  }
});

test("an added broker warns about settings for controllers only if the user has written them", async () => {
  const text = machineSettings({ hosts: ["one", "two", "three"], port: 9092 }, 0)
    .replace("broker,controller\nnode.id=1", "broker\nnode.id=4")
    .replaceAll(/CONTROLLER:\/\/\w*:9093,/g, "");
  for (const [file, kinds] of [
    [text, []],
    [`${text}rsm.config.tier=${root}/bucket`, []],
    [`${text}num.partitions=6`, ["for-controllers"]],
    [`${text}min.insync.replicas=2`, []],
    [`${text.replace(/.*\n/, "")}min.insync.replicas=2`, ["for-controllers"]],
  ] as const) {
    fs.writeFileSync(`${root}/broker`, file);
    const { notices } = await load("@/broker");
    assert.deepEqual(
      notices.map(({ kind }) => kind),
      kinds,
    );
  }
});
