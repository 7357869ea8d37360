import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { untilStarted } from "../broker.ts";
import { javaConnectClassPath } from "../cache.ts";
import { startConnectProgram } from "../connect-programs.ts";
import { runNodeTests } from "../node-tests.ts";
import type { Context, Part } from "../part.ts";
import { reservePort } from "../../real-time/ports.fixture.ts";
import { testMirrorMaker } from "./mirror-maker.ts";

const name = "connect";
const files = ["test/real-time/browser/connectors.interop.test.ts"];

/** The settings of a worker with its topics on the broker under test. */
function workerSettings(bootstrap: string, url: string): string {
  const converter = "org.apache.kafka.connect.json.JsonConverter";
  const topics = ["offset", "config", "status"].flatMap((kind) => [
    `${kind}.storage.topic=connect-${kind}`,
    `${kind}.storage.replication.factor=1`,
  ]);
  return [
    `bootstrap.servers=${bootstrap}`,
    `listeners=${url}`,
    "group.id=connect",
    `key.converter=${converter}`,
    `value.converter=${converter}`,
    ...topics,
    "offset.storage.partitions=1",
    "status.storage.partitions=1",
  ].join("\n");
}

async function testWorker({ broker, report, scratch }: Context): Promise<void> {
  const classPath = await javaConnectClassPath();
  const url = `http://127.0.0.1:${await reservePort()}`;
  const settings = join(scratch, "connect.properties");
  writeFileSync(settings, workerSettings(broker.bootstrap, url));
  const worker = startConnectProgram("cli.ConnectDistributed", [settings], {
    classPath,
    cwd: scratch,
  });
  try {
    await untilStarted(worker, async () => {
      const response = await fetch(`${url}/connectors`).catch(() => undefined);
      return response?.ok;
    });
    await runNodeTests(report, name, {
      files,
      env: { MOLDAU_TEST_CONNECT: url, MOLDAU_TEST_CONNECT_BOOTSTRAP: broker.bootstrap },
    });
  } finally {
    await worker.stop("SIGTERM", 10_000);
  }
}

export const connectPart: Part = {
  name,
  about: "Kafka Connect's worker, its connectors in the console, and a move with MirrorMaker 2",
  files,
  async run(context) {
    await testWorker(context);
    await testMirrorMaker(context);
  },
};
