/** The outbox announces each transaction of pgbench, while relays, brokers and PostgreSQL fail. */
import { join } from "node:path";
import type { Product } from "../broker.ts";
import { Bank } from "../outbox/bank.ts";
import { checkPermissions } from "../outbox/permissions.ts";
import type { PartWithOwnBrokers } from "../part.ts";
import { startPgBouncer, startPostgres } from "../postgres.ts";
import { withThreeNodes } from "../three-nodes.ts";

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

function runOn(product: Product, folder: string): Promise<void> {
  return withThreeNodes({ product, folder, sessionMs: 6_000 }, async (kafka, nodes) => {
    await using primary = await startPostgres(join(folder, "postgres.log"));
    await using bouncer = await startPgBouncer(join(folder, "pgbouncer.log"), primary);
    await using bank = new Bank({
      product,
      folder,
      kafka,
      nodes,
      primary,
      bouncerUrl: bouncer.url,
    });
    for (const stage of STAGES) {
      const beganMs = performance.now();
      await bank[stage]();
      console.log(
        `# ${name} on ${product}, ${stage}: ${Math.round(performance.now() - beganMs)} ms`,
      );
    }
    console.log(`# ${name} on ${product}: ${await bank.close()}`);
  });
}

export const outboxPart: PartWithOwnBrokers = {
  name,
  about: "the outbox sends pgbench's history while relays, brokers and PostgreSQL are killed",
  ownBrokers: true,
  runsAlone: true,
  async run({ report, scratch }) {
    for (const product of ["moldau", "kafka"] as const) {
      const title = `kcat's output equals pgbench_history on three nodes of ${product}`;
      await report.test(name, title, () => runOn(product, join(scratch, product)));
    }
    await report.test(name, "on Apache Kafka, a relay needs five ACLs and no others", () =>
      checkPermissions(join(scratch, "permissions")),
    );
  },
};
