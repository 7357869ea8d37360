import type { BrokerConfig } from "../../../server/config/broker-config.ts";
import { usesTls } from "../../../server/config/security/listener-security.ts";
import { nodeListeners } from "../../../server/config/listeners.ts";
import type { RunningNode } from "../../../server/node/node.ts";
import { addressText } from "../../../common/wire/address.ts";

const LOOPBACK = "127.0.0.1";

/** The address of a running node's listener for its own console. */
export function addressesOfNode(node: RunningNode, config: BrokerConfig): (name: string) => string {
  return (name) => {
    const open = node.listeners.find((listener) => listener.name === name);
    const advertised = nodeListeners(config).advertised.find((listener) => listener.name === name);
    // The certificate has the advertised name.
    const isNamed = advertised !== undefined && usesTls(advertised);
    const host = (isNamed ? advertised.host : open?.host) ?? "";
    const port = (isNamed && advertised.port !== 0 ? advertised.port : open?.port) ?? 0;
    const isAnyHost = ["0.0.0.0", "::", ""].includes(host);
    return addressText({ host: isAnyHost ? (isNamed ? "localhost" : LOOPBACK) : host, port });
  };
}
