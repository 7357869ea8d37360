import { mkdirSync } from "node:fs";
import { runNodeTests } from "../node-tests.ts";
import type { PartWithOwnBrokers } from "../part.ts";

const name = "client-restart";
const files = ["test/client/restarts.test.ts"];

export const clientRestartPart: PartWithOwnBrokers = {
  name,
  about:
    "Moldau's client under Apache Kafkas that are stopped and killed while it produces and consumes",
  ownBrokers: true,
  files,
  async run(context) {
    mkdirSync(context.scratch, { recursive: true });
    const env = { MOLDAU_TEST_KAFKA_FOLDER: context.scratch };
    await runNodeTests(context.report, name, { files, env });
  },
};
