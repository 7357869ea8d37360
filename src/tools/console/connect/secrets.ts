import { BadRequest } from "../../changes/input/checks.ts";
import type { ConnectorConfig } from "../shared/connect-api.ts";

/** Replaces a secret in a configuration. */
export const SECRET = "***";

const SECRET_NAME =
  /passw|secret|token|credential|passphrase|jaas|user\.info|authorization|webhook|(?:api|private|access|account|keystore)[._-]?key|(?:key|keyfile|pwd|[._-]pass|headers|connection[._-]?string)$/i;
/** The first group of each pattern is a secret inside a longer value. */
const EMBEDDED_SECRETS = [
  // A URL has a login: //user:password@host or //token@host.
  /\/\/[^/:@\s]*:(\S{1,1000})@/g,
  /\/\/([^/:@\s]+)@/g,
  /jdbc:oracle:\w+:\w+\/([^@\s]+)@/gi,
  // A connection string, a list of headers or JSON has a named secret.
  /(?:password|passwd|pwd|secret|token|key|sig|signature|credentials?)["']? ?[=:] ?["']?([^&;,"'\s]+)/gi,
  /\b(?:Bearer|Basic) ([\w.~+/=-]+)/gi,
  /PRIVATE KEY-----([^-]+)/g,
];
/** A reference to a config provider, such as `${file:/path:name}`, only says where a secret is. */
const REFERENCES = /\$\{[^{}]*\}/g;
/** In these settings `***` is an ordinary value, as in the transformation MaskField. */
const TAKES_ASTERISKS = /(?:replacement|mask)$/;
const PUBLIC_SETTINGS = new Set(["name", "connector.class", "tasks.max", "topics", "topics.regex"]);

/** The settings that the plugins declare as PASSWORD, unless the worker does not tell. */
export type DeclaredPasswords = ReadonlySet<string> | "unknown";

export function isSecretName(name: string): boolean {
  return SECRET_NAME.test(name);
}

/** Whether Connect itself defines the setting, and it never has a secret. */
export function isPublicSetting(name: string): boolean {
  return PUBLIC_SETTINGS.has(name);
}

function embeddedSecrets(value: string): string[] {
  const literal = value.replaceAll(REFERENCES, "\n");
  return EMBEDDED_SECRETS.flatMap((pattern) =>
    Array.from(literal.matchAll(pattern), ([whole, secret = whole]) => secret),
  );
}

function isSecret(name: string, value: string, declared: DeclaredPasswords): boolean {
  if (isPublicSetting(name) || TAKES_ASTERISKS.test(name)) return false;
  if (["", "true", "false"].includes(value.replaceAll(REFERENCES, ""))) return false;
  if (declared === "unknown" || declared.has(name)) return true;
  return isSecretName(name) || embeddedSecrets(value).length > 0;
}

/** A value that contains a secret is hidden as a whole, because its syntax is not known. */
export function hideSecrets(config: ConnectorConfig, declared: DeclaredPasswords): ConnectorConfig {
  return Object.fromEntries(
    Object.entries(config).map(([name, value]) => [
      name,
      typeof value === "string" && isSecret(name, value, declared) ? SECRET : value,
    ]),
  );
}

/** The strings that an error must not quote. */
export function listSecrets(config: ConnectorConfig, declared: DeclaredPasswords): string[] {
  return Object.entries(config).flatMap(([name, value]) =>
    typeof value === "string" && isSecret(name, value, declared)
      ? [value, ...embeddedSecrets(value)]
      : [],
  );
}

/** Replaces the longest secrets first, because one secret may contain another. */
export function redact(text: string, secrets: readonly string[]): string {
  return secrets
    .toSorted((a, b) => b.length - a.length)
    .reduce((redacted, secret) => redacted.replaceAll(secret, SECRET), text);
}

/** Replaces the logins of URLs, and parameters such as `password=…`, in any text. */
export function redactLogins(text: string): string {
  return text
    .replaceAll(/\/\/[^/\s]+@/g, `//${SECRET}@`)
    .replaceAll(/\b(password|secret|token)=[^&;\s]+/gi, `$1=${SECRET}`);
}

/**
 * Replaces each `***` by the stored value. It does not ask which settings are secret, because the
 * answer may have changed since the page was loaded.
 *
 * @throws BadRequest if no value is stored, as in a configuration copied from another connector
 */
export function restoreSecrets(config: ConnectorConfig, stored: ConnectorConfig): ConnectorConfig {
  return Object.fromEntries(
    Object.entries(config).map(([name, value]) => {
      if (value !== SECRET || TAKES_ASTERISKS.test(name)) return [name, value];
      const secret = stored[name];
      if (typeof secret === "string") return [name, secret];
      throw new BadRequest(
        `${name} is ${SECRET}, but this connector has no stored value for it.`,
        "Enter the real value.",
      );
    }),
  );
}
