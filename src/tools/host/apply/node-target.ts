import { Kafka } from "../../../libraries/client/kafka.ts";
import { metadataLogDirOf } from "../../../server/config/config-checks.ts";
import { EVERY_INTERFACE, nodeListeners } from "../../../server/config/listeners.ts";
import { assert } from "../../../common/core/assert.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import type { HostPlatform } from "../../../common/platform/host-platform.ts";
import type { Network, TlsOptions } from "../../../common/platform/network.ts";
import type { RunningNode } from "../../../server/node/node.ts";
import { brokerCredentialsOf } from "../../../server/node/security/node-security.ts";
import { addressText } from "../../../common/wire/address.ts";
import type { Address } from "../hosted-node.ts";
import type { OpenTarget } from "./create-missing.ts";
import { ownRegistryClient } from "../console/own-registry.ts";

const CLIENT_ID = "moldau-apply";
/** No request uses the network, so only messages show this address. */
const REGISTRY_URL = "http://localhost";

export interface NodeTargetOptions {
  readonly platform: HostPlatform;
  readonly node: RunningNode;
  readonly logger: Logger;
  readonly needsRegistry: boolean;
}

/**
 * Connects to a node's cluster as the node itself does: at the listener between brokers, with its certificate and
 * its login. So a secured cluster needs no further credentials.
 */
export async function openNodeTarget(options: NodeTargetOptions): Promise<OpenTarget> {
  const { platform, node } = options;
  const { config } = node.state;
  const { interBroker } = nodeListeners(config);
  const bound = node.listeners.find(({ name }) => name === interBroker);
  const own = node.broker.image.brokers.get(node.nodeId);
  const advertised = own?.endpoints.find(({ name }) => name === interBroker);
  assert(
    bound !== undefined && advertised !== undefined,
    "a broker must have a listener for brokers",
  );
  const host = EVERY_INTERFACE.has(bound.host) ? "127.0.0.1" : bound.host;
  const network = withShortcut(platform.network, advertised, { host, port: bound.port });
  const kafka = await Kafka.connect({
    ...(await brokerCredentialsOf(platform, config)),
    platform: { ...platform, network },
    bootstrap: [addressText(advertised)],
    clientId: CLIENT_ID,
    logger: "silent",
  });
  if (!options.needsRegistry) return { kafka, close: () => kafka.close() };
  return withRegistry(kafka, options);
}

/** In a container, the advertised address of a node often works only from outside. */
function withShortcut(network: Network, advertised: Address, bound: Address): Network {
  return {
    listen: (...args) => network.listen(...args),
    connect(address) {
      const { host, port } = address;
      if (host !== advertised.host || port !== advertised.port) return network.connect(address);
      const tls: TlsOptions | undefined = address.tls && { ...address.tls, serverName: host };
      return network.connect({ ...address, ...bound, tls });
    },
  };
}

/** Runs the registry's code in this process, because the registry's port accepts only the logins of users. */
async function withRegistry(
  kafka: Kafka,
  { platform, node, logger }: NodeTargetOptions,
): Promise<OpenTarget> {
  const [{ registryServer }, { registryMeansOf }] = await Promise.all([
    import("../../registry/registry-server.ts"),
    import("../registry-host.ts"),
  ]);
  const data = { disk: platform.disk, directory: metadataLogDirOf(node.state.config) };
  const server = registryServer(
    logger,
    { needsLogin: false, isWrongLogin: () => false, connect: () => Promise.resolve(kafka) },
    registryMeansOf({ platform, data }),
  );

  return {
    kafka,
    registry: ownRegistryClient({ url: REGISTRY_URL, servedWith: server.servedWith }, kafka),
    async close() {
      await server.close();
      await kafka.close();
    },
  };
}
