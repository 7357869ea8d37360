import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeAuthority } from "../src/platform/node/certificates.fixture.ts";
import type { Broker, Product } from "../test/interop/broker.ts";
import { startKafka } from "../test/interop/kafka.ts";
import { startMoldau } from "../test/interop/moldau.ts";
import { reservePort } from "../test/real-time/ports.fixture.ts";
import type { StartingFigure } from "./figures.ts";
import { consumerPerformance, producerPerformance, type LoadTarget } from "./java-load.ts";
import { costOf } from "./processes.ts";
import { createTopic } from "./running-figures.ts";

const TOPIC = "tls";
const HOST = "127.0.0.1";

interface Encrypted {
  readonly broker: Broker;
  /** Clients encrypt their connections. */
  readonly target: LoadTarget;
}

/** A broker with a listener for TLS beside the usual one, and its certificate. */
async function startEncrypted(product: Product, folder: string): Promise<Encrypted> {
  const authority = makeAuthority("Moldau benchmark");
  const { key, cert } = authority.issue({ commonName: "broker", names: [HOST] });
  const trusted = join(folder, "authority.pem");
  const own = join(folder, "broker.pem");
  writeFileSync(trusted, authority.cert);
  writeFileSync(own, key + cert);
  const [port, tlsPort, controllerPort] = [
    await reservePort(),
    await reservePort(),
    await reservePort(),
  ];
  const listeners = `PLAINTEXT://${HOST}:${port},SSL://${HOST}:${tlsPort},CONTROLLER://${HOST}:${controllerPort}`;
  const start = product === "kafka" ? startKafka : startMoldau;
  const broker = await start({
    dataDir: join(folder, "data"),
    logPath: join(folder, "log"),
    port,
    controllerPort,
    settings: {
      listeners,
      "advertised.listeners": listeners,
      "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL",
      "ssl.keystore.type": "PEM",
      "ssl.keystore.location": own,
    },
  });
  const properties = [
    "security.protocol=SSL",
    "ssl.truststore.type=PEM",
    `ssl.truststore.location=${trusted}`,
    // The first handshake of a virtual machine takes seconds when others use the processor.
    "socket.connection.setup.timeout.ms=60000",
    "socket.connection.setup.timeout.max.ms=60000",
  ];
  const config = join(folder, "client.properties");
  writeFileSync(config, properties.map((line) => `${line}\n`).join(""));
  return { broker, target: { bootstrap: `${HOST}:${tlsPort}`, config } };
}

const names = {
  produce: "TLS: produce 1 KB, 64 KB batches",
  produceCpu: "TLS: produce 1 KB: CPU",
  consume: "TLS: consume, just written",
  consumeCpu: "TLS: consume, just written: CPU",
} as const;

/** The loads of `produce-1k` and `consume`, with TLS 1.3. */
export const tlsFigure: StartingFigure = {
  kind: "starting",
  name: "tls",
  metrics: [
    { name: names.produce, unit: "MB/s", goal: { ratioAtLeast: 1 } },
    { name: names.produceCpu, unit: "CPU-s/GB", goal: { ratioAtMost: 1 } },
    { name: names.consume, unit: "MB/s", goal: { ratioAtLeast: 1 } },
    { name: names.consumeCpu, unit: "CPU-s/GB", goal: { ratioAtMost: 1 } },
  ],
  async measure(product, folder, scale) {
    const own = join(folder, "tls");
    mkdirSync(own, { recursive: true });
    const { broker, target } = await startEncrypted(product, own);
    const { pid } = broker.process;
    try {
      await createTopic(broker, TOPIC);
      const records = Math.round(1_000_000 * scale.factor);
      const half = Math.round(records / 2);
      const load = { topic: TOPIC, records, recordBytes: 1000, batchBytes: 65_536 };
      await producerPerformance(target, { ...load, records: half });
      const produced = await costOf(pid, () => producerPerformance(target, load));
      await consumerPerformance(target, { topic: TOPIC, records: half });
      const consumed = await costOf(pid, () =>
        consumerPerformance(target, { topic: TOPIC, records }),
      );
      return {
        [names.produce]: [produced.result.recordsPerSecond / 1000],
        [names.produceCpu]: [produced.cpu / (records / 1e6)],
        [names.consume]: [consumed.result.megabytesPerSecond],
        [names.consumeCpu]: [consumed.cpu / (consumed.result.megabytes / 1000)],
      };
    } finally {
      await broker.kill();
    }
  },
};
