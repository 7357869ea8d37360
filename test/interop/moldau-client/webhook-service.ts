/** The service of the part `webhooks`. It runs the example of the worker's guide as it stands. */
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { connect, json, RetryLater, topic, type Worker } from "../../../src/index.ts";
import { runWith } from "../../client/documented-program.fixture.ts";

const [bootstrap, partners] = process.argv.slice(2);
const names = {
  kafka: await connect(bootstrap!),
  hooks: topic("hooks", { key: "string", value: json() }),
  urlOf: (key: string) => `${partners}/${key}`,
  RetryLater,
};
const worker = (await runWith(names, `return ${markedBlock("worker-webhooks")}`)) as Worker;
await worker.done;
