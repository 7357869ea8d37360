import type { Kafka } from "../../client/kafka.ts";
import type { Logger } from "../../logging/logger.ts";
import type { HttpCaller } from "../../platform/http.ts";
import { registryServer } from "../../registry/registry-server.ts";
import { RegistryClient } from "../../schemas/registry-client.ts";

/** A schema registry for one user of the console. */
export interface UserRegistry {
  readonly client: RegistryClient;
  close(): Promise<void>;
}

/**
 * The registry that this process serves at `url`, as the user of `kafka` sees it. Its requests stay in the process and use
 * this client, so the brokers check the user's rights however the user logged in, and the console keeps no password.
 */
export function ownRegistry(url: string, kafka: Kafka, logger: Logger): UserRegistry {
  const server = registryServer(logger, {
    needsLogin: false,
    isWrongLogin: () => false,
    connect: () => Promise.resolve(kafka),
  });
  const http: HttpCaller = {
    async call({ url: address, method, headers, body = null }) {
      const response = await server.fetch(new Request(address, { method, headers, body }));
      return { status: response.status, body: Buffer.from(await response.arrayBuffer()) };
    },
  };
  return { client: new RegistryClient({ url }, http), close: () => server.close() };
}
