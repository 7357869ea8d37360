import { crc32 } from "node:zlib";
import { withDoneNote, type WaitingKey } from "../../../../common/records/done-note.ts";
import type { ConsumerScene } from "../../consumer/consumer-scene.fixture.ts";
import { HeldWork, type Changes } from "../group/held-work.fixture.ts";

export const BY_KEY = { order: "key", retry: { delayMs: 60_000 } } as const;

export function waiting(key: string, offset: number, sinceMs = 0): WaitingKey {
  return { hash: crc32(key), offset, sinceMs };
}

/** Starts a worker after another one, which has done all records before `to`, except those of the keys. */
export async function takeOver(
  scene: ConsumerScene,
  { to, keys }: { readonly to: number; readonly keys: readonly WaitingKey[] },
  options: Changes = {},
): Promise<HeldWork> {
  const from = keys[0]!.offset;
  const note = { topicId: scene.model.topics.get("t")!.id, from, to, epoch: -1, keys };
  const commit = { offset: from, metadata: withDoneNote(undefined, note) };
  const work = await HeldWork.startAt(scene, commit, { ...BY_KEY, ...options });
  await scene.pass(1_100);
  return work;
}
