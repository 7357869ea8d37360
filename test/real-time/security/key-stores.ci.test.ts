import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import * as tls from "node:tls";
import { tlsOf } from "../../../src/tools/cli/connection/tls-properties.ts";
import { loadNodeConfig } from "../../../src/server/config/node-config.ts";
import { subjectOf } from "../../../src/common/core/distinguished-name.ts";
import { MoldauError } from "../../../src/common/core/errors.ts";
import type { TlsOptions, TlsServerOptions } from "../../../src/common/platform/network.ts";
import { makeAuthority } from "../../../src/common/platform/node/certificates.fixture.ts";
import { nodePlatform } from "../../../src/common/platform/node/platform.ts";
import { pemCertificates } from "../../../src/common/security/key-stores/pem.ts";
import {
  clientTlsOf,
  serverTlsOf,
  type StoreSource,
} from "../../../src/server/node/security/key-stores.ts";
import {
  KAFKA_FILE,
  pathOf,
  store,
  storeCases,
  textOf,
  type Settings,
} from "./key-store-cases.fixture.ts";
import { NAMES_FILE } from "./subjects.fixture.ts";

const host = "127.0.0.1";
const { network, clock } = nodePlatform;

function sourceOf(settings: Settings): StoreSource {
  const set = Object.entries(settings).map(([name, value]) => `${name}=${value}`);
  const { config } = loadNodeConfig({ dataDirectory: "data", flags: { set } });
  return { ...nodePlatform, config, listener: "SSL" };
}

function clientFileOf(settings: Settings): Promise<TlsOptions | undefined> {
  const properties = new Map(Object.entries({ ...settings, "security.protocol": "SSL" }));
  return tlsOf(properties, { clock, rootCertificates: () => Promise.resolve([]) });
}

const namesIn = (pem: unknown): string[] =>
  pemCertificates(String(pem)).map(({ certificate }) => certificate.subject);
const rowsOf = (file: URL, separator: string): string[][] =>
  readFileSync(file, "utf8")
    .trimEnd()
    .split("\n")
    .map((line) => line.split(separator));

/** The name under which a listener lets a client in, if each trusts the other. */
async function userOf(options: TlsServerOptions, client: TlsOptions): Promise<string | undefined> {
  const user = Promise.withResolvers<string | undefined>();
  const listener = await network.listen(
    { host, port: 0 },
    (connection) => {
      user.resolve(connection.peerName);
      connection.destroy();
    },
    { options: { ...options, clientAuth: "required" }, onFailed: () => user.resolve(undefined) },
  );
  const address = {
    host,
    port: listener.port,
    timeoutMs: 60_000,
    tls: { ...client, verifyHost: false },
  };
  const connection = await network.connect(address).catch(() => undefined);
  const name = connection && (await user.promise);
  connection?.destroy();
  await listener.close();
  return name;
}

async function outcomeOf(settings: Settings): Promise<string> {
  const source = sourceOf(settings);
  try {
    const server = await serverTlsOf(source);
    const user = (await userOf(server, await clientTlsOf(source))) ?? "nobody";
    return `shows ${namesIn(server.cert).join(" ")}, trusts ${namesIn(server.ca).sort().join(" ")}, lets in ${user}`;
  } catch (thrown) {
    if (thrown instanceof MoldauError && thrown.code === "LISTENER_CERTIFICATES") return "refused";
    throw thrown;
  }
}

/** Kafka refuses these, although their meaning is clear. */
const ONLY_MOLDAU =
  /authority-first|ed25519.pem|encrypted-traditional|2des|pbmac1|plain|truststore trust-openssl/;
const recorded = new Map(rowsOf(KAFKA_FILE, ": ").map(([title, outcome]) => [title, outcome]));

for (const [title, settings] of storeCases) {
  test(`a store means what it means to Kafka: ${title}`, async () => {
    const outcome = await outcomeOf(settings);
    if (ONLY_MOLDAU.test(title)) assert.match(outcome, /^shows CN=(?:ec|ed25519)\b/);
    else assert.equal(outcome, recorded.get(title));
  });
}

test("a store that cannot be used is refused with the cause and the setting, on brokers and clients", async () => {
  const own = (file: string, password?: string | null): Settings =>
    store("keystore", file, password);
  const wrongKey = { "ssl.key.password": "wrong" };
  const cases: readonly (readonly [Settings, RegExp])[] = [
    [own("usual.jks", "wrong"), /usual.jks: the password is wrong.* ssl.keystore.password/],
    [own("openssl-ec.p12", "wrong"), /the password is wrong.* ssl.keystore.password/],
    [own("openssl-plain.p12", "wrong"), /the password is wrong/],
    [own("openssl-no-mac.p12", "wrong"), /the password is wrong/],
    [own("openssl-ec.p12", null), /no password is set.* ssl.keystore.password/],
    [store("truststore", "trust.jks", "wrong"), /the password is wrong.* ssl.truststore.password/],
    [{ ...own("key-password.jks"), ...wrongKey }, /private key "ec" is wrong.* ssl.key.password/],
    ...["aes", "des", "traditional"].map(
      (cipher) =>
        [
          { ...own(`encrypted-${cipher}.pem`), ...wrongKey },
          /private key is wrong.* ssl.key.password/,
        ] as const,
    ),
    [own("trust.jks"), /it has no private key.* ssl.keystore.location/],
    [own("ec.crt"), /it has no private key/],
    [own("ec.key"), /it has no certificate/],
    [{ ...own("make.sh"), "ssl.keystore.type": "BCFKS" }, /the type BCFKS is not supported/],
    [own("make.sh"), /it is not PEM, PKCS12, JKS or JCEKS/],
    [own("openssl-seed.p12"), /algorithm 1.2.410.200004.1.4, which is not supported/],
    [
      {
        "ssl.keystore.key": textOf("ec.key"),
        "ssl.keystore.certificate.chain": textOf("root.crt"),
      },
      /does not belong to the certificate/,
    ],
    [{ "ssl.cipher.suites": "TLS_RSA_WITH_AES_512_GCM_SHA384" }, /AES_512_GCM_SHA384 is unknown/],
    [{ "ssl.cipher.suites": "SSL_RSA_WITH_RC4_128_SHA" }, /no safe cipher suite/],
    [
      { "ssl.cipher.suites": "TLS_AES_128_GCM_SHA256", "ssl.enabled.protocols": "TLSv1.2" },
      /no safe cipher suite for TLSv1.2/,
    ],
    [{ "ssl.enabled.protocols": "TLSv1.1" }, /neither TLSv1.2 nor TLSv1.3/],
  ];
  const said = (error: MoldauError): string => `${error.message} ${error.remedy}`;
  for (const [settings, cause] of cases) {
    assert.match(await serverTlsOf(sourceOf(settings)).then(() => "taken", said), cause);
    assert.match(await clientFileOf(settings).then(() => "taken", said), cause);
  }
  await assert.rejects(serverTlsOf(sourceOf(own("dsa.jks"))), /its key is a DSA key/);
});

test("a client's file may name any store, and of several keys that of a trusted authority is shown", async () => {
  const trust = store("truststore", "trust.jceks");
  const server = await serverTlsOf(sourceOf({ ...store("keystore", "rsa.pem"), ...trust }));
  for (const settings of [
    { ...trust, ...store("keystore", "key-password.jks") },
    { ...trust, ...store("keystore", "several-keys.jks") },
    {
      ...trust,
      "ssl.certificate.location": pathOf("ec.pem"),
      "ssl.key.location": pathOf("ec.key"),
    },
    { "ssl.keystore.location": pathOf("openssl-ec.p12"), "ssl.key.password": "store-secret" },
  ]) {
    assert.equal(await userOf(server, (await clientFileOf(settings))!), "CN=ec");
  }
});

test("trust in one certificate is no trust in others of its authority", async () => {
  for (const file of ["ec.crt", "openssl-ec.p12", "key-password.jks"]) {
    const server = await serverTlsOf(
      sourceOf({ ...store("keystore", "ec.pem"), ...store("truststore", file) }),
    );
    const client = { ca: textOf("root.crt"), cert: textOf("rsa.pem"), key: textOf("rsa.pem") };
    assert.equal(await userOf(server, client), undefined);
  }
});

test("a listener negotiates the cipher suite that is named, with the key that fits it", async (t) => {
  const source = sourceOf(store("keystore", "rsa-and-ec.p12"));
  const listening = { options: await serverTlsOf(source), onFailed: () => undefined };
  const listener = await network.listen({ host, port: 0 }, (one) => one.end(), listening);
  t.after(() => listener.close());
  for (const suite of [
    "TLS_CHACHA20_POLY1305_SHA256",
    "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
    "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
    "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA384",
    "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
    "TLS_DHE_RSA_WITH_AES_128_GCM_SHA256",
    "TLS_RSA_WITH_AES_256_CBC_SHA256",
  ]) {
    const suites = new Map([
      ["listener.name.ssl.ssl.cipher.suites", `${suite},TLS_EMPTY_RENEGOTIATION_INFO_SCSV`],
    ]);
    source.config.applyDynamic(String(source.config.nodeId), suites);
    listener.setTls!(await serverTlsOf(source));
    const socket = tls.connect({ host, port: listener.port, ca: textOf("root.crt") });
    await once(socket, "secureConnect");
    const { standardName } = socket.getCipher();
    socket.destroy();
    assert.equal(standardName, suite);
  }
});

test("subjects have the names that Java gives them", () => {
  const authority = makeAuthority("Authority");
  const ofJava25 = [
    ["300f310d300b06035504031e0400fc65e5", '"CN=ü日"'],
    ["300c310a300806035504031401fc", '"CN=ü"'],
  ];
  for (const [hex = "", name] of [...rowsOf(NAMES_FILE, "\t"), ...ofJava25]) {
    const { cert } = authority.issue({ commonName: "ada", subject: Buffer.from(hex, "hex") });
    assert.equal(JSON.stringify(subjectOf(new X509Certificate(cert).raw)), name);
  }
});
