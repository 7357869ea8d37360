/**
 * A service with the built package. It starts and stops a capture, or a profile, at each message of its parent, and answers when it has done so.
 */
import { writeFileSync } from "node:fs";
import { Session } from "node:inspector/promises";
import { z } from "zod";

const built = (entry) => import(new URL(`../../dist/${entry}/index.js`, import.meta.url).href);
const { connect } = await built("client");
const { capture, table } = await built("postgres");

const [bootstrap, database] = process.argv.slice(2);
const kafka = await connect(bootstrap);
const columns = {
  id: z.string(),
  customer_id: z.string(),
  restaurant_id: z.number(),
  status: z.string(),
  total: z.string(),
  is_gift: z.boolean(),
  address: z.string(),
  remark: z.string().nullable(),
  created_at: z.string(),
};
const inspector = new Session();
let running;

const steps = {
  start({ name, topic, partitions }) {
    const tables = [table(`public.${name}`, columns, { topic, partitions })];
    running = capture(kafka, { name, database, tables });
    running.done.catch((error) => {
      console.error(error);
      process.exit(1);
    });
  },
  stop: () => running.stop(),
  async startProfile() {
    inspector.connect();
    await inspector.post("Profiler.enable");
    await inspector.post("Profiler.start");
  },
  async stopProfile({ path }) {
    writeFileSync(path, JSON.stringify((await inspector.post("Profiler.stop")).profile));
    inspector.disconnect();
  },
};

process.on("disconnect", () => process.exit());
process.on("message", (message) => {
  void Promise.resolve(steps[message.step](message)).then(() => process.send("done"));
});
process.send("ready");
