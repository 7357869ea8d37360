import { join } from "node:path";
import type { PartWithOwnBrokers } from "../part.ts";

const name = "live";

/** `test/real-time/live/faults.release.test.ts` plays the same scenario on Moldau. */
export const livePart: PartWithOwnBrokers = {
  name,
  about: "live views in Chromium behind nginx, while web servers and Apache Kafka are killed",
  ownBrokers: true,
  runsAlone: true,
  async run({ report, scratch }) {
    // The other parts should not wait for Playwright to load.
    const { playScenario } = await import("../../real-time/live/scenario.fixture.ts");
    await report.test(name, "all pages equal kcat's output on three nodes of Apache Kafka", () =>
      playScenario({
        product: "kafka",
        folder: join(scratch, "cluster"),
        print: (line) => console.log(`# ${name}: ${line}`),
      }),
    );
  },
};
