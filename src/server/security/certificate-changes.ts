/** Certificates that change while a node runs. */
import type { BrokerConfig } from "../../config/broker-config.ts";
import { nodeListeners } from "../../config/listeners.ts";
import { usesTls } from "../../config/security/listener-security.ts";
import { MoldauError } from "../../core/errors.ts";
import type { Disk } from "../../platform/disk.ts";
import type { TlsServerOptions } from "../../platform/network.ts";
import { certificatesOf, checkKeyPair } from "./key-stores.ts";
import { ListenerTls, type ListenerTlsOptions } from "./listener-tls.ts";
import type { NodeSecurity } from "./node-security.ts";

/** Why a listener could not use the certificates of a configuration; `undefined` if all can. */
export async function refusedCertificates(
  disk: Disk,
  config: BrokerConfig,
): Promise<string | undefined> {
  const { brokers, controllers } = nodeListeners(config);
  for (const { name: listener } of [...brokers, ...controllers].filter(usesTls)) {
    try {
      checkKeyPair(listener, await certificatesOf({ config, disk, listener }));
    } catch (error) {
      if (!(error instanceof MoldauError)) throw error;
      return error.message;
    }
  }
  return undefined;
}

/** Gives a node's connections to other nodes the new certificates of their listeners. The caller closes the results. */
export function renewOwnConnections(
  { brokers, controllers }: NodeSecurity,
  options: Omit<ListenerTlsOptions, "listener">,
): ListenerTls[] {
  const { interBroker, controllerNames } = nodeListeners(options.config);
  const [controller = "CONTROLLER"] = controllerNames;
  const targets = [
    { security: brokers, listener: interBroker },
    { security: controllers, listener: controller },
  ];
  return targets.flatMap(({ security, listener }) => {
    if (security?.tls === undefined) return [];
    const { verifyHost = true } = security.tls;
    const setTls = ({ ca, cert, key, passphrase }: TlsServerOptions): void => {
      security.tls = {
        verifyHost,
        ...(ca === undefined ? {} : { ca }),
        ...(cert === undefined || key === undefined ? {} : { cert, key }),
        ...(passphrase === undefined ? {} : { passphrase }),
      };
    };
    const tls = new ListenerTls({ ...options, listener, use: "client" });
    tls.watch({ setTls });
    return [tls];
  });
}
