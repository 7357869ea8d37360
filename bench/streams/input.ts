import type { Kafka } from "../../src/libraries/client/index.ts";

export const PARTITIONS = 4;
export const WINDOWS = { windowMs: 60_000, hopMs: 12_000, gapMs: 20_000, graceMs: 5_000 };
/** The mean time between two clicks of a user. It does not depend on the keys, so ten times the keys are ten times the state. */
const CLICK_INTERVAL_MS = 10_000;
const PAGES = 977;

/** The topics that all loads read. */
export interface Input {
  readonly clicks: string;
  readonly users: string;
  readonly pages: string;
  readonly keys: number;
  readonly records: number;
}

export function planOf(user: string): string {
  return `plan-of-${user}`;
}

export function titleOf(page: string): string {
  return `title-of-${page}`;
}

/** Writes one row for each user and page, and then clicks of 100 bytes by uniformly random users, in the order of their times. */
export async function writeInput(
  kafka: Kafka,
  { keys, records }: Pick<Input, "keys" | "records">,
): Promise<Input> {
  const [clicks, users, pages] = [`clicks-${keys}`, `users-${keys}`, `pages-${keys}`];
  for (const name of [clicks, users, pages])
    await kafka.admin.createTopic({ name, partitions: PARTITIONS });
  const producer = kafka.producer({});
  const stepMs = CLICK_INTERVAL_MS / keys;
  const firstMs = Math.floor(Date.now() - records * stepMs);
  for (let user = 0; user < keys; user++) {
    const key = `user-${user}`;
    const value = JSON.stringify({ name: `User ${user}`, plan: planOf(key) });
    if (!producer.post(users, { key, value, timestamp: firstMs - 1 })) await producer.ready();
  }
  for (let page = 0; page < PAGES; page++) {
    const key = `/shop/items/${page}`;
    const value = JSON.stringify({ title: titleOf(key) });
    if (!producer.post(pages, { key, value, timestamp: firstMs - 1 })) await producer.ready();
  }
  for (let click = 0, random = 1; click < records; click++) {
    random = (random * 48_271) % 2_147_483_647;
    const key = `user-${random % keys}`;
    const value = `{"user":"${key}","page":"/shop/items/${click % PAGES}","referrer":"weekly-newsletter","country":"CZ","ms":${click % 5000}}`;
    if (!producer.post(clicks, { key, value, timestamp: firstMs + Math.floor(click * stepMs) }))
      await producer.ready();
  }
  await producer.close();
  return { clicks, users, pages, keys, records };
}
