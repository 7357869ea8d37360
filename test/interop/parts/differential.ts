import { join } from "node:path";
import { nodePlatform } from "../../../src/platform/node/platform.ts";
import { groups } from "../../recordings/differential/groups.fixture.ts";
import { fileOf, recordingText } from "../../recordings/differential/recording.fixture.ts";
import { runScenarios, settingsAt } from "../../recordings/differential/runner.fixture.ts";
import { startKafkaForTest } from "../kafka.ts";
import type { PartWithOwnBrokers } from "../part.ts";
import { reservePorts } from "../../real-time/ports.fixture.ts";
import { confirmRecording } from "../recording.ts";

const name = "differential";

export const differentialPart: PartWithOwnBrokers = {
  name,
  ownBrokers: true,
  about: "Apache Kafka still answers valid and invalid requests as recorded",
  async run(context) {
    const ports = await reservePorts(["port", "controllerPort"]);
    const place = { ...ports, dataDir: join(context.scratch, "kafka") };
    const logPath = join(context.scratch, "kafka.log");
    const broker = await startKafkaForTest({ ...place, logPath, settings: settingsAt(place) });
    try {
      const found = await runScenarios(nodePlatform, place);
      for (const group of groups) {
        await confirmRecording(context, name, fileOf(group), recordingText(group, found));
      }
    } finally {
      await broker.kill();
    }
  },
};
