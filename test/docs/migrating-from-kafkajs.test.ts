import assert from "node:assert/strict";
import { test } from "node:test";
import * as moldau from "../../src/index.ts";
import { page, printed, programs } from "./migrating-from-kafkajs.fixture.ts";

test("every program of the page is known", () => {
  const sections = new Set(programs.map(({ section }) => section));
  assert.deepEqual([...sections], Object.keys(printed));
  for (const section of sections) {
    const clients = programs.filter((one) => one.section === section).map(({ client }) => client);
    assert.deepEqual(clients, ["kafkajs", "moldau"], section);
  }
});

/** Cells of our column, and our programs. */
function ourCode(): string {
  const cells = page
    .split("\n")
    .filter((line) => line.startsWith("| "))
    .map((line) => line.split(" | ").at(-1) ?? "");
  const blocks = programs.filter(({ client }) => client === "moldau").map(({ code }) => code);
  return [...cells, ...blocks].join("\n");
}

test("every call that the page names is there", () => {
  const owners: Readonly<Record<string, object>> = {
    admin: moldau.Admin.prototype,
    kafka: moldau.Kafka.prototype,
    consumer: moldau.Consumer.prototype,
  };
  let calls = 0;
  for (const [, owner = "", name = ""] of ourCode().matchAll(/\b(admin|kafka|consumer)\.(\w+)/g)) {
    if (owner === "kafka" && name === "admin") continue;
    assert.ok(name in (owners[owner] ?? {}), `${owner}.${name}`);
    calls++;
  }
  assert.ok(calls > 50);
});
