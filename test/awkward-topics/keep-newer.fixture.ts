/** `topic keep-newer`, after a restore to the time when the topic was empty. It needs a cluster with a backup. */
import assert from "node:assert/strict";
import { answerOf, flagsOf } from "./commands.fixture.ts";
import {
  canBeCopied,
  hasPartition,
  partsOf,
  type FrontEnd,
  type Question,
} from "./question.fixture.ts";

/** The command refuses offsets without a partition or beside a time, and `--late` has one answer for both times. */
function isPossible(question: Question): boolean {
  const { topic, from, until } = question;
  if (!canBeCopied(question)) return false;
  // The restore refuses the whole topic because of its open transaction, even if the range lies outside of it.
  if (topic === "pending" && (hasPartition(question) || until !== undefined)) return false;
  if (hasPart(question, ".offset")) return hasPartition(question) && !hasPart(question, ".minute");
  return topic !== "clocks" || from === undefined || until === undefined;
}

function hasPart(question: Question, ending: string): boolean {
  return partsOf(question).some((part) => part.endsWith(ending));
}

export const KEEP_NEWER: FrontEnd = {
  name: "topic keep-newer",
  covers: ["topic keep-newer"],
  takes: "from.offset from.minute until.offset until.minute partition key text grep where",
  accepts: isPossible,
  meaning: "selects",
  async ask(cluster, question) {
    const topic = await cluster.emptyLike(question.topic);
    assert.equal((await cluster.moldau(["backup", "now"])).code, 0);
    await cluster.kit.broker.clock.advance(1000);
    const emptyAt = new Date(cluster.kit.clock.nowMs()).toISOString();
    await cluster.kit.broker.clock.advance(1000);
    await cluster.fill(question.topic, topic);
    const restore = ["topic", "restore", topic, "--at", emptyAt, "--replace", "-y"];
    const restored = await answerOf(cluster.moldau(restore), () => ({}));
    if (restored.isRefused === true) return restored;
    // The command refuses to guess whether a late record belongs to the range, so the row decides by its timestamp.
    const late = question.from ? "--late=skip" : "--late=keep";
    const isTimed = hasPart(question, ".minute");
    const flags = ["--all", ...flagsOf(question), ...(isTimed ? [late] : []), "-y"];
    return answerOf(cluster.moldau(["topic", "keep-newer", topic, ...flags]), async () => ({
      records: await cluster.copiesIn(topic, question.topic),
    }));
  },
};
