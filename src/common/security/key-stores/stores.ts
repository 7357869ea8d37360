/** Opens the keystore and the truststore of a broker or a client. The content of a file tells its format. */
import type { X509Certificate } from "node:crypto";
import type { STORE_SETTINGS } from "./store-settings.ts";
import { messageOf, MoldauError } from "../../core/errors.ts";
import { decoderFor } from "../../core/text-encoding.ts";
import { clientKey, serverKeys, type KeyPair } from "./key-choice.ts";
import { pemCertificates, pemKey } from "./pem.ts";
import {
  chainOf,
  StoreFault,
  type KeyEntry,
  type Pacer,
  type StoreContent,
} from "./store-content.ts";

/** Java's own truststore has less than 200 kB. */
export const STORE_BYTES_MAX = 16 * 1024 * 1024;

type StoreSetting = (typeof STORE_SETTINGS)[number];

/** The content of a file, or the text of a setting. */
export interface StoreInput {
  readonly setting: string;
  readonly path?: string;
  /** The type that the settings claim. It explains a file of a format that is not supported. */
  readonly type?: string | undefined;
  readonly bytes: Buffer;
}

export interface StoreInputs {
  /** A keystore, or only its certificates if there is `key`. */
  readonly keyStore?: StoreInput | undefined;
  readonly key?: StoreInput | undefined;
  readonly trustStore?: StoreInput | undefined;
  readonly keyStorePassword?: string | undefined;
  readonly keyPassword?: string | undefined;
  readonly trustStorePassword?: string | undefined;
}

/** The content of both stores as PEM, with decrypted keys. */
export interface Stores {
  /** The trusted certificates; `undefined` without a truststore. */
  readonly ca: string | undefined;
  readonly serverKeys: readonly KeyPair[];
  readonly clientKey: KeyPair | undefined;
}

/** A setting of TLS cannot be used. The message begins with "cannot use", so that a caller can say who cannot. */
export class TlsSettingError extends MoldauError {
  declare readonly remedy: string;
  readonly setting: string;

  constructor({ setting, path }: Omit<StoreInput, "bytes">, reason: string) {
    super(`cannot use ${path ?? setting}: ${reason}`, {
      code: "TLS_OPTIONS",
      remedy: `Check ${setting}.`,
    });
    this.setting = setting;
  }
}

/** The stores that Kafka's settings name. Text in a setting takes precedence over a file. */
export function storeInputs(
  get: (setting: StoreSetting) => string | undefined,
  readFile: (file: Required<Pick<StoreInput, "setting" | "path">>) => Buffer,
): StoreInputs {
  const text = (setting: StoreSetting): StoreInput | undefined => {
    const value = get(setting);
    return value === undefined ? undefined : { setting, bytes: Buffer.from(value) };
  };
  const file = (setting: StoreSetting, type: StoreSetting): StoreInput | undefined => {
    const path = get(setting);
    if (path === undefined) return undefined;
    return { setting, path, type: get(type), bytes: readFile({ setting, path }) };
  };
  const [chain, key] = [text("ssl.keystore.certificate.chain"), text("ssl.keystore.key")];
  return {
    ...(chain && key
      ? { keyStore: chain, key }
      : { keyStore: file("ssl.keystore.location", "ssl.keystore.type") }),
    trustStore:
      text("ssl.truststore.certificates") ?? file("ssl.truststore.location", "ssl.truststore.type"),
    keyStorePassword: get("ssl.keystore.password"),
    keyPassword: get("ssl.key.password"),
    trustStorePassword: get("ssl.truststore.password"),
  };
}

/** @throws TlsSettingError */
export async function openStores(inputs: StoreInputs, pacer: Pacer): Promise<Stores> {
  const { keyStore, trustStore, trustStorePassword } = inputs;
  const keys = keyStore && (await explaining(keyStore, () => keysOf(keyStore, inputs, pacer)));
  const trusted =
    trustStore &&
    (await explaining(trustStore, () => trustedIn(trustStore, trustStorePassword, pacer)));
  return {
    ca: trusted?.map(({ pem }) => pem).join(""),
    serverKeys: serverKeys(keys ?? []),
    clientKey: clientKey(keys ?? [], trusted?.map(({ certificate }) => certificate) ?? []),
  };
}

async function keysOf(
  store: StoreInput,
  { key: keyInput = store, keyPassword, keyStorePassword }: StoreInputs,
  pacer: Pacer,
): Promise<KeyEntry[]> {
  const password = keyStorePassword ?? (formatOf(store) === "PKCS12" ? keyPassword : undefined);
  const content = await contentOf(store, password, pacer);
  if (typeof content !== "string") {
    const keys = await content.keys([keyPassword ?? password ?? "", password ?? ""]);
    if (keys.length === 0) throw new StoreFault("content", "it has no private key");
    return keys;
  }
  const certificates = pemCertificates(content).map(({ certificate }) => certificate);
  const key = await explaining(keyInput, () => pemKey(pemText(keyInput), keyPassword ?? "", pacer));
  // The remaining certificates are sent too, because a peer may need one that is cross-signed.
  return [
    { alias: "", key, chain: [...new Set([...chainOf(key, certificates), ...certificates])] },
  ];
}

async function trustedIn(
  store: StoreInput,
  password: string | undefined,
  pacer: Pacer,
): Promise<{ readonly pem: string; readonly certificate: X509Certificate }[]> {
  const content = await contentOf(store, password, pacer);
  if (typeof content === "string") return pemCertificates(content);
  // With an empty list Node would trust the public authorities.
  if (content.trusted.length === 0)
    throw new StoreFault("content", "it has no trusted certificate");
  return content.trusted.map((certificate) => ({ pem: certificate.toString(), certificate }));
}

/** `JKS` includes JCEKS, and anything unknown counts as `PEM`. */
export function formatOf({ bytes }: StoreInput): "JKS" | "PKCS12" | "PEM" {
  const start = bytes.toString("hex", 0, 4);
  if (start === "feedfeed" || start === "cececece") return "JKS";
  // A sequence of ASN.1 that is long, or that begins with a version.
  return /^30(?:8|..0201)/.test(start) ? "PKCS12" : "PEM";
}

/** The readers of the binary formats are loaded on demand, with their library. */
async function contentOf(
  store: StoreInput,
  password: string | undefined,
  pacer: Pacer,
): Promise<StoreContent | string> {
  const format = formatOf(store);
  if (format === "PEM") return pemText(store);
  if (format === "JKS") return (await import("./jks.ts")).readJks(store.bytes, password, pacer);
  return (await import("./pkcs12.ts")).readPkcs12(store.bytes, password, pacer);
}

function pemText({ bytes, path }: StoreInput): string {
  // Tools write remarks in any encoding between the blocks.
  const text = decoderFor(bytes, { fatal: false }).decode(bytes);
  if (text.includes("-BEGIN")) return text;
  if (text.trim() === "") throw new StoreFault("content", "it is empty");
  // The beginnings of PEM, JKS, JCEKS and DER.
  if (/^\s*(?:LS0tLS1|\/u3\+7|zs7Oz|MI[A-I])/.test(text)) {
    throw new StoreFault(
      "content",
      "it is Base64 without a BEGIN line; decode it, or add the BEGIN and END lines",
    );
  }
  throw new StoreFault(
    "content",
    path === undefined ? "it is not PEM text" : "it is not PEM, PKCS12, JKS or JCEKS",
  );
}

/** Runs `read`, and gives each of its errors the name of the input and the setting to check. */
async function explaining<T>(input: StoreInput, read: () => Promise<T>): Promise<T> {
  if (input.bytes.length > STORE_BYTES_MAX) {
    throw new TlsSettingError(input, `it is larger than the limit of ${STORE_BYTES_MAX} bytes`);
  }
  try {
    return await read();
  } catch (thrown) {
    if (thrown instanceof TlsSettingError) throw thrown;
    const isPassword = thrown instanceof StoreFault && thrown.culprit !== "content";
    if (!isPassword && !/^(?:PEM|PKCS12|JKS|JCEKS)$/i.test(input.type ?? "JKS")) {
      throw new TlsSettingError(
        input,
        `the type ${input.type} is not supported; convert it to PKCS12`,
      );
    }
    if (!(thrown instanceof StoreFault)) {
      throw new TlsSettingError(input, `it is damaged or incomplete (${messageOf(thrown)})`);
    }
    const settings = {
      content: input.setting,
      "store password": `ssl.${input.setting.includes("truststore") ? "truststore" : "keystore"}.password`,
      "key password": "ssl.key.password",
    };
    const path = input.path ?? input.setting;
    throw new TlsSettingError({ path, setting: settings[thrown.culprit] }, thrown.message);
  }
}
