import assert from "node:assert/strict";
import { test } from "node:test";
import { commandLine, requestOf } from "./declaration.ts";
import { resetOffsets } from "./groups.ts";
import { createTopic, deleteRecords, restoreTopic } from "./topics.ts";

test("a request has the parameters of its route in the path, and the other fields in the body", () => {
  assert.deepEqual(requestOf(resetOffsets, { name: "a/b", shift: "-3" }), {
    method: "POST",
    path: "api/groups/a%2Fb/offsets",
    body: { shift: "-3" },
  });
});

test("a command line keeps values apart from flags", () => {
  assert.deepEqual(
    [
      commandLine(createTopic, { name: "a", partitions: 3, config: { b: "c d", e: "" } }, " -b x"),
      commandLine(resetOffsets, { name: "-a", shift: "-3", topics: ["b", "c:0"] }, " -b x"),
      commandLine(deleteRecords, { name: "a", partition: "0" }),
      commandLine(restoreTopic, { name: "a", groups: true, replace: false }),
    ],
    [
      "moldau topic create a -p 3 -c 'b=c d' -c e= -b x",
      "moldau group reset --shift=-3 -t b -t c:0 -b x -- -a",
      "moldau record delete --before=latest a:0",
      "moldau topic restore a --groups",
    ],
  );
});
