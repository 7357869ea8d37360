/** The variables that name files in /etc/kafka/secrets. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { after, test } from "node:test";
import { Image, removeImages, type Variables } from "./image.fixture.ts";

after(removeImages);

const APACHE = "etc/kafka/docker/run";
const image = new Image();
const secret = (name: string): string => image.at(`etc/kafka/secrets/${name}`);

function tlsVariablesOf(script: string, variables: Variables): Variables {
  const { env } = image.record(script, variables);
  return Object.fromEntries(Object.entries(env).filter(([name]) => name.startsWith("KAFKA_SSL_")));
}

for (const script of [APACHE, "etc/confluent/docker/run"]) {
  test(`${script} replaces the names of files by settings`, () => {
    for (const name of ["a", "b", "c", "d", "e"]) fs.writeFileSync(secret(name), `in ${name}\n`);
    const variables = {
      KAFKA_SSL_KEYSTORE_FILENAME: "a",
      KAFKA_SSL_TRUSTSTORE_FILENAME: "b\r",
      KAFKA_SSL_KEYSTORE_CREDENTIALS: "c",
      KAFKA_SSL_KEY_CREDENTIALS: "d",
      KAFKA_SSL_TRUSTSTORE_CREDENTIALS: "e",
    };
    assert.deepEqual(tlsVariablesOf(script, variables), {
      KAFKA_SSL_KEYSTORE_LOCATION: secret("a"),
      KAFKA_SSL_TRUSTSTORE_LOCATION: secret("b"),
      KAFKA_SSL_KEYSTORE_PASSWORD: "in c",
      KAFKA_SSL_KEY_PASSWORD: "in d",
      KAFKA_SSL_TRUSTSTORE_PASSWORD: "in e",
    });
  });
}

test("a password is the same however its file was saved", () => {
  const password = String.raw`-n $HOME \n "ü" *`;
  const marked = `\ufeff${password}\r\n\r\n`;
  const utf16 = (): Buffer => Buffer.from(marked, "utf16le");
  for (const saved of [password, marked, utf16(), utf16().swap16()]) {
    fs.writeFileSync(secret("password"), saved);
    assert.deepEqual(tlsVariablesOf(APACHE, { KAFKA_SSL_KEY_CREDENTIALS: "password" }), {
      KAFKA_SSL_KEY_PASSWORD: password,
    });
  }
});

test("a setting wins over the name of a file", () => {
  const setting = { KAFKA_SSL_KEYSTORE_LOCATION: "/own.jks" };
  assert.deepEqual(
    tlsVariablesOf(APACHE, { ...setting, KAFKA_SSL_KEYSTORE_FILENAME: "a" }),
    setting,
  );
});

test("a missing truststore does not become the system's authorities", () => {
  assert.deepEqual(tlsVariablesOf(APACHE, { KAFKA_SSL_TRUSTSTORE_FILENAME: "missing" }), {
    KAFKA_SSL_TRUSTSTORE_LOCATION: secret("missing"),
  });
});

test("the message about a missing file names the variable, but not its value", () => {
  const output = image.output(APACHE, ["KAFKA_SSL_KEY_CREDENTIALS=the-password"]);
  assert.match(output, /KAFKA_SSL_KEY_CREDENTIALS must name a file in \/etc\/kafka\/secrets/);
  assert.doesNotMatch(output, /the-password/);
});
