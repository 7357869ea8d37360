import assert from "node:assert/strict";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import type { ConsoleClient } from "../console/console-client.fixture.ts";
import { createJob, deleteJob, JOURNAL, prepareForJobs, RESIDENT, runJob } from "./job.ts";
import type { Site } from "./site.ts";

const DAY_MS = 86_400_000;
/** Some things end in several stages, such as an expiry, a tombstone and the deletion of a file. */
const SUSPENDED_DAYS = [8, 8, 8, 4];
/**
 * The last jobs ran a month ago, and their offsets stay for 114 days. Compaction then waits for up to four recovery
 * points, and the nodes make one in a week.
 */
const IDLE_DAYS = [88, 8, 8, 8, 8];
const AWAKE_MS = 20_000;
const QUIET = "quiet";
const PAGES = ["/metrics", "/api/cluster", "/api/nodes", "/api/quotas", "/api/backup"];

/** The month in a string that has the name of a job. */
export function monthIn(text: string): number | undefined {
  const month = /month(\d+)job/.exec(text)?.[1];
  return month === undefined ? undefined : Number(month);
}

/** Months of changing jobs, beside one client and one page of the console that stay open. */
export class Year {
  readonly #site: Site;
  readonly #resident: Kafka;
  readonly #console: ConsoleClient;
  readonly #producer: ReturnType<Kafka["producer"]>;
  readonly #quiet: { close(): Promise<void> };
  readonly #reading: Promise<unknown>;
  readonly #quietValues: string[] = [];
  #journalUnread = 0;

  private constructor(site: Site, resident: Kafka, console_: ConsoleClient) {
    this.#site = site;
    this.#resident = resident;
    this.#console = console_;
    this.#producer = resident.producer({ compression: "lz4" });
    const quiet = resident.consume(QUIET, { group: QUIET });
    this.#quiet = quiet;
    this.#reading = quiet.forEach(({ value }) => void this.#quietValues.push(String(value)));
    void resident.consume(/^(month|journal)/, { group: "all" }).forEach(({ topic }) => {
      if (topic === JOURNAL) this.#journalUnread--;
    });
  }

  static async begin(site: Site): Promise<Year> {
    await site.start();
    await using operator = await site.connect("operator");
    await prepareForJobs(operator.admin);
    await operator.admin.createTopic({ name: QUIET, configs: { "retention.ms": -1 } });
    await operator.producer().send(QUIET, { value: "first" });
    const console_ = await site.startConsole();
    await console_.watch("/api/live");
    await console_.watch("/api/live?flow=1");
    return new Year(site, await site.connect(RESIDENT, RESIDENT), console_);
  }

  async passMonth(month: number, jobs: number): Promise<void> {
    // `join` makes flat strings, whose content a heap snapshot shows.
    const names = Array.from({ length: jobs }, (_, job) =>
      ["month", String(month).padStart(2, "0"), "job", job, "x"].join(""),
    );
    await Promise.all(names.map((name, index) => this.#runJob(name, index)));
    await this.#site.freezeNode(month);
    await this.#pass(0);
    // The records go to the bucket meanwhile.
    await this.#pass(2);
    for (const name of names) {
      const values: string[] = [];
      for await (const { value } of this.#resident.consume(name, {
        until: "end",
        from: "earliest",
      }))
        values.push(String(value));
      assert.deepEqual(values, ["plain", "committed", "resident"], name);
    }
    await Promise.all(names.map((name) => deleteJob(this.#resident.admin, name)));
    for (const days of SUSPENDED_DAYS) await this.#pass(days);
    assert.equal(this.#journalUnread, 0, "the journal must be read once");
  }

  /** Passes months without jobs, so that a count does not depend on whether the last month is compacted yet. */
  async settle(): Promise<void> {
    for (const days of IDLE_DAYS) await this.#pass(days);
  }

  /** Returns all that the quiet group has read, after a short restart in which one record arrives. */
  async restartQuietConsumer(): Promise<string[]> {
    await this.#quiet.close();
    await this.#reading;
    await this.#producer.send(QUIET, { value: "second" });
    await this.#pass(0.01);
    for await (const { value } of this.#resident.consume(QUIET, { group: QUIET, until: "end" }))
      this.#quietValues.push(String(value));
    return this.#quietValues;
  }

  /** Returns the producers that the console names after a new client has written. */
  async producersWith(newClient: string): Promise<string[]> {
    await using kafka = await this.#site.connect(newClient);
    await kafka.producer().send(QUIET, { value: "new" });
    await sleep(this.#site.world.clock, 3000);
    type Flow = { readonly producers: readonly { readonly clientId: string }[] };
    const [flow] = await this.#console.events<Flow>("/api/live?flow=1", "flow", () => true);
    return flow?.producers.map(({ clientId }) => clientId) ?? [];
  }

  /** Jobs take turns: one runs in the resident client, one closes its own client, and one crashes. */
  async #runJob(name: string, index: number): Promise<void> {
    await createJob(this.#resident.admin, name);
    const kafka = index % 3 === 0 ? this.#resident : await this.#site.connect(name, name);
    this.#journalUnread++;
    await runJob(kafka, name);
    await this.#producer.send(name, { value: "resident" });
    for (const path of [`topics/${name}`, `groups/${name}`])
      await this.#console.text(`/api/${path}`);
    if (index % 3 === 1) await kafka.close();
    if (index % 3 === 2) await leaveWorkOpen(kafka, name);
    if (kafka !== this.#resident) this.#site.world.host(name).kill();
  }

  async #pass(days: number): Promise<void> {
    const site = this.#site;
    await site.suspend(days * DAY_MS);
    await sleep(site.world.clock, AWAKE_MS);
    await site.untilWhole();
    await site.scrape();
    for (const path of PAGES) await this.#console.text(path);
  }
}

/** Resolves while the client is a member of a group, and has records and offsets in an open transaction. */
function leaveWorkOpen(kafka: Kafka, name: string): Promise<void> {
  const consumer = kafka.consume(name, { group: `${name}-crash`, commit: "manual" });
  return new Promise((resolve, reject) => {
    const endless = kafka.transaction(name, async (transaction) => {
      await consumer.poll(30_000);
      await transaction.send(JOURNAL, { value: "never committed" });
      await transaction.commitOffsets(consumer);
      resolve();
      await new Promise(() => undefined);
    });
    endless.catch(reject);
  });
}
