// Starts the image, and runs the command in the arguments with the address of the broker.
// Later versions of testcontainers than 12.2.0 do not wait for the broker; see docker/README.md.
import { execFileSync } from "node:child_process";
import { KafkaContainer } from "@testcontainers/kafka";
import { Wait } from "testcontainers";

const [program, ...args] = process.argv.slice(2);
await using kafka = await new KafkaContainer("moldau:8.0.0")
  .withWaitStrategy(Wait.forLogMessage("Kafka Server started"))
  .withEnvironment({ KAFKA_LOG_FLUSH_INTERVAL_MS: "1000" })
  .start();
const address = `${kafka.getHost()}:${kafka.getMappedPort(9093)}`;
execFileSync(program, [...args, address], { stdio: "inherit" });
