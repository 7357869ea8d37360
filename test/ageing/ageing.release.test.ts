import assert from "node:assert/strict";
import { test } from "node:test";
import { liveMemory } from "../../src/common/core/live-memory.fixture.ts";
import { promisesSettled } from "../../src/common/platform/simulated/clock.ts";
import { fetchRequest, fetchResponse } from "../../src/common/protocol/messages/fetch.ts";
import { apiCall } from "../../src/common/wire/api-call.ts";
import { BOUNDED_KINDS, NAME_CACHES } from "./bounded-kinds.ts";
import { Census, growingKinds } from "./census.ts";
import { countFiles } from "./file-census.ts";
import { countHeap } from "./heap-census.ts";
import { Site } from "./site.ts";
import { monthIn, Year } from "./year.ts";

const MONTHS = 12;
const QUARTER_MONTHS = 3;
const JOBS = 18;
/** Each of the three nodes may remember the last name that it has used for something. */
const OLD_MONTHS_MAX = 3;

const fetchCall = apiCall(fetchRequest, fetchResponse);

/**
 * A node ends its abandoned fetch sessions when it creates the next one. Until then they keep their connections, so
 * the counts would depend on which nodes have had a new consumer since the last jobs.
 */
async function createFetchSessions(site: Site): Promise<void> {
  await using kafka = await site.connect("operator");
  const { cluster } = kafka;
  const options = { timeoutMs: 30_000 };
  for (const id of cluster.brokers.keys()) {
    const connection = await cluster.connectionTo(id, cluster.deadline(options));
    const { sessionId } = await connection.request(fetchCall, { sessionEpoch: 0 }, options);
    assert.notEqual(sessionId, 0);
    await connection.request(fetchCall, { sessionId, sessionEpoch: -1 }, options);
  }
}

/**
 * Some tables lose their rows in finalizers. Node serves only one `FinalizationRegistry` in each turn of the event
 * loop, and has several of its own, so this function adds one to the end of the queue and waits for it.
 */
async function runDueFinalizers(): Promise<void> {
  liveMemory();
  const pending = new Set(["last"]);
  const registry = new FinalizationRegistry<string>((name) => pending.delete(name));
  registry.register({}, "last", pending);
  while (pending.size > 0) {
    liveMemory();
    await promisesSettled();
  }
  // Without this later use, the registry itself could be collected.
  registry.unregister(pending);
}

/** The test must find these leaks, so that it cannot pass because a new version of Node has blinded it. */
class PlantedLeaks {
  readonly #numbers = new Set<number>();
  readonly #names: string[] = [];

  grow(month: number): void {
    this.#numbers.add(month);
    if (month <= OLD_MONTHS_MAX + 1) this.#names.push(["month", month, "job"].join(""));
  }
}

test("after a year of changing clients, all tables and files are back at their levels", async () => {
  const site = new Site();
  const { clock } = site.world;
  const year = await clock.wait(Year.begin(site));
  const planted = new PlantedLeaks();
  const quarters: Census[] = [];
  let oldNames = new Census();
  for (let month = 1; month <= MONTHS; month++) {
    await clock.wait(year.passMonth(month, JOBS));
    planted.grow(month);
    if (month % QUARTER_MONTHS !== 0) continue;
    await clock.wait(year.settle());
    await clock.wait(createFetchSessions(site));
    await runDueFinalizers();
    const { counts, labels } = await countHeap((text) => {
      const named = monthIn(text);
      return named !== undefined && named <= month - QUARTER_MONTHS ? named : undefined;
    });
    await countFiles(site, counts);
    quarters.push(counts);
    oldNames = labels;
  }
  assert.deepEqual(site.errors, []);
  assert.deepEqual(await clock.wait(year.restartQuietConsumer()), ["first", "second"]);
  assert.ok((await clock.wait(year.producersWith("newcomer"))).includes("newcomer"));
  const growing = [...growingKinds(quarters)]
    .filter(
      ([kind, counts]) =>
        !BOUNDED_KINDS.some(
          ({ kinds, countMax }) => kinds.test(kind) && counts.at(-1)! <= countMax,
        ),
    )
    .map(([kind, counts]) => `${kind}: ${counts.join(", ")}`);
  const keepingNames = oldNames
    .kinds()
    .filter((path) => oldNames.of(path) > OLD_MONTHS_MAX && !NAME_CACHES.test(path))
    .map((path) => path.replace(/.* > (?=PlantedLeaks)/, ""));
  assert.deepEqual(
    { growing, keepingNames },
    {
      growing: ["rows of PlantedLeaks.#numbers: 3, 6, 9, 12"],
      keepingNames: ["PlantedLeaks.#names"],
    },
  );
});
