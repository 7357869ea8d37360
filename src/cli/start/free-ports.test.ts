import assert from "node:assert/strict";
import { test } from "node:test";
import { freePorts } from "./free-ports.ts";

test("no port is given out twice, although nothing listens on it yet", async () => {
  const ports = new Set<number>();
  for (let i = 0; i < 250; i++) {
    const first = await freePorts(3);
    for (const port of [first, first + 1, first + 2]) {
      assert.ok(!ports.has(port), `port ${port} was given before`);
      ports.add(port);
    }
  }
});
