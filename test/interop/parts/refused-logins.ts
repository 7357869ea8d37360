import assert from "node:assert/strict";
import { join } from "node:path";
import { cases } from "../../security/cases.ts";
import { outcomesOf, prepareUsers } from "../../security/outcomes.ts";
import { expectedOutcomes } from "../../security/expected.ts";
import { listeners, prepareTarget, type ListenerName } from "../../security/target.ts";
import { startKafkaForTest } from "../kafka.ts";
import type { PartWithOwnBrokers } from "../part.ts";
import { freePort } from "../processes.ts";

const name = "refused-logins";

/** The outcomes of all cases at an Apache Kafka that is started in this folder. */
export async function outcomesOfKafka(folder: string): Promise<ReadonlyMap<string, string>> {
  const ports: Partial<Record<ListenerName, number>> = {};
  for (const listener of Object.keys(listeners) as ListenerName[])
    ports[listener] = await freePort();
  const controllerPort = await freePort();
  const own = ports.own ?? 0;
  const prepared = prepareTarget(folder, ports as Record<ListenerName, number>, controllerPort);
  const broker = await startKafkaForTest({
    dataDir: join(folder, "data"),
    logPath: join(folder, "kafka.log"),
    port: own,
    controllerPort,
    settings: prepared.settings,
    runtimeArgs: [`-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${prepared.allowedUrls}`],
  });
  try {
    return await outcomesOf(cases, await prepareUsers(prepared.target));
  } finally {
    await broker.stop();
  }
}

export const refusedLoginsPart: PartWithOwnBrokers = {
  name,
  about: "Apache Kafka answers the refused logins of test/security as Moldau does",
  ownBrokers: true,
  async run({ report, scratch }) {
    const startMs = performance.now();
    const found = await outcomesOfKafka(scratch);
    try {
      assert.deepEqual(Object.fromEntries(found), Object.fromEntries(expectedOutcomes()));
      report.pass(name, `${found.size} cases`, performance.now() - startMs);
    } catch (error) {
      report.fail(name, "the answers differ", String(error));
    }
  },
};
