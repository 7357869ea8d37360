import assert from "node:assert/strict";
import { reservePort } from "../../real-time/ports.fixture.ts";
import { KafkaTools } from "../kafka-tools.ts";
import type { PartWithOwnBrokers } from "../part.ts";
import { aclScenes } from "../tool-effects/acl-scenes.ts";
import { PORT_COUNT } from "../tool-effects/case-cluster.ts";
import { clusterScenes } from "../tool-effects/cluster-scenes.ts";
import { casesOf, compare } from "../tool-effects/comparison.ts";
import { changingCommands, checkFlags, manual } from "../tool-effects/flags.ts";
import { groupScenes } from "../tool-effects/group-scenes.ts";
import { recordScenes } from "../tool-effects/record-scenes.ts";
import { topicScenes } from "../tool-effects/topic-scenes.ts";

const name = "tool-effects";
const scenes = [...topicScenes, ...groupScenes, ...aclScenes, ...clusterScenes, ...recordScenes];

export const toolEffectsPart: PartWithOwnBrokers = {
  name,
  about: "each kafka-* command that changes something leaves the same state as Kafka's tool",
  ownBrokers: true,
  async run({ report, scratch }) {
    await using tools = new KafkaTools();
    const cases = scenes.flatMap(casesOf);
    for (const tool of new Set(changingCommands.map((command) => command.name.replace(/ .*/, ""))))
      await report.test(name, `each flag of ${tool} has a case or is listed as missing`, () =>
        checkFlags(tools, tool, cases),
      );
    await report.test(name, "the manual lists each difference", () => {
      const text = manual().replaceAll(/\s+/g, " ");
      const phrases = scenes.flatMap(({ differs = {} }) => Object.keys(differs));
      assert.deepEqual(
        phrases.filter((phrase) => !text.includes(phrase)),
        [],
      );
      return Promise.resolve();
    });
    const firstPort = await reservePort(PORT_COUNT);
    for (const given of cases)
      await report.test(name, `${given.scene.tool} ${given.line}`, () =>
        compare(tools, { firstPort, folder: scratch, startMs: Date.now() }, given),
      );
  },
};
