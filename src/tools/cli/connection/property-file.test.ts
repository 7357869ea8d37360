import assert from "node:assert/strict";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { readClientProperties } from "./property-file.ts";

const folder = fs.mkdtempSync(join(tmpdir(), "moldau-properties-"));
after(() => fs.rmSync(folder, { recursive: true }));

function read(content: string | Buffer): Record<string, string> {
  const path = join(folder, "client.properties");
  fs.writeFileSync(path, content);
  return Object.fromEntries(readClientProperties(path));
}

const SECURED = "security.protocol=SASL_SSL\nsasl.mechanisms=PLAIN\n";

test("the first line is read in every encoding", () => {
  const marked = `\ufeff${SECURED}`;
  const expected = { "security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN" };
  const saved = [marked, Buffer.from(marked, "utf16le"), Buffer.from(`# é\n${SECURED}`, "latin1")];
  for (const content of [...saved, marked.replaceAll("\n", "\r\n")]) {
    assert.deepEqual(read(content), expected);
  }
});

test("a misspelt name is refused with the right one", () => {
  for (const [wrong, right] of [
    ["securty.protocol", "security.protocol"],
    ["SECURITY.PROTOCOL", "security.protocol"],
    ["sasl_jaas_config", "sasl.jaas.config"],
    ["ssl.trustore.location", "ssl.truststore.location"],
    ["bootstrap.server", "bootstrap.servers"],
  ]) {
    assert.throws(() => read(`acks=1\n${wrong}=x`), {
      message: new RegExp(`^line 2 of .*: there is no property "${wrong}"$`),
      remedy: `did you mean: ${right}`,
    });
  }
});

test("blanks at the end are removed and quotes refused, except in secrets", () => {
  assert.deepEqual(read('security.protocol=SSL \nsasl.password="a" \n'), {
    "security.protocol": "SSL",
    "sasl.password": '"a" ',
  });
  assert.throws(() => read('client.id=x\nbootstrap.servers="a:1"'), {
    message: /^line 2 of .*: the quotes are part of bootstrap\.servers="a:1"$/,
    remedy: "remove the quotes",
  });
});

test("properties of other programs are ignored, but a file without any other is refused", () => {
  const others = "application.name=x\nproducer.ssl.protocol=TLS\n";
  assert.equal(read(`${others}retries=5\nssl.protocol=TLSv1.3`)["application.name"], "x");
  assert.deepEqual(read("# nothing yet\n"), {});
  assert.throws(() => read(others), /has no properties of a Kafka client/);
  assert.throws(() => read('{"bootstrap.servers":"x:1"}'), /is JSON, not a properties file/);
  assert.throws(() => read("<?xml version='1.0'?>"), /is XML/);
});
