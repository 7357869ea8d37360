/** The live list of messages across interruptions. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { TailPositions } from "../../src/tools/console/messages/tail-position.ts";
import type { TailEvents } from "../../src/tools/console/shared/message-api.ts";
import type { ConsoleClient } from "./console-client.fixture.ts";
import { Features, jobs, ORDER } from "./pairs/features.fixture.ts";

/** A stream as a page reads it. */
class LiveList implements AsyncDisposable {
  readonly values: string[] = [];
  readonly rates: TailEvents["rate"][] = [];
  problems = 0;
  lastId = "";
  readonly #abort = new AbortController();
  readonly #reading: Promise<void>;

  constructor(console_: ConsoleClient, query = "", headers: Record<string, string> = {}) {
    this.#reading = this.#read(
      console_.fetch(`/api/live?tail=orders${query}`, { headers, signal: this.#abort.signal }),
    );
  }

  async #read(answer: Promise<Response>): Promise<void> {
    let text = "";
    const take = (chunk: string): void => {
      const events = (text + chunk).split("\n\n");
      text = events.pop() ?? "";
      for (const event of events) this.#take(event);
    };
    const { body } = await answer;
    await body
      ?.pipeThrough(new TextDecoderStream())
      .pipeTo(new WritableStream({ write: take }))
      .catch(() => undefined);
  }

  #take(event: string): void {
    const field = (name: string): string | undefined =>
      new RegExp(`^${name}: (.*)$`, "m").exec(event)?.[1];
    this.lastId = field("id") ?? this.lastId;
    const data: unknown = JSON.parse(field("data") ?? "null");
    if (field("event") === "problem") this.problems++;
    if (field("event") === "rate") this.rates.push(data as TailEvents["rate"]);
    if (field("event") !== "message") return;
    this.values.push(
      ...(data as TailEvents["message"]).map(({ value }) => value.decoded?.text ?? value.text),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#abort.abort();
    await this.#reading;
  }
}

/** Opens a list, lets it get these values, and closes it; returns the id of its last event. */
async function seen(
  features: Features,
  console_: ConsoleClient,
  values: readonly string[],
): Promise<string> {
  await using list = new LiveList(console_);
  await features.eventually("it has begun", () => list.rates.length > 0);
  await features.write(values);
  await features.eventually("it has them", () => list.values.length === values.length);
  return list.lastId;
}

test("a stream that is opened again has each message that was written meanwhile, once", async () => {
  await using features = await Features.start();
  await features.write(["old"]);
  const console_ = await features.console();
  for (const before of [[], ["shown"]]) {
    const id = await seen(features, console_, before);
    await features.write(jobs(300));
    // The page itself opens it with the id; a browser does so with the header and the first address, also after a restart.
    await using byPage = new LiveList(console_, `&after=${encodeURIComponent(id)}`);
    await using byBrowser = new LiveList(await features.console(), "&after=old", {
      "last-event-id": id,
    });
    await features.eventually(
      "both have them",
      () => byPage.values.length + byBrowser.values.length >= 600,
    );
    assert.deepEqual([byPage.values, byBrowser.values], [jobs(300), jobs(300)]);
  }
});

test("it also has those of a new partition, and of a topic that was created again", async () => {
  await using features = await Features.start();
  const { admin } = features.kafka;
  const console_ = await features.console();
  const id = await seen(features, console_, ["one", "two"]);
  const valuesAfter = async (): Promise<string[]> => {
    await using list = new LiveList(console_, "", { "last-event-id": id });
    await features.eventually("it has one", () => list.values.length > 0);
    return list.values;
  };
  await admin.createPartitions("orders", 2);
  await (
    await features.cluster.connect("new")
  )
    .producer()
    .send("orders", { value: "beside", partition: 1 });
  assert.deepEqual(await valuesAfter(), ["beside"]);
  await admin.deleteTopic("orders");
  await admin.createTopic({ name: "orders", partitions: 1 });
  await (await features.cluster.connect("again")).producer().send("orders", { value: "anew" });
  assert.deepEqual(await valuesAfter(), ["anew"]);
});

test("messages that it cannot show any more are counted or admitted", async () => {
  await using features = await Features.start();
  const console_ = await features.console();
  const id = await seen(features, console_, []);
  await features.write(jobs(3));
  await features.kafka.admin.deleteRecords([{ topic: "orders", partition: 0, before: 2 }]);
  await using list = new LiveList(console_, "", { "last-event-id": id });
  await using lost = new LiveList(console_, "&after=forgotten");
  await features.eventually(
    "both have begun",
    () => list.values.length > 0 && lost.rates.length > 0,
  );
  assert.deepEqual(
    [list.rates[0]?.skipped, list.values, lost.rates[0]?.isIncomplete],
    [2, ["job 2"], true],
  );
});

test("a burst is shown as far as a page keeps it, and the rest is counted with its offsets", async () => {
  await using features = await Features.start();
  await using list = new LiveList(await features.console());
  await features.eventually("it has begun", () => list.rates.length > 0);
  const sum = (name: "records" | "left") => list.rates.reduce((all, rate) => all + rate[name], 0);
  await features.write(jobs(60));
  await features.eventually("it has read them", () => sum("records") === 60);
  assert.deepEqual([list.values, list.rates.at(-1)?.offsets], [jobs(60), "0:0-59"]);
  await features.write(jobs(700));
  await features.eventually("it has read them", () => sum("records") === 760);
  assert.ok(sum("left") >= 200);
  assert.equal(list.values.length + sum("left"), 760);
});

test("a search continues with the message at which the registry was away", async () => {
  await using features = await Features.start({ schemas: true });
  const { encode } = await features.register("orders-value", ORDER);
  await using list = new LiveList(await features.console(), "&search=42");
  await features.eventually("it has begun", () => list.rates.length > 0);
  await features.stopRegistry();
  await features.write([encode({ id: 41 }), encode({ id: 42 })]);
  await features.eventually("it says so", () => list.problems > 0);
  await features.startRegistry();
  await features.eventually("it has the match", () => list.values.length > 0);
  assert.deepEqual(list.values, ['{"id":42}']);
});

test("a position that is too long for a header stays on the server", () => {
  const offsets = new Map(Array.from({ length: 5000 }, (_, partition) => [partition, 1e9]));
  const position = { topicId: "id", partitions: offsets.size, offsets };
  const positions = new TailPositions();
  assert.equal(positions.write(position, "stream"), "stream");
  assert.deepEqual(positions.read("stream"), position);
});
