import assert from "node:assert/strict";
import { test } from "node:test";
import type { OverviewSample } from "../../src/tools/console/shared/live-api.ts";
import { letter, markTopic } from "../client/dead-letters.fixture.ts";
import { ConsoleCluster } from "./console.fixture.ts";

test("the overview names the groups with dead letters until those are discarded", async () => {
  await using cluster = await ConsoleCluster.start();
  const { kafka } = cluster;
  await kafka.admin.createTopics([{ name: "orders" }, { name: "dead" }]);
  const letters = [
    letter({ offset: 1 }),
    letter({ offset: 2 }),
    letter({ offset: 1, group: "audit" }),
  ];
  await kafka.producer().sendAll("dead", letters);
  for (const group of ["audit", "billing"]) await markTopic(kafka, { group, topic: "dead" });
  const client = await cluster.startConsole();
  const textOf = ({ warnings }: OverviewSample): string =>
    warnings
      .flatMap(({ title, why }) => (/dead letter/.test(title) ? `${title}. ${why}` : []))
      .join();
  const untilShown = async (text: RegExp): Promise<void> => {
    let samples = 0;
    const isLast = (sample: OverviewSample): boolean => text.test(textOf(sample)) || ++samples > 40;
    assert.match(textOf((await client.events("/api/live", "overview", isLast)).at(-1)!), text);
  };
  await untilShown(/^Group billing has 2 dead letters\. .* of audit too\.$/);
  await kafka.admin.discardDeadLetters("billing", { all: true });
  await untilShown(/^Group audit has 1 dead letter\. .* process\.$/);
  await kafka.admin.discardDeadLetters("audit", { all: true });
  await untilShown(/^$/);
});
