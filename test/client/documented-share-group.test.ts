import assert from "node:assert/strict";
import { test } from "node:test";
import { markedBlock } from "../../scripts/docs/marked-blocks.ts";
import { runProgram } from "./documented-program.fixture.ts";
import { configureShareGroup } from "./share-group.fixture.ts";
import { startTarget, uniqueName } from "./target.fixture.ts";

test("the share group in docs/reference/client-rules.md runs", async () => {
  await using target = await startTarget();
  const kafka = await target.connect();
  const [orders, group] = [uniqueName("documented-orders"), uniqueName("documented-mail")];
  await configureShareGroup(kafka, group);
  await kafka.close();
  const program = `
const orders = topic("${orders}", { key: "string", value: json(), partitions: 1 });
await kafka.admin.ensure(orders);
for (const id of ["order-1", "order-2", "order-3"]) {
  await kafka.producer().send(orders, { key: "ada", value: { id } });
}
const tries = {};
let ended = 0;
async function sendMail({ id }) {
  tries[id] = (tries[id] ?? 0) + 1;
  // The second record is sent successfully at its second delivery, the third one never.
  const isSent = id === "order-1" || (id === "order-2" && tries[id] === 2);
  if (isSent || tries[id] === 3) ended++;
  if (ended === 3) void mail.close({ drainMs: 10_000 });
  if (!isSent) throw new Error("no answer");
}
${markedBlock("share").replaceAll('"mail"', `"${group}"`)}
console.log(JSON.stringify(Object.entries(tries).toSorted()));
const { lag } = await kafka.admin.groupLag("${group}");
console.log(lag);
`;
  const output = await runProgram(target, program);
  assert.equal(output, '[["order-1",1],["order-2",2],["order-3",3]]\n0\n');
});
