/** One instance of a service with Moldau's worker. `../service.ts` describes the lines that it prints. */
import { pathToFileURL } from "node:url";

const [clone, kind, bootstrap, group, input, output] = process.argv.slice(2);
const { connect } = await import(pathToFileURL(`${clone}/dist/client/index.js`).href);
console.log("started");

const kafka = await connect(bootstrap);
const worker =
  kind === "transactional"
    ? kafka.worker(input, { group, transactional: true }, async ({ value }, { send }) => {
        console.log(`record ${value}`);
        await send(output, { value });
      })
    : kafka.worker(input, { group }, ({ value }) => console.log(`record ${value}`));
process.once("SIGTERM", () => worker.stop());
await worker.done;
await kafka.close();
