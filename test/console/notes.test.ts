/** Descriptions and labels of topics, which all consoles of a cluster share. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { TopicNoteChange } from "../../src/tools/console/shared/topic-note.ts";
import type { ConsoleClient } from "./console-client.fixture.ts";
import { ConsoleCluster } from "./console.fixture.ts";

async function put(at: ConsoleClient, topic: string, note: unknown): Promise<readonly unknown[]> {
  const { status, value } = await at.ask("PUT", `/api/topics/${topic}/note`, note);
  return [status, value];
}

function noteOf(at: ConsoleClient, topic: string): Promise<TopicNoteChange> {
  return at.get(`/api/topics/${topic}/note`);
}

test("changes beyond the limits, of a read-only console, or over those of others are refused", async () => {
  await using cluster = await ConsoleCluster.start();
  const { kafka } = cluster;
  await kafka.admin.createTopic({ name: "clicks", partitions: 1 });
  const console_ = await cluster.startConsole();
  const readOnly = await cluster.startConsole({ isReadOnly: true });
  const first = await noteOf(console_, "clicks");
  assert.deepEqual(first, { description: "", labels: [], noteOffset: -1 });
  const note = { ...first, labels: ["web", "web", " "] };
  const [status, saved] = await put(console_, "clicks", note);
  assert.equal(status, 200);
  assert.deepEqual((saved as TopicNoteChange).labels, ["web"]);
  assert.equal((await put(console_, "clicks", note))[0], 409);
  assert.equal((await put(readOnly, "clicks", saved))[0], 403);
  assert.equal((await put(console_, "missing", note))[0], 404);
  for (const wrong of [
    { description: "x".repeat(10_001) },
    { labels: Array.from({ length: 21 }, (_, at) => `l${at}`) },
    { labels: ["x".repeat(41)] },
    { labels: "web" },
    { description: null },
    { noteOffset: "1" },
  ]) {
    const [refused] = await put(console_, "clicks", { ...(saved as object), ...wrong });
    assert.equal(refused, 400, JSON.stringify(wrong).slice(0, 80));
  }
  const empty = { ...(saved as TopicNoteChange), labels: [] };
  assert.deepEqual((await put(console_, "clicks", empty))[1], first);
  // What another program writes there does no harm.
  await kafka.producer().send("_moldau_topic_notes", { key: "clicks", value: "{" });
  assert.equal((await put(console_, "clicks", note))[0], 409);
  assert.deepEqual((await noteOf(console_, "clicks")).labels, []);
});

test("the first request after a start has the note", async () => {
  await using cluster = await ConsoleCluster.start();
  await cluster.kafka.admin.createTopic({ name: "clicks", partitions: 1 });
  const note = { description: "From the web.", labels: ["web"], noteOffset: -1 };
  await put(await cluster.startConsole(), "clicks", note);
  assert.deepEqual(await noteOf(await cluster.startConsole(), "clicks"), {
    ...note,
    noteOffset: 0,
  });
});
