import { COMPRESSIONS } from "../parsing/choices.ts";
import { hideLogins } from "../../../common/core/settings/hide-logins.ts";

/**
 * A property of a Kafka client, under its name in Java's clients and librdkafka. `-X` sets one; profiles and the files of
 * `--command-config` contain several.
 */
export interface PropertySpec {
  readonly about: string;
  /** Never printed. */
  readonly secret?: boolean;
  readonly values?: readonly string[];
}

export const SECURITY_PROTOCOLS = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"] as const;

export const connectionProperties: Readonly<Record<string, PropertySpec>> = {
  "bootstrap.servers": { about: "addresses of brokers: host:port, separated by commas" },
  "client.id": { about: "name of this client in logs and quotas of brokers" },
  "client.rack": { about: "rack of this client, to read from the closest replica" },
  "request.timeout.ms": { about: "time to wait for a response" },
  "security.protocol": { about: "encryption and login", values: SECURITY_PROTOCOLS },
  "sasl.mechanism": {
    about: "login mechanism",
    values: ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER", "AWS_MSK_IAM"],
  },
  "sasl.username": { about: "user to log in as" },
  "sasl.password": { about: "password of the user", secret: true },
  "sasl.jaas.config": { about: "user and password in the syntax of Java's clients", secret: true },
  "sasl.oauthbearer.token": { about: "a token", secret: true },
  "sasl.oauthbearer.token.endpoint.url": { about: "URL that issues tokens; file: reads one" },
  "sasl.oauthbearer.client.id": { about: "client id for the token endpoint" },
  "sasl.oauthbearer.client.secret": { about: "client secret for the token endpoint", secret: true },
  "sasl.oauthbearer.scope": { about: "scope of the token" },
  "ssl.truststore.location": { about: "file with the trusted CA certificates" },
  "ssl.truststore.type": { about: "type of that file", values: ["PEM", "PKCS12", "JKS", "JCEKS"] },
  "ssl.truststore.password": { about: "password of that file", secret: true },
  "ssl.truststore.certificates": { about: "the trusted CA certificates as PEM text" },
  "ssl.keystore.location": { about: "file with this client's key and certificate" },
  "ssl.keystore.type": { about: "type of that file", values: ["PEM", "PKCS12", "JKS", "JCEKS"] },
  "ssl.keystore.password": { about: "password of that file", secret: true },
  "ssl.keystore.certificate.chain": { about: "this client's certificate as PEM text" },
  "ssl.keystore.key": { about: "its private key as PEM text", secret: true },
  "ssl.key.password": { about: "password of an encrypted private key", secret: true },
  "ssl.certificate.location": { about: "PEM file with this client's certificate" },
  "ssl.key.location": { about: "PEM file with its private key" },
  "ssl.cipher.suites": { about: "cipher suites, by the names of Java or OpenSSL" },
  "ssl.enabled.protocols": { about: "versions of TLS: TLSv1.2, TLSv1.3" },
  "ssl.endpoint.identification.algorithm": { about: "empty to accept any host in the certificate" },
  "enable.ssl.certificate.verification": { about: "false to accept any certificate" },
  "https.ca.location": { about: "PEM file with the CA certificate of the token endpoint" },
  "schema.registry.url": { about: "URL of a schema registry, for keys and values with schemas" },
  "schema.registry.basic.auth.user.info": { about: "user:password for the registry", secret: true },
  "schema.registry.basic.auth.credentials.source": {
    about: "SASL_INHERIT: the registry gets the user and password of the cluster",
    values: ["URL", "USER_INFO", "SASL_INHERIT"],
  },
  "schema.registry.bearer.auth.token": { about: "a token for the registry", secret: true },
  "schema.registry.ssl.truststore.location": {
    about: "PEM file with the CA certificates for the registry",
  },
  "schema.registry.ssl.truststore.type": {
    about: "type of that file",
    values: ["PEM", "PKCS12", "JKS", "JCEKS"],
  },
  "schema.registry.ssl.certificate.location": {
    about: "PEM file with this client's certificate for the registry",
  },
  "schema.registry.ssl.key.location": { about: "PEM file with its private key" },
};

/** Properties for sending and reading records; flags take precedence. */
export const recordProperties: Readonly<Record<string, PropertySpec>> = {
  acks: { about: "acknowledgements to wait for", values: ["all", "1", "0"] },
  "compression.type": { about: "compression of batches", values: COMPRESSIONS },
  "linger.ms": { about: "time that a batch waits for more records" },
  "batch.size": { about: "maximum bytes per batch" },
  "max.request.size": { about: "maximum bytes per request, and per record (default: 1048576)" },
  "delivery.timeout.ms": { about: "a record fails after this time" },
  "enable.idempotence": { about: "false: retries can write duplicates" },
  "transaction.timeout.ms": { about: "the broker aborts a transaction after this time" },
  "isolation.level": {
    about: "whether to read records of open and aborted transactions",
    values: ["read_committed", "read_uncommitted"],
  },
  "fetch.min.bytes": { about: "bytes that the broker waits for before it responds" },
  "fetch.max.wait.ms": { about: "maximum time that the broker waits for those bytes" },
  "fetch.max.bytes": { about: "maximum bytes per response" },
  "max.partition.fetch.bytes": { about: "maximum bytes per partition in a response" },
  "check.crcs": { about: "false to skip the verification of checksums" },
  "group.protocol": {
    about: "rebalance protocol (default: the newest that the broker supports)",
    values: ["classic", "consumer"],
  },
  "group.instance.id": { about: "id of a static member of a group" },
  "session.timeout.ms": { about: "the group removes a member that is silent for longer" },
};

/** Properties that have a flag instead. */
const flagsFor: Readonly<Record<string, string>> = {
  "group.id": "consume -g",
  "transactional.id": "produce --transactional-id",
  "auto.offset.reset": "consume --from",
  "enable.partition.eof": "consume -e",
};

/** The flag to use instead of a property that `-X` does not accept. */
export function flagFor(name: string): string | undefined {
  return flagsFor[name];
}

/** Names in librdkafka and in older Java clients, with the current name in Java. */
const otherNames: Readonly<Record<string, string>> = {
  "basic.auth.user.info": "schema.registry.basic.auth.user.info",
  "basic.auth.credentials.source": "schema.registry.basic.auth.credentials.source",
  "bearer.auth.token": "schema.registry.bearer.auth.token",
  "metadata.broker.list": "bootstrap.servers",
  "sasl.mechanisms": "sasl.mechanism",
  "ssl.ca.location": "ssl.truststore.location",
  "ssl.ca.pem": "ssl.truststore.certificates",
  "ssl.certificate.pem": "ssl.keystore.certificate.chain",
  "ssl.key.pem": "ssl.keystore.key",
  "sasl.oauthbearer.client.credentials.client.id": "sasl.oauthbearer.client.id",
  "sasl.oauthbearer.client.credentials.client.secret": "sasl.oauthbearer.client.secret",
  "request.required.acks": "acks",
  "compression.codec": "compression.type",
  "queue.buffering.max.ms": "linger.ms",
  "message.max.bytes": "max.request.size",
  "message.timeout.ms": "delivery.timeout.ms",
  "fetch.wait.max.ms": "fetch.max.wait.ms",
  "fetch.message.max.bytes": "max.partition.fetch.bytes",
};

/** The current name of a property in Java's clients. */
export function canonicalName(name: string): string {
  return otherNames[name] ?? name;
}

/** All accepted names, including those of librdkafka. */
export function knownNames(): string[] {
  return [connectionProperties, recordProperties, otherNames].flatMap((names) =>
    Object.keys(names),
  );
}

/** Whether a value is never printed. */
export function isSecret(name: string): boolean {
  const { secret = false } = connectionProperties[canonicalName(name)] ?? {};
  return secret || /password|secret|token$|jaas/.test(name);
}

/** A value for the output; secrets are hidden. */
export function shownValue(name: string, value: string): string {
  return isSecret(name) ? "(hidden)" : hideLogins(value);
}
