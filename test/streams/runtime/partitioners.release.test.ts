import { test } from "node:test";
import * as fc from "fast-check";
import { checkJoin, JOINS } from "./partitioners.fixture.ts";

const count = fc.constantFrom(3, 1, 2, 3, 4);
const side = fc.oneof(
  { weight: 3, arbitrary: fc.tuple(count, fc.constantFrom("python", "java", "custom")) },
  fc.tuple(count, fc.constant("java"), fc.constant("python")),
  fc.tuple(count, fc.constant("python"), fc.constant("java")),
);

for (const join of JOINS) {
  test(`the results of "${join}" do not depend on partitioners and partition counts`, () =>
    fc.assert(
      fc.property(
        fc.record({
          left: side,
          right: side,
          startsEmpty: fc.boolean(),
          instances: fc.constantFrom(1, 2),
          hasJsonKeys: fc.boolean(),
        }),
        async (given) => {
          await checkJoin({ join, ...given });
        },
      ),
      { numRuns: 16, endOnFailure: true },
    ));
}

for (const join of JOINS) {
  test(`the results of "${join}" stay right when topics from librdkafka grow under two instances`, async () => {
    await checkJoin({ join, left: [2, "python"], right: [2, "python"], grows: true, instances: 2 });
  });
}

test("topics with two different custom partitioners are joined", async () => {
  await checkJoin({ join: "lookup", left: [2, "custom"], right: [2, "shifted"], instances: 2 });
});
