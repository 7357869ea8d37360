import { describeDifference } from "../differential/compare.ts";
import { groups } from "../differential/groups.ts";
import { explain } from "../differential/known-differences.ts";
import { startPair } from "../differential/pair.ts";
import { compareAll } from "../differential/runner.ts";
import type { PartWithOwnBrokers } from "../part.ts";

const name = "differential";

export const differentialPart: PartWithOwnBrokers = {
  name,
  ownBrokers: true,
  isOptional: true,
  about: "Apache Kafka and Moldau get the same requests, and their responses are compared",
  async run(context) {
    const pair = await startPair(context.scratch, (...args) => context.start(...args));
    try {
      for (const group of groups) {
        await context.report.test(name, group.name, async () => {
          const { requests, differences } = await compareAll(pair, group.scenarios);
          const unexplained = differences.filter((difference) => explain(difference) === undefined);
          if (unexplained.length > 0) {
            throw new Error(unexplained.map(describeDifference).join("\n"));
          }
          console.log(`# ${name}: ${requests} requests, ${differences.length} known differences`);
        });
      }
    } finally {
      await pair.stop();
    }
  },
};
