/** The outbox's relays and workers do their work once, while they, the brokers and PostgreSQL fail. */
import { join } from "node:path";
import { Bank } from "../outbox/bank.ts";
import { Billing } from "../outbox/billing.ts";
import { checkPermissions } from "../outbox/permissions.ts";
import { withSurroundings } from "../outbox/surroundings.ts";
import type { PartWithOwnBrokers } from "../part.ts";

const name = "outbox";
const STAGES = [
  "open",
  "killRelays",
  "pauseRelays",
  "killBrokers",
  "crashDatabase",
  "crashAsynchronousDatabase",
  "promoteStandby",
] as const;

const WORKER_STAGES = [
  "open",
  "killInstances",
  "freezeInstances",
  "killBrokers",
  "crashDatabase",
  "promoteStandby",
] as const;

type Scene<Stage extends string> = AsyncDisposable &
  Record<Stage, () => Promise<void>> & { close(): Promise<string> };

/** Prints the time of each stage, and the figures of the audit. */
async function play<Stage extends string>(
  title: string,
  scene: Scene<Stage>,
  stages: readonly Stage[],
): Promise<void> {
  await using _ = scene;
  for (const stage of stages) {
    const beganMs = performance.now();
    await scene[stage]();
    console.log(`# ${title}, ${stage}: ${Math.round(performance.now() - beganMs)} ms`);
  }
  console.log(`# ${title}: ${await scene.close()}`);
}

export const outboxPart: PartWithOwnBrokers = {
  name,
  about: "the outbox sends pgbench's history while relays, brokers and PostgreSQL are killed",
  ownBrokers: true,
  runsAlone: true,
  async run({ report, scratch }) {
    for (const product of ["moldau", "kafka"] as const) {
      const title = `kcat's output equals pgbench_history on three nodes of ${product}`;
      await report.test(name, title, () =>
        withSurroundings(product, join(scratch, product), (around) =>
          play(`${name} on ${product}`, new Bank(around), STAGES),
        ),
      );
    }
    await report.test(name, "on Apache Kafka, a relay needs five ACLs and no others", () =>
      checkPermissions(join(scratch, "permissions")),
    );
  },
};

export const outboxWorkerPart: PartWithOwnBrokers = {
  name: "outbox-worker",
  about: "the outbox's workers book each order once while they, brokers and PostgreSQL are killed",
  ownBrokers: true,
  runsAlone: true,
  async run({ report, scratch }) {
    const seed = Number(process.env["SEED"] ?? 1);
    for (const product of ["moldau", "kafka"] as const) {
      const title = `SQL's totals equal kcat's output on three nodes of ${product}`;
      await report.test(this.name, title, () =>
        withSurroundings(product, join(scratch, product), (around) =>
          play(
            `${this.name} on ${product}, seed ${seed}`,
            new Billing(around, seed),
            WORKER_STAGES,
          ),
        ),
      );
    }
  },
};
