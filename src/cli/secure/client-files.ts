import { existsSync, readFileSync } from "node:fs";
import { parseProperties } from "../../config/properties.ts";
import { parseJaas } from "../../config/security/jaas.ts";
import type { Random } from "../../platform/random.ts";
import type { SecureFolder } from "./secure-folder.ts";

/** The first user. */
export const ADMIN = "admin";
export const MECHANISM = "SCRAM-SHA-512";

const PASSWORD_BYTES = 18;

export function newPassword(random: Random): string {
  return random.bytes(PASSWORD_BYTES).toString("base64url");
}

export interface ClientFiles {
  readonly user: string;
  readonly password: string;
  /** `host:port`. */
  readonly bootstrap: string;
}

/** Writes the properties of a user's client, for Java and `--command-config`, and an example for Node. */
export function writeClientFiles(
  folder: SecureFolder,
  { user, password, bootstrap }: ClientFiles,
): void {
  const login = "org.apache.kafka.common.security.scram.ScramLoginModule required";
  folder.write(
    `${user}.properties`,
    `# Client of ${user}: for Kafka's tools and Java clients, and for moldau --command-config
bootstrap.servers=${bootstrap}
security.protocol=SASL_SSL
ssl.truststore.type=PEM
ssl.truststore.location=${folder.authority}
sasl.mechanism=${MECHANISM}
sasl.jaas.config=${login} username="${user}" password="${password}";
`,
  );
  folder.write(
    `${user}.mjs`,
    `// Client of ${user}. Run it in a project with the package moldau: node ${user}.mjs
import { readFileSync } from "node:fs";
import { connect } from "moldau/client";

const kafka = await connect(${JSON.stringify(bootstrap)}, {
  tls: { ca: readFileSync(new URL("./authority.pem", import.meta.url), "utf8") },
  sasl: { mechanism: "${MECHANISM}", username: ${JSON.stringify(user)}, password: ${JSON.stringify(password)} },
});
console.log(await kafka.admin.describeCluster());
await kafka.close();
`,
  );
}

/** The addresses that the clients have so far. */
export function bootstrapOf(folder: SecureFolder): string | undefined {
  const file = folder.clientOf(ADMIN);
  if (!existsSync(file)) return undefined;
  return parseProperties(readFileSync(file, "utf8")).get("bootstrap.servers");
}

/** The password in the properties of a user's client. */
export function passwordOf(folder: SecureFolder, user: string): string | undefined {
  const properties = parseProperties(readFileSync(folder.clientOf(user), "utf8"));
  return parseJaas(properties.get("sasl.jaas.config") ?? "")?.options.get("password");
}
