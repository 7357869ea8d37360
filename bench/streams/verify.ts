import assert from "node:assert/strict";
import type { Kafka } from "../../src/libraries/client/index.ts";
import { planOf, titleOf, WINDOWS } from "./input.ts";
import type { Job } from "./job.ts";

interface Sampled {
  readonly user: string;
  readonly time: number;
  readonly text: string;
}

interface Count {
  start: number;
  end: number;
  value: number | null;
}

/** Checks that the committed results of a sample of users are those of the committed input, so that no figure is of wrong work. */
export async function verifyResults(kafka: Kafka, job: Job): Promise<void> {
  const offsets = await kafka.admin.groupOffsets(job.name, { requireStable: true });
  const [furthest] = offsets
    .filter(({ topic }) => topic === job.clicks)
    .sort((a, b) => b.offset - a.offset);
  assert.ok(furthest !== undefined && furthest.offset > 0, `${job.name} has committed nothing`);
  // Few records of a foreign-key join may have a result, so its sample is larger.
  const suffix = job.load === "foreign-key" ? "0" : "00";
  const clicks = await sample(kafka, suffix, furthest);
  const results = await sample(kafka, suffix, {
    topic: job.name,
    partition: furthest.partition,
    offset: Infinity,
  });
  if (job.load === "foreign-key") return verifyViews(clicks, results);
  if (job.load === "join") {
    const expected = clicks.map(({ user, text }) =>
      JSON.stringify({ page: JSON.parse(text).page, plan: planOf(user) }),
    );
    assert.deepEqual(
      results.map(({ text }) => text),
      expected,
    );
    return;
  }
  const latest = new Map<string, number>();
  for (const { user, text } of results) {
    const { start, end, value }: Count = JSON.parse(text);
    if (value === null) latest.delete(`${user} ${start} ${end}`);
    else latest.set(`${user} ${start} ${end}`, value);
  }
  assert.deepEqual(latest, countsOf(clicks, job));
}

/**
 * Each result must be that of a click, with its time, and later than the user's previous result. A click may lack its result,
 * because a join drops the response for a row that has changed again.
 */
function verifyViews(clicks: readonly Sampled[], results: readonly Sampled[]): void {
  const views = new Map(
    clicks.map(({ user, time, text }, index) => {
      const { page } = JSON.parse(text);
      return [`${user} ${time} ${JSON.stringify({ page, title: titleOf(page) })}`, index];
    }),
  );
  const latest = new Map<string, number>();
  for (const { user, time, text } of results) {
    const index = views.get(`${user} ${time} ${text}`) ?? -1;
    assert.ok(index > (latest.get(user) ?? -1), `${user} has the wrong result ${text} at ${time}`);
    latest.set(user, index);
  }
  assert.ok(results.length > 0, "the join must have results");
  console.log(`# ${results.length} of ${clicks.length} sampled records have a result`);
}

/** The share of its repartition topics that a program has processed. Only this share of its input is finished work. */
export async function finishedShare(kafka: Kafka, job: Job): Promise<number> {
  let [processed, written] = [0, 0];
  for (const { topic, partition, offset } of await kafka.admin.groupOffsets(job.name)) {
    if (!topic.startsWith(job.name)) continue;
    processed += offset;
    written += (await kafka.admin.topicOffsets(topic))[partition]?.latest ?? Number.NaN;
  }
  return written === 0 ? 1 : processed / written;
}

/** The records before an offset, of the users whose names end with `suffix`. */
async function sample(
  kafka: Kafka,
  suffix: string,
  end: { topic: string; partition: number; offset: number },
): Promise<Sampled[]> {
  const found: Sampled[] = [];
  for await (const record of kafka.consume(end.topic, {
    partitions: [end.partition],
    until: "end",
  })) {
    if (record.offset >= end.offset) break;
    const user = String(record.key);
    if (user.endsWith(suffix))
      found.push({ user, time: record.timestamp, text: String(record.value) });
  }
  return found;
}

function countsOf(clicks: readonly Sampled[], { load }: Job): Map<string, number> {
  if (load === "sessions") return sessionsOf(clicks);
  const { windowMs, hopMs } = WINDOWS;
  const everyMs = load === "hopping" ? hopMs : windowMs;
  const counts = new Map<string, number>();
  for (const { user, time } of clicks) {
    for (let start = time - (time % everyMs); start + windowMs > time; start -= everyMs) {
      const window = `${user} ${start} ${start + windowMs}`;
      counts.set(window, (counts.get(window) ?? 0) + 1);
    }
  }
  return counts;
}

function sessionsOf(clicks: readonly Sampled[]): Map<string, number> {
  const sessions: { user: string; start: number; end: number; clicks: number }[] = [];
  const latest = new Map<string, (typeof sessions)[number]>();
  for (const { user, time } of clicks) {
    let session = latest.get(user);
    if (session === undefined || time > session.end + WINDOWS.gapMs) {
      session = { user, start: time, end: 0, clicks: 0 };
      sessions.push(session);
      latest.set(user, session);
    }
    session.end = time;
    session.clicks++;
  }
  return new Map(sessions.map((one) => [`${one.user} ${one.start} ${one.end}`, one.clicks]));
}
