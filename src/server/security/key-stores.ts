/** Reads certificates and keys from the files that Kafka's settings name: PEM, PKCS12 and JKS. */
import { createPrivateKey, X509Certificate } from "node:crypto";
import type { BrokerConfig } from "../../config/broker-config.ts";
import { messageOf, MoldauError } from "../../core/errors.ts";
import type { Disk } from "../../platform/disk.ts";
import type { TlsOptions } from "../../platform/network.ts";
import { openKeyStore, type KeyStoreContent } from "../../security/java-key-store.ts";

/** Where the settings of one listener come from. */
export interface StoreSource {
  readonly config: BrokerConfig;
  readonly disk: Disk;
  readonly listener: string;
}

/** What both sides of a connection need: this node's certificate, and the authorities that it trusts. */
export type Certificates = Pick<TlsOptions, "ca" | "cert" | "key" | "passphrase">;

const PEM_START = /-----BEGIN /;

/** The settings of the two stores. */
const keyStore = {
  location: "ssl.keystore.location",
  type: "ssl.keystore.type",
  password: "ssl.keystore.password",
} as const;
const trustStore = {
  location: "ssl.truststore.location",
  type: "ssl.truststore.type",
  password: "ssl.truststore.password",
} as const;

/**
 * The certificates of a listener.
 * @throws MoldauError LISTENER_CERTIFICATES
 */
export async function certificatesOf(source: StoreSource): Promise<Certificates> {
  const own = await keyStoreOf(source);
  const trusted = await trustStoreOf(source);
  const passphrase = source.config.getFor(source.listener, "ssl.key.password");
  return {
    ...(own === undefined ? {} : { cert: own.certificates, key: own.key ?? own.certificates }),
    ...(trusted === undefined ? {} : { ca: trusted }),
    // Keys in a store come out decrypted.
    ...(passphrase === null || !(own?.key ?? "").includes("ENCRYPTED") ? {} : { passphrase }),
  };
}

/**
 * Checks certificates that are to replace those in use.
 * @throws MoldauError LISTENER_CERTIFICATES if the private key is not that of the first certificate
 */
export function checkKeyPair(listener: string, { cert, key, passphrase }: Certificates): void {
  if (cert === undefined || key === undefined) return;
  let reason = "the private key does not belong to the certificate";
  try {
    const privateKey = createPrivateKey({ key: Buffer.from(key), passphrase });
    if (new X509Certificate(cert).checkPrivateKey(privateKey)) return;
  } catch (thrown) {
    reason = messageOf(thrown);
  }
  throw refused({ listener }, "its key store", reason, keyStore.location);
}

/** The files whose change means new certificates. */
export function storeFiles({ config, listener }: StoreSource): string[] {
  return [keyStore, trustStore].flatMap(({ location }) => config.getFor(listener, location) ?? []);
}

async function keyStoreOf(source: StoreSource): Promise<KeyStoreContent | undefined> {
  const { config, listener } = source;
  const chain = config.getFor(listener, "ssl.keystore.certificate.chain");
  const key = config.getFor(listener, "ssl.keystore.key");
  if (chain !== null && key !== null) return { certificates: chain, key };
  const path = config.getFor(listener, keyStore.location);
  if (path === null) return undefined;
  const store = await readStore(source, path, keyStore);
  if (store.key !== undefined) return store;
  throw refused(source, path, "it has no private key", keyStore.location);
}

async function trustStoreOf(source: StoreSource): Promise<string | undefined> {
  const { config, listener } = source;
  const text = config.getFor(listener, "ssl.truststore.certificates");
  if (text !== null) return text;
  const path = config.getFor(listener, trustStore.location);
  if (path === null) return undefined;
  return (await readStore(source, path, trustStore)).certificates;
}

/** The kind of a file shows in its first bytes; `ssl.keystore.type` is often left at its default. */
async function readStore(
  source: StoreSource,
  path: string,
  settings: typeof keyStore | typeof trustStore,
): Promise<KeyStoreContent> {
  const { config, disk, listener } = source;
  let bytes: Buffer;
  try {
    bytes = disk.readFile(path);
  } catch (thrown) {
    throw refused(source, path, messageOf(thrown), settings.location);
  }
  const text = bytes.toString("latin1");
  if (PEM_START.test(text)) {
    const key = /-----BEGIN [A-Z ]*PRIVATE KEY-----[^-]+-----END [A-Z ]*PRIVATE KEY-----/.exec(
      text,
    );
    return { certificates: text, key: key?.[0] };
  }
  if (config.getFor(listener, settings.type).toUpperCase() === "PEM") {
    throw refused(source, path, "it is not a PEM file", settings.type);
  }
  const password = config.getFor(listener, settings.password) ?? "";
  try {
    return await openKeyStore(bytes, password);
  } catch (thrown) {
    const reason = `it is not PEM, and cannot be read as PKCS12 or JKS: ${messageOf(thrown)}`;
    throw refused(source, path, reason, settings.password);
  }
}

function refused(
  { listener }: Pick<StoreSource, "listener">,
  path: string,
  reason: string,
  setting: string,
): MoldauError {
  return new MoldauError(`the listener ${listener} cannot use ${path}: ${reason}`, {
    code: "LISTENER_CERTIFICATES",
    remedy: `Check ${setting}.`,
  });
}
