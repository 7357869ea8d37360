import { createHash } from "node:crypto";
import type { Hono } from "hono";
import { messageOf } from "../core/errors.ts";
import type { Kafka } from "../client/kafka.ts";
import type { Logger } from "../logging/logger.ts";
import { IdGuard, type IdFile } from "./id-guard.ts";
import { registryApp } from "./registry-app.ts";
import { RegistryLog } from "./registry-log.ts";
import { SchemaRegistry } from "./schema-registry.ts";
import { sameThread, type JobRunner } from "./work/schema-jobs.ts";
import { SchemaWork } from "./work/schema-work.ts";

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

/** What the node gives its registry besides the cluster. */
export interface RegistryMeans {
  /** Parses and compares schemas. Default: the caller's thread. */
  readonly runner?: JobRunner | undefined;
  /** Without it, the node remembers ids until it stops. */
  readonly idFile?: IdFile | undefined;
}

export interface RegistryServer {
  readonly fetch: (request: Request) => Promise<Response>;
  /** The registry for a part of this process, with the rights of its client. The caller closes the client. */
  readonly servedWith: (kafka: Kafka) => (request: Request) => Promise<Response>;
  close(): Promise<void>;
}

/** Users whose connections are kept; the one that came first goes first. */
const USERS_MAX = 100;

interface Served {
  readonly app: Hono;
  readonly kafka: Kafka;
}

/**
 * Serves the registry of a cluster. The first request connects, so that an unused registry costs nothing. With logins,
 * each user reads and writes the topic with a connection, and so with the rights, of their own.
 */
export function registryServer(
  logger: Logger,
  access: RegistryAccess,
  means: RegistryMeans = {},
): RegistryServer {
  const work = new SchemaWork(means.runner ?? sameThread);
  const ids = new IdGuard(logger, means.idFile);
  const users = new Map<string, Promise<Served>>();
  const open = async (login: RegistryLogin | undefined): Promise<Served> => {
    const kafka = await access.connect(login);
    const { clusterId } = await kafka.admin.describeCluster().catch(async (thrown: unknown) => {
      await kafka.close();
      throw thrown;
    });
    const registry = new SchemaRegistry(new RegistryLog(kafka, ids, logger), work);
    return { kafka, app: registryApp(registry, logger, clusterId ?? "") };
  };
  const closeOne = (served: Promise<Served>): Promise<void> =>
    served.then(({ kafka }) => kafka.close()).catch(() => undefined);
  const servedTo = (login: RegistryLogin | undefined): Promise<Served> => {
    // Passwords are not kept.
    const text = JSON.stringify([login?.user, login?.password]);
    const key = createHash("sha256").update(text).digest("hex");
    const known = users.get(key);
    if (known !== undefined) return known;
    const served = open(login);
    users.set(key, served);
    served.catch(() => users.delete(key));
    const [[oldest, first] = []] = users;
    if (users.size > USERS_MAX && oldest !== undefined && first !== undefined) {
      users.delete(oldest);
      void closeOne(first);
    }
    return served;
  };
  return {
    servedWith(kafka) {
      const app = registryApp(
        new SchemaRegistry(new RegistryLog(kafka, ids, logger), work),
        logger,
        "",
      );
      return async (request) => app.fetch(request);
    },
    async fetch(request) {
      // Clients are programs. A page of another site could only send requests that its user did not ask for.
      const site = request.headers.get("sec-fetch-site") ?? "";
      if (["cross-site", "same-site"].includes(site)) {
        return refusal(403, "Pages of other sites cannot use the registry");
      }
      const login = access.needsLogin ? loginOf(request) : undefined;
      if (access.needsLogin && login === undefined) return refusal(401, "Unauthorized");
      try {
        const { app } = await servedTo(login);
        return await app.fetch(request);
      } catch (error) {
        if (access.isWrongLogin(error)) return refusal(401, "Unauthorized");
        logger.error("the schema registry cannot connect to the cluster", { error });
        return refusal(500, `The cluster does not respond: ${messageOf(error)}`, 50001);
      }
    },
    async close() {
      await Promise.all([...users.values()].map(closeOne));
      await Promise.all([work.close(), ids.saved()]);
    },
  };
}

function refusal(status: number, message: string, code = status): Response {
  const headers = status === 401 ? { "www-authenticate": 'Basic realm="schema registry"' } : {};
  return Response.json({ error_code: code, message }, { status, headers });
}

/** The login of HTTP's basic authentication. */
function loginOf(request: Request): RegistryLogin | undefined {
  const [, encoded] = /^Basic +(\S+)$/i.exec(request.headers.get("authorization") ?? "") ?? [];
  const text = Buffer.from(encoded ?? "", "base64").toString("utf8");
  const colon = text.indexOf(":");
  return colon <= 0 ? undefined : { user: text.slice(0, colon), password: text.slice(colon + 1) };
}
