import assert from "node:assert/strict";
import { test } from "node:test";
import { consoleMasks } from "../../../src/tools/cli/console/console-masks.ts";
import { json } from "../../../src/libraries/client/topics/codec.ts";
import { topic } from "../../../src/libraries/client/topics/topic.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { streams } from "../../../src/libraries/streams/index.ts";
import { Features } from "../../console/pairs/features.fixture.ts";

const customers = topic("customers", { key: "string", value: json<{ email: string }>() });

test("the state, dead letters and last error of a program do not show a hidden field", async () => {
  await using features = await Features.start();
  const { cluster, kafka } = features;
  await kafka.admin.ensure(customers);
  await kafka.admin.createTopic({ name: "dead", config: { "retention.ms": -1 } });
  for (const email of ["PRIVATE-valid", "PRIVATE-before", "PRIVATE-after"]) {
    await kafka.producer().send(customers, { key: "1", value: { email } });
  }
  for (const app of [streams("skips", { onError: { deadLetter: "dead" } }), streams("fails")]) {
    app
      .stream(customers)
      .filter(({ email }) => failAt("PRIVATE-before", email))
      .keyBy("by-email", ({ email }) => email)
      .filter(({ email }) => failAt("PRIVATE-after", email))
      .count("counts");
    const running = await app.start(kafka);
    running.ended.catch(() => undefined);
    cluster.defer(() => running.close().catch(() => undefined));
  }
  const open = await cluster.startConsole();
  const masked = await cluster.startConsole({
    hidden: consoleMasks({ mask: ["cust*:value.email"] }),
  });
  const topics = ["skips-counts-changelog", "skips-by-email-repartition", "dead", "fails-status"];
  const paths = topics.flatMap((name) =>
    ["", ".ndjson", ".csv", "?search=private"].map((form) => `/api/topics/${name}/messages${form}`),
  );
  for (const path of [...paths, "/api/streams", "/api/streams/fails"]) {
    await eventually(cluster.clock, `${path} has the field`, async () =>
      hasField(await open.text(path)),
    );
    const response = await masked.fetch(path);
    assert.equal(response.status, 200, path);
    assert.equal(hasField(await response.text()), false, path);
  }
});

function failAt(invalid: string, email: string): boolean {
  if (email === invalid) throw new Error(`${email} is not valid`);
  return true;
}

/** State is binary, so the console sends it in Base64. */
function hasField(response: string): boolean {
  const decoded = response.split(/[",]/).map((word) => Buffer.from(word, "base64").toString());
  return [response, ...decoded].some((text) => text.includes("PRIVATE"));
}
