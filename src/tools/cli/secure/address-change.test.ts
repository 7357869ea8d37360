import assert from "node:assert/strict";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { planAddressChange } from "./address-change.ts";
import { bootstrapOf, passwordOf, writeClientFiles } from "./client-files.ts";
import { saveEdits, withProperties } from "./edited-file.ts";
import { ADVERTISED, LISTENERS, NodeSettings } from "./node-settings.ts";
import { SecureFolder } from "./secure-folder.ts";
import { settingsText } from "./settings-text.ts";

const folder = new SecureFolder(fs.mkdtempSync(join(tmpdir(), "moldau-test-")));
after(() => fs.rmSync(folder.path, { recursive: true }));

function writeFolder(
  host: string | undefined,
  port: number,
  bootstrap = `${host ?? "localhost"}:${port}`,
): void {
  folder.write(
    "server.properties",
    settingsText(folder, { hosts: host === undefined ? [] : [host], port }),
  );
  writeClientFiles(folder, { user: "admin", password: "secret", bootstrap });
}

function paths(): string[] {
  return fs.readdirSync(folder.path).map((name) => join(folder.path, name));
}

/** Returns the warnings. */
function move(hosts: readonly string[], port?: number): string {
  const { edits, warnings } = planAddressChange(folder, { hosts, port });
  saveEdits(edits);
  return warnings.join("\n");
}

test("a new address changes no other character, and the files become UTF-8", () => {
  const encodings: readonly (readonly [lineEnd: string, encode: (text: string) => Buffer])[] = [
    ["\n", (text) => Buffer.from(text)],
    ["\r", (text) => Buffer.from(text)],
    ["\r\n", (text) => Buffer.from(`\ufeff${text}`)],
    ["\n", (text) => Buffer.from(`\ufeff${text}`, "utf16le")],
  ];
  for (const [lineEnd, encode] of encodings) {
    const edited = (path: string): string =>
      `${fs.readFileSync(path, "utf8")}# Jörg chose old:9092`.replaceAll("\n", lineEnd);
    writeFolder("new", 9192);
    const expected = paths().map(edited);
    writeFolder("old", 9092);
    for (const path of paths()) fs.writeFileSync(path, encode(edited(path)));
    fs.chmodSync(folder.settings, 0o660);
    const { mode } = fs.statSync(folder.settings);
    assert.equal(move(["new"], 9192), "");
    assert.deepEqual(
      paths().map((path) => fs.readFileSync(path, "utf8")),
      expected,
    );
    assert.equal(fs.statSync(folder.settings).mode, mode);
    assert.equal(passwordOf(folder, "admin"), "secret");
  }
});

test("a file with Latin-1 in a comment is refused if it must change, before any file changes", () => {
  writeFolder("old", 9092);
  fs.appendFileSync(folder.clientOf("admin"), "# Jörg\n", "latin1");
  const contents = (): Buffer[] => paths().map((path) => fs.readFileSync(path));
  const before = contents();
  assert.equal(move(["old"], 9092), "");
  assert.throws(() => move(["new"], 9192), { message: /admin\.properties is not valid UTF-8$/ });
  assert.deepEqual(contents(), before);
});

test("the user's interfaces, proxies and tunnels stay, with a warning", () => {
  // Each row has the listener, the advertised address and the clients' addresses, before and after.
  for (const [before, hosts, port, expected, warns] of [
    ["127.0.0.1:1 - localhost:1", [], 2, "127.0.0.1:2 - localhost:2", false],
    ["127.0.0.1:1 - localhost:1", ["new"], undefined, ":1 new:1 new:1", false],
    [":1 old:1 old:1", ["alias", "old"], 1, ":1 old:1 old:1", false],
    [":1 old:1 old:1", ["fd00::1"], 1, ":1 [fd00::1]:1 [fd00::1]:1", false],
    [":1 old:0 old:1", ["new"], 2, ":2 new:0 new:2", false],
    ["old:1 old:1 old:1,old:2", ["new"], 2, "new:2 new:2 new:2,new:3", false],
    [":1 old:443 old:443", ["old"], 1, ":1 old:443 old:443", false],
    [":1 old:443 old:443", [], 2, ":2 old:443 old:443", true],
    [":1 old:443 old:443", ["new"], 2, ":2 new:2 new:2", false],
    ["127.0.0.1:1 old:1 old:1", ["new"], 1, "127.0.0.1:1 new:1 new:1", true],
    [":1 old:1 localhost:5000", ["new"], 1, ":1 new:1 localhost:5000", true],
    [":1 old:1 old:1,other:1", ["new"], 1, ":1 new:1 new:1,other:1", true],
    [":1 ${env:HOST}:1 old:1", ["new"], 1, ":1 ${env:HOST}:1 old:1", true],
  ] as const) {
    const [bound, advertised, bootstrap] = before.split(" ");
    writeFolder(undefined, 1, bootstrap);
    const more = advertised === "-" ? "" : `${ADVERTISED}=CLIENTS://${advertised}`;
    folder.write("server.properties", `listeners=CLIENTS://${bound}\n${more}`);
    assert.equal(move(hosts, port) !== "", warns, before);
    const settings = new NodeSettings(folder.settings);
    const now = [settings.get(LISTENERS), settings.get(ADVERTISED) ?? "-", bootstrapOf(folder)];
    assert.equal(now.join(" ").replaceAll("CLIENTS://", ""), expected);
  }
});

test("repeating an interrupted change finishes it", () => {
  const read = (): string[] => paths().map((path) => fs.readFileSync(path, "utf8"));
  writeFolder("old", 2, "old:2,old:3");
  const expected = read();
  for (let saved = 0; saved <= expected.length; saved++) {
    writeFolder("old", 1, "old:1,old:2");
    const { edits } = planAddressChange(folder, { hosts: [], port: 2 });
    saveEdits(edits.slice(0, saved));
    move([], 2);
    assert.deepEqual(read(), expected);
  }
});

test("continued and repeated properties are replaced whole", () => {
  const text = "#a=0\r\na : 1,\\\r\n  2\r\nb=c:\\\\\r\na 3\r\nc = 4";
  assert.equal(
    withProperties({ path: "f", text }, { a: "5", b: undefined, c: "4", d: "6" }),
    "#a=0\r\na=5\r\na=5\r\nc = 4\r\nd=6\r\n",
  );
});
