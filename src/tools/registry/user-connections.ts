import { createHash } from "node:crypto";
import type { Hono } from "hono";
import { unreadableTopics } from "../../libraries/client/calls/describe-topics.ts";
import type { Kafka } from "../../libraries/client/kafka.ts";
import { SCHEMAS_TOPIC } from "./registry-records.ts";

/** Users whose connections are kept; the one that came first goes first. */
const USERS_MAX = 100;
/** After this time a request logs in again, because an open connection proves nothing about today's password. */
const CONFIRMED_MAX_MS = 30_000;

/** A user and password from a request. */
export interface RegistryLogin {
  readonly user: string;
  readonly password: string;
}

/** How the registry reaches its cluster. */
export interface RegistryAccess {
  /** Connects for all requests, or with logins as the user of a request. */
  readonly connect: (login: RegistryLogin | undefined) => Promise<Kafka>;
  readonly needsLogin: boolean;
  /** Whether the cluster has refused user and password. */
  readonly isWrongLogin: (thrown: unknown) => boolean;
}

interface Served {
  readonly app: Hono;
  readonly kafka: Kafka;
  confirmedMs: number;
  confirming: Promise<void> | undefined;
}

/** A client and the schemas that it has read, for each user and password. */
export class UserConnections {
  readonly #access: RegistryAccess;
  readonly #appOf: (kafka: Kafka) => Hono;
  readonly #users = new Map<string, Promise<Served>>();

  constructor(access: RegistryAccess, appOf: (kafka: Kafka) => Hono) {
    this.#access = access;
    this.#appOf = appOf;
  }

  /** The API for a user whom the brokers have accepted recently. Rejects if they refuse the user or cannot be asked. */
  async appFor(login: RegistryLogin | undefined): Promise<Hono> {
    const text = JSON.stringify([login?.user, login?.password]);
    const key = createHash("sha256").update(text).digest("hex");
    const served = await this.#servedTo(key, login);
    if (login === undefined || nowMsOf(served.kafka) - served.confirmedMs < CONFIRMED_MAX_MS)
      return served.app;
    served.confirming ??= this.#confirm(key, login, served).finally(() => {
      served.confirming = undefined;
    });
    await served.confirming;
    return (await this.#servedTo(key, login)).app;
  }

  async close(): Promise<void> {
    await Promise.all(Array.from(this.#users.keys(), (key) => this.#forget(key)));
  }

  #servedTo(key: string, login: RegistryLogin | undefined): Promise<Served> {
    const known = this.#users.get(key);
    if (known !== undefined) return known;
    const served = this.#access.connect(login).then((kafka): Served => ({
      kafka,
      app: this.#appOf(kafka),
      confirmedMs: nowMsOf(kafka),
      confirming: undefined,
    }));
    this.#users.set(key, served);
    served.catch(() => this.#users.get(key) === served && this.#users.delete(key));
    const [oldest] = this.#users.keys();
    if (this.#users.size > USERS_MAX && oldest !== undefined) void this.#forget(oldest);
    return served;
  }

  async #confirm(key: string, login: RegistryLogin, served: Served): Promise<void> {
    const beganMs = nowMsOf(served.kafka);
    let kafka: Kafka | undefined;
    try {
      kafka = await this.#access.connect(login);
      // Schemas that were read already are served without a fetch that a broker could refuse.
      const unreadable = await unreadableTopics(kafka.cluster, [SCHEMAS_TOPIC]);
      if (unreadable.length > 0) void this.#forget(key);
      else served.confirmedMs = beganMs;
    } catch (thrown) {
      if (this.#access.isWrongLogin(thrown)) void this.#forget(key);
      throw thrown;
    } finally {
      await kafka?.close();
    }
  }

  async #forget(key: string): Promise<void> {
    const served = this.#users.get(key);
    this.#users.delete(key);
    await served?.then(({ kafka }) => kafka.close()).catch(() => undefined);
  }
}

function nowMsOf({ cluster }: Kafka): number {
  return cluster.platform.clock.monotonicMs();
}
