import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { after, before, test } from "node:test";
import { DEAD_LETTER_PREFIX, json, topic, type Kafka } from "../../src/libraries/client/index.ts";
import { KitScene } from "./kit-scene.fixture.ts";

let scene: KitScene;
let kafka: Kafka;
const warnings: string[] = [];

before(async () => {
  scene = await KitScene.open();
  const logger = {
    debug() {},
    info() {},
    error() {},
    warn: (text: string) => void warnings.push(text),
  };
  kafka = await scene.connect({ logger });
});

after(() => scene[Symbol.asyncDispose]());

const noise = (bytes: number): Buffer => createHash("shake128", { outputLength: bytes }).digest();

async function work(group: string, share: AsyncDisposable, working: Promise<void>): Promise<void> {
  await scene.untilDone(kafka, group);
  await share[Symbol.asyncDispose]();
  await working;
}

/** Each reads a topic to its end, and fails at every record. */
const readers: Record<string, (name: string, deadLetter: string) => Promise<void>> = {
  consumer: (name, deadLetter) =>
    kafka
      .consume(topic(name, { value: json() }), { until: "end", onDecodeError: { deadLetter } })
      .forEach(() => undefined),
  "share-decoder": (group, deadLetter) => {
    const share = kafka.share(topic(group, { value: json() }), {
      group,
      deadLetter: false,
      onDecodeError: { deadLetter },
    });
    return work(
      group,
      share,
      share.forEach(() => undefined),
    );
  },
  worker: (group, deadLetter) => {
    const options = { group, order: "none", retry: { attempts: 1 }, deadLetter } as const;
    const worker = kafka.worker(group, options, () =>
      Promise.reject(new Error("no ".repeat(1000))),
    );
    return work(group, worker, worker.done);
  },
};

for (const [reader, read] of Object.entries(readers)) {
  for (const [size, value, limit, omits] of [
    ["above-1-MiB", noise(1_100_000), 2_000_000, "nothing"],
    ["compressible", Buffer.alloc(9000), 2000, "nothing"],
    ["barely-fitting", noise(1860), 2000, "origin"],
    ["barely-compressible", Buffer.concat([noise(1730), Buffer.alloc(900)]), 2000, "origin"],
    ["oversized", noise(9000), 2000, "content"],
  ] as const) {
    test(`the dead letter of a ${reader} for a record that is ${size} omits ${omits}`, async () => {
      const name = `${reader}-${size}`;
      const deadLetter = `${name}-dead`;
      await scene.queue(kafka, name);
      await kafka.admin.alterConfigs({ type: "topic", name }, { "max.message.bytes": 2_000_000 });
      await kafka.admin.createTopic({
        name: deadLetter,
        configs: { "max.message.bytes": limit, "retention.ms": -1 },
      });
      await scene.broker.topic(name).produce({ value, headers: { id: "7" } }, { value: "later" });
      warnings.length = 0;
      await read(name, deadLetter);

      const letters = await scene.broker.topic(deadLetter).records();
      assert.equal(letters.length, 2, "the next record must be read too");
      const letter = letters.find((found) => String(found.value) !== "later")!;
      assert.deepEqual(letter.value, omits === "content" ? null : value);
      const headers = new Map(
        Array.from(letter.headers, (found) => [found.key, String(found.value)]),
      );
      assert.equal(headers.get(`${DEAD_LETTER_PREFIX}topic`), name, "masks need the topic");
      const names = ["id", `${DEAD_LETTER_PREFIX}offset`, `${DEAD_LETTER_PREFIX}truncated`];
      assert.equal(
        names.map((header) => headers.get(header) ?? "-").join(" "),
        { nothing: "7 0 -", origin: "7 - -", content: "- 0 true" }[omits],
      );
      assert.equal(
        warnings.some((text) => text.includes("raise max.message.bytes")),
        omits !== "nothing",
      );
    });
  }
}
