/** Starts its relay at one message and stops it at the next. It reports each time that it is idle. */
import { once } from "node:events";
import pg from "pg";
import { openContestant, type Name } from "./contestants.ts";

const [name, bootstrap = "", connectionString, baseline] = process.argv.slice(2);
const contestant = await openContestant(
  name as Name,
  { bootstrap, baseline },
  new pg.Pool({ connectionString, idleTimeoutMillis: 0 }),
);
process.on("disconnect", () => process.exit());
for (;;) {
  process.send?.("idle");
  await once(process, "message");
  const stop = new AbortController();
  process.once("message", () => stop.abort());
  await contestant.relay(stop.signal);
}
