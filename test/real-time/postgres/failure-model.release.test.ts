/** Runs each episode with each set-up of the manual, and with the limit that its pools had in version 0.6.0. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, test } from "node:test";
import { closeWhenSilent } from "../../../src/libraries/postgres/index.ts";
import {
  DRIVERS,
  writeDriverPrograms,
  type DriverModule,
  type Places,
} from "./driver-programs.fixture.ts";
import {
  checkEpisode,
  EPISODES,
  formerLimit,
  SILENT_MS,
  type OpenProgram,
} from "./failure-model.fixture.ts";
import { postgresForFile } from "./server.fixture.ts";

const folder = await writeDriverPrograms();
const drivers = [...Object.keys(DRIVERS).filter((name) => name !== "pglite"), "drizzle_postgres"];

for (const [index, driver] of drivers.entries()) {
  const { open } = (await import(join(folder, `${driver}.ts`))) as DriverModule;
  const withLimit =
    (limit: Places["limit"] & {}): OpenProgram =>
    (places) =>
      open({ ...places, limit });

  describe(driver, { concurrency: 6 }, async () => {
    // Each episode makes a database. The files of one server for all drivers would take too long to delete.
    const postgres = await postgresForFile({ settings: { max_connections: "200" } });
    const current = { postgres, open: withLimit((socket) => closeWhenSilent(socket, SILENT_MS)) };
    for (const [number, [name, episode]] of Object.entries(EPISODES).entries())
      test(`judges ${name}`, async () => {
        await checkEpisode(current, episode, 100 * (index + 1) + number);
      });

    const former = { postgres, open: withLimit(formerLimit) };
    test("names the remedy for the former limit", async () => {
      const [remedy] = await checkEpisode(
        former,
        { ...EPISODES["a slow gateway"], isBad: true },
        index,
      );
      assert.match(remedy!, /closeWhenSilent/);
    });
    test("waits for a lock beyond the former limit", async () => {
      await checkEpisode(former, { ...EPISODES["a locked row"], timeoutMs: 30_000 }, index);
    });
  });
}
