/** `topic keep-newer`, after a restore to the time when the topic was empty. It needs a cluster with a backup. */
import assert from "node:assert/strict";
import { answerOf, flagsOf } from "./commands.fixture.ts";
import { canBeCopied, hasPartition, partsOf, type FrontEnd } from "./question.fixture.ts";

export const KEEP_NEWER: FrontEnd = {
  name: "topic keep-newer",
  covers: ["topic keep-newer"],
  takes: "from.offset from.minute until.offset until.minute partition key text grep where",
  accepts: (question) =>
    canBeCopied(question) &&
    (hasPartition(question) || !partsOf(question).some((part) => part.endsWith(".offset"))),
  meaning: "selects",
  async ask(cluster, question) {
    const succeed = async (...args: string[]): Promise<string> => {
      const { code, stdout, stderr } = await cluster.moldau(args);
      assert.equal(code, 0, `${args.join(" ")}: ${stdout}${stderr}`);
      return stdout;
    };
    const topic = await cluster.emptyLike(question.topic);
    const point = (await succeed("backup", "now", "-o", "id")).trim();
    await cluster.fill(question.topic, topic);
    await succeed("topic", "restore", topic, "--point", point, "--replace", "-y");
    // The command refuses to guess whether a late record belongs to the range, so the row decides by its timestamp.
    const late = question.from ? "--late=skip" : "--late=keep";
    const isTimed = partsOf(question).some((part) => part.endsWith(".minute"));
    const flags = ["--all", ...flagsOf(question), ...(isTimed ? [late] : []), "-y"];
    return answerOf(cluster.moldau(["topic", "keep-newer", topic, ...flags]), async () => ({
      records: await cluster.copiesIn(topic, question.topic),
    }));
  },
};
