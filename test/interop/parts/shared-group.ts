import assert from "node:assert/strict";
import { join } from "node:path";
import { connect, topic, Unprocessable } from "../../../src/libraries/client/index.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import type { PartWithOwnBrokers } from "../part.ts";

const name = "shared-group";
const TOPICS = ["paid", "shipped"];
const VALUES = ["1", "2", "3"];
const WAIT = { withinMs: 120_000, everyMs: 250 };

/** Each worker has its own client, gives up each record of its topic, and accepts its rerun. */
async function checkReruns(
  bootstrap: string,
  groupProtocol: "consumer" | "classic",
): Promise<void> {
  await using clients = new AsyncDisposableStack();
  const open = async () => clients.use(await connect(bootstrap, { logger: "silent" }));
  const kafka = await open();
  const group = `shop-${groupProtocol}`;
  const topics = TOPICS.map((one) => `${group}-${one}`);
  await kafka.admin.ensure(topics.map((one) => topic(one, { partitions: 1 })));
  const reruns: string[] = [];
  let letters = 0;
  for (const own of topics) {
    const options = {
      group,
      groupProtocol,
      onDeadLetter: () => {
        letters++;
      },
    };
    (await open()).worker(own, options, (record) => {
      if (!record.isRerun) throw new Unprocessable("a bug");
      reruns.push(`${own} ran ${record.topic} ${String(record.value)}`);
    });
  }
  const expected: string[] = [];
  for (const value of VALUES) {
    for (const own of topics) {
      await kafka.producer().send(own, { value });
      const count = expected.push(`${own} ran ${own} ${value}`);
      await eventually(nodeClock, "the record is a letter", () => letters === count, WAIT);
    }
  }
  await kafka.admin.rerunDeadLetters(group, { all: true });
  const isEmpty = async (): Promise<boolean> =>
    (await kafka.admin.deadLetters({ group })).causes.length === 0;
  await eventually(nodeClock, "no letter or request is left", isEmpty, WAIT);
  assert.deepEqual([reruns.toSorted(), letters], [expected.toSorted(), expected.length]);
}

export const sharedGroupPart: PartWithOwnBrokers = {
  name,
  about: "on Apache Kafka, workers of one group with different topics each get their own reruns",
  ownBrokers: true,
  async run({ start, scratch, report }) {
    const logPath = join(scratch, "kafka.log");
    const broker = await start("kafka", { dataDir: join(scratch, "kafka"), logPath });
    try {
      for (const protocol of ["consumer", "classic"] as const) {
        const title = `with the protocol ${protocol}, each rerun reaches the worker of its topic once`;
        await report.test(name, title, () => checkReruns(broker.bootstrap, protocol));
      }
    } finally {
      await broker.stop();
    }
  },
};
