import { startVirtualTarget, type Target } from "./target.fixture.ts";

/** A broker that stops and restarts with its address and data. */
export interface RestartingBroker extends AsyncDisposable {
  readonly target: Target;
  start(): Promise<void>;
  /** Shuts the broker down. */
  stop(): Promise<void>;
  /** Ends its process without a shutdown, as SIGKILL does. */
  kill(): Promise<void>;
}

/** Data folder for the Apache Kafka brokers of these tests (`npm run task -- interop client-restart` sets it). */
const kafkaFolder = process.env["MOLDAU_TEST_KAFKA_FOLDER"] ?? "";

/** Starts a process of Apache Kafka if a folder is configured for it, and the test kit otherwise. */
export async function startRestarting(): Promise<RestartingBroker> {
  if (kafkaFolder !== "") {
    const { RestartingKafka } = await import("../real-time/client/restarting-kafka.fixture.ts");
    const kafka = await RestartingKafka.at(kafkaFolder);
    await kafka.start();
    return kafka;
  }
  const target = await startVirtualTarget();
  const { faults } = target.broker!;
  return {
    target,
    start: () => faults.start(),
    stop: () => faults.stop(),
    kill: () => faults.kill(),
    [Symbol.asyncDispose]: () => target.close(),
  };
}
