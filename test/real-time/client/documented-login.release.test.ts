import assert from "node:assert/strict";
import { test } from "node:test";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { connect } from "../../../src/index.ts";
import { runWith } from "../../client/documented-program.fixture.ts";
import { passwords } from "../../client/secured-target.fixture.ts";
import { startSecuredBroker } from "./secured-broker.fixture.ts";

test("the login in docs/develop/client.md works", async (t) => {
  const broker = await startSecuredBroker();
  t.after(() => broker.close());
  const login = markedBlock("login")
    .replace("kafka.example.com:9093", broker.bootstrap.saslTls)
    .replace('"shop"', '"alice"');
  const names = {
    connect,
    readFileSync: () => broker.ca,
    process: { env: { KAFKA_PASSWORD: passwords.alice } },
  };
  const program = `${login}\ntry { return await kafka.admin.listTopics(); } finally { await kafka.close(); }`;
  assert.ok(Array.isArray(await runWith(names, program)));
});
