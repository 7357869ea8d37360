import type { ClientPlatform } from "../../client/cluster/cluster-options.ts";
import { Kafka as Client } from "../../client/kafka.ts";
import type { SaslOptions } from "../../security/sasl/sasl-options.ts";
import type { KafkaConfig } from "./kafka-config.ts";

export async function openClient(
  config: KafkaConfig,
  options: {
    platform: ClientPlatform;
    metadataMaxAgeMs: number | undefined;
    rack: string | undefined;
    requestTimeoutMs: number;
  },
  signal: AbortSignal,
): Promise<Client> {
  const { brokers, clientId = "kafkajs", ssl, sasl } = config;
  const bootstrap = typeof brokers === "function" ? await brokers() : brokers;
  const login = sasl && ({ ...sasl, mechanism: sasl.mechanism.toUpperCase() } as SaslOptions);
  return Client.connect(
    { ...options, bootstrap, clientId, tls: ssl as boolean, sasl: login, pushMetrics: false },
    { patienceMs: 0, signal },
  );
}
