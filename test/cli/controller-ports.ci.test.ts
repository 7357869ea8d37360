/** A failed connection to a controller's port gets no advice about brokers. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { ALONE } from "./damage.fixture.ts";
import { Machines } from "./machines.fixture.ts";

test("a dead or mistaken port of a controller is named as such", async () => {
  using machines = new Machines();
  await machines.start(1, ...ALONE);
  const cases = [
    ["--bootstrap-controller one:9099", /MLD3001/, /no controller answers.*this controller runs/s],
    ["-b one:9093", /MLD3004/, /port of a controller; give -b the port of a broker/],
    ["-b one:9099", /MLD3001/, /no broker answers.*moldau dev/s],
  ] as const;
  for (const command of ["cluster health", "quorum describe"]) {
    for (const [address, ...patterns] of cases) {
      const { code, stderr } = await machines.run(`${command} ${address}`);
      assert.equal(code, 1, stderr);
      for (const pattern of patterns) assert.match(stderr, pattern);
    }
  }
});
