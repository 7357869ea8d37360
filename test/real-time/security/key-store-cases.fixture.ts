/** The settings for each store that `make.sh` has made, for Moldau and for Kafka's classes. */
import { readdirSync, readFileSync } from "node:fs";
import { extname, join } from "node:path";

const FOLDER = join(import.meta.dirname, "..", "..", "fixtures", "key-stores");
/** What Kafka does with each case. */
export const KAFKA_FILE = new URL("../../fixtures/key-stores/kafka.txt", import.meta.url);

export type Settings = Readonly<Record<string, string>>;

export const pathOf = (file: string): string => join(FOLDER, file);
export const textOf = (file: string): string => readFileSync(pathOf(file), "utf8");

const TYPES: Settings = {
  ".jks": "JKS",
  ".jceks": "JCEKS",
  ".p12": "PKCS12",
  ".pem": "PEM",
  ".crt": "PEM",
};
const PASSWORDS: Settings = { "empty-password.p12": "", "umlaut-password.p12": "Grüße" };

/** With `null` no password is set. */
export function store(
  kind: "keystore" | "truststore",
  file: string,
  password: string | null = PASSWORDS[file] ?? "store-secret",
): Settings {
  const type = TYPES[extname(file)] ?? "JKS";
  return {
    [`ssl.${kind}.location`]: pathOf(file),
    [`ssl.${kind}.type`]: type,
    ...(type === "PEM" || password === null ? {} : { [`ssl.${kind}.password`]: password }),
    ...(kind === "keystore" && /^(?:key-password|encrypted)/.test(file)
      ? { "ssl.key.password": "key-secret" }
      : {}),
  };
}

const files = readdirSync(FOLDER)
  .filter((file) => /\.(?:jks|jceks|p12|pem)$/.test(file))
  .sort();
const inOneLine = (file: string): string => textOf(file).replaceAll(/\r?\n/g, " ");
const usual: Settings = { ...store("keystore", "ec.pem"), ...store("truststore", "root.crt") };
const each = (
  pattern: RegExp,
  title: string,
  settings: (file: string) => Settings,
): [string, Settings][] =>
  files
    .filter((file) => pattern.test(file))
    .map((file) => [`${title} ${file}`, { ...usual, ...settings(file) }]);

export const storeCases: ReadonlyMap<string, Settings> = new Map([
  ...each(/^(?!trust)/, "keystore", (file) => store("keystore", file)),
  ...each(/^(?:trust|usual|key-password|openssl-ec|bag)/, "truststore", (file) =>
    store("truststore", file),
  ),
  ...each(/^trust/, "no password for", (file) => store("truststore", file, null)),
  ...each(/^trust/, "wrong password for", (file) => store("truststore", file, "wrong")),
  ...each(/^usual.p12/, "type JKS for", (file) => ({
    ...store("keystore", file),
    "ssl.keystore.type": "JKS",
  })),
  ...["middle.crt", "ec.crt", "other.crt"].map((file): [string, Settings] => [
    `truststore ${file}`,
    { ...usual, ...store("truststore", file) },
  ]),
  [
    "PEM in continued lines",
    {
      "ssl.keystore.type": "PEM",
      "ssl.keystore.key": inOneLine("ec.key"),
      "ssl.keystore.certificate.chain": inOneLine("ec.crt"),
      "ssl.truststore.type": "PEM",
      "ssl.truststore.certificates": inOneLine("middle.crt"),
    },
  ],
]);
