/** The group of a capture in the commands about groups. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { noteReport } from "../console/captures.fixture.ts";
import { checkListing } from "./output.fixture.ts";
import { Session } from "./session.fixture.ts";

const ON_TERMINAL = { printsToTerminal: true, showsProgress: true, env: { NO_COLOR: "1" } };
let moldau: Session;

before(async () => {
  moldau = await Session.open();
  const kafka = await moldau.target.connect();
  const copy = { topic: "public.orders", rows: 5000, estimatedRows: 20_000, tablesLeft: 2 };
  await noteReport(kafka, "shop", { state: "copying", copy, retainedBytes: 2048 });
  const timeMs = kafka.cluster.platform.clock.nowMs() - 3_600_000;
  await noteReport(kafka, "crm", { timeMs, progressMs: timeMs, error: "no\u001b[31m\nroute" });
});
after(() => moldau.close());

test("group describe shows the report of a capture instead of members and lag", async () => {
  assert.equal(
    await moldau.ok(["group", "describe", "shop.capture", "crm.capture"], ON_TERMINAL),
    `shop.capture  copying, healthy  capture shop of moldau/postgres

Retained log: 2.0 KiB
Copy of public.orders: 5000 rows of about 20000, 2 tables left

crm.capture  silent, not healthy  capture crm of moldau/postgres

Retained log: unknown
Last error: no [31m route
No instance has reported for 60 minutes. The database retains its log meanwhile.
Start the program, or read its log if it runs. To remove the capture, drop its publication and its replication slot, and delete its group.
`,
  );
});

test("group list has the state of each capture, and both commands print their declared fields", async () => {
  assert.match(
    await moldau.ok(["group", "list"], ON_TERMINAL),
    /crm\.capture .* silent\nshop\.capture .* copying\n/,
  );
  for (const line of ["group list", "group describe shop.capture crm.capture"])
    await checkListing(line, (words) => moldau.ok(words.split(" ")));
});

test("deleting the group of a capture warns of its slot", async () => {
  const { stdout, stderr } = await moldau.run(["group", "delete", "shop.capture", "--dry-run"]);
  assert.match(
    stdout + stderr,
    /capture shop stores its position in shop\.capture.*replication slot/,
  );
});
