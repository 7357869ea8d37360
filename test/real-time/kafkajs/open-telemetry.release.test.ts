import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";
import { testBroker } from "../../../src/testing/index.ts";
import { FROM_SOURCE, projectWith } from "./project.fixture.ts";

const KEYS = ["send 1", "send 2", "sendBatch", "transaction"];
const scope = "@opentelemetry/instrumentation-kafkajs";

for (const library of ["kafkajs", "moldau-kafkajs"] as const) {
  test(`OpenTelemetry's instrumentation traces each record of ${library} once`, async (t) => {
    await using broker = await testBroker({ network: "tcp" });
    await broker.topic("traced").create({ partitions: 1 });
    const { stdout } = await promisify(execFile)(
      process.execPath,
      [...FROM_SOURCE, "traced.cjs", broker.bootstrap],
      { cwd: await projectWith(t, library), signal: t.signal },
    );

    const spans = JSON.parse(stdout) as { scope: string; key?: string }[];
    assert.deepEqual(new Set(spans.map((span) => span.scope)), new Set([scope]));
    assert.deepEqual(
      spans.filter(({ key }) => key !== undefined),
      [
        ...KEYS.map((key) => ({ scope, kind: "PRODUCER", key })),
        ...KEYS.map((key) => ({ scope, kind: "CONSUMER", key, parent: key })),
        ...KEYS.map((key) => ({ scope, kind: "CONSUMER", key, link: key })),
      ],
    );
  });
}
