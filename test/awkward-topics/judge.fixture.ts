/** The rule: an argument takes effect or is refused, and an answer is complete or says what it has left out. */
import { WITHOUT_LEADER } from "./awkward-cluster.fixture.ts";
import { isInLog, logsOf, offsetIn, recordsIn, recordsOf, type Log } from "./expected.fixture.ts";
import { placeOf, type Answer, type FrontEnd, type Question } from "./question.fixture.ts";

const SHOWN_MAX = 6;

/** Says what is wrong with an answer. */
export function judge(frontEnd: FrontEnd, question: Question, answer: Answer): string | undefined {
  const { said, isRefused } = answer;
  if (/\n\s+at .*:\d+:\d+/.test(said)) return `prints a stack trace: ${said}`;
  if (question.orSays?.test(said) === true) return undefined;
  if (question.orSays !== undefined && question.sql === undefined)
    return `neither refuses nor warns (${question.orSays}), and says: ${said}`;
  if (isRefused === true && !isInLog(question) && /offset/i.test(said)) return undefined;
  const cut = cutPartitions(frontEnd, question);
  const unnamed = cut.find(({ partition }) => !namesPartition(said, question.topic, partition));
  if (unnamed !== undefined)
    return `does not say that it lacks records of partition ${unnamed.partition}, but: ${said}`;
  if (isRefused === true) return cut.length > 0 ? undefined : `refuses: ${said}`;
  return frontEnd.meaning === "locates" || frontEnd.meaning === "deletes"
    ? judgeOffsets(frontEnd, question, answer)
    : judgeRecords(frontEnd, question, answer);
}

export function namesPartition(said: string, topic: string, partition: number): boolean {
  const forms = String.raw`${topic}[-:]|partitions? (\d+, )*|partitions of ${topic} [^.]*: (\d+, )*`;
  return new RegExp(`(${forms})${partition}\\b`, "i").test(said);
}

function hasLeader({ partition }: { partition: number }, topic: string): boolean {
  return topic !== WITHOUT_LEADER.topic || partition !== WITHOUT_LEADER.partition;
}

/** The partitions in which a missing leader or an open transaction hides a part of the answer. */
function cutPartitions(frontEnd: FrontEnd, question: Question): Log[] {
  const { meaning, isConsumer, findsOnlyStableTimes } = frontEnd;
  const readsRecords = meaning !== "locates" && meaning !== "deletes";
  const stopsAtOpen = readsRecords && isConsumer !== true && question.uncommitted !== true;
  const held = recordsOf(question, meaning).filter(({ state }) => stopsAtOpen && state === "held");
  // Which records are the last ones depends on the outcome of an open transaction.
  const countsBack = stopsAtOpen && question.until !== undefined && "last" in question.until;
  const startsAtTime = stopsAtOpen && question.from !== undefined && "minute" in question.from;
  const isUndecided = countsBack || (startsAtTime && findsOnlyStableTimes === true);
  return logsOf(question).filter(
    (log) =>
      !hasLeader(log, log.topic) ||
      (isUndecided && log.stable < log.end) ||
      held.some((one) => one.partition === log.partition),
  );
}

function judgeRecords(
  { meaning }: FrontEnd,
  question: Question,
  { records, count }: Answer,
): string | undefined {
  const { topic, from, uncommitted, first } = question;
  let right = recordsOf(question, meaning)
    .filter((one) => hasLeader(one, topic) && (uncommitted ?? one.state === "committed"))
    .slice(0, first);
  if (meaning === "newest" && from !== undefined && "last" in from)
    right = right.toSorted((a, b) => b.timestamp - a.timestamp).slice(0, from.last);
  if (records === undefined && count === undefined) return "gives no answer";
  return (
    (records && differences(records, right.map(placeOf))) ?? countDifference(count, right.length)
  );
}

function judgeOffsets(
  { isConsumer }: FrontEnd,
  question: Question,
  { offsets, count, countMax }: Answer,
): string | undefined {
  const { from = { offset: 0 }, topic } = question;
  let before = 0;
  let held = 0;
  for (const log of logsOf(question).filter((one) => hasLeader(one, topic))) {
    const right = Math.min(offsetIn(log, from), isConsumer ? log.stable : Infinity);
    const given = offsets === undefined ? right : offsets.get(log.partition);
    if (given === undefined) return `has no offset for partition ${log.partition}`;
    // Kafka answers with no offset if no record has reached a time.
    const found = given ?? log.end;
    const [low, high] = [Math.min(found, right), Math.max(found, right)];
    const between = `state != 'aborted' AND offset >= ${low} AND offset < ${high}`;
    const isSame = "last" in from ? recordsIn(log, between).length === 0 : found === right;
    if (!isSame || found < log.first || found > log.end)
      return `partition ${log.partition} is at offset ${given}, not at ${right}`;
    before += recordsIn(log, `state = 'committed' AND offset < ${right}`).length;
    held += recordsIn(log, `state = 'held' AND offset < ${right}`).length;
  }
  if (countMax !== undefined) return boundDifference(countMax, before);
  // Whether the records of an open transaction count is not decided before it ends.
  return count === before + held ? undefined : countDifference(count, before);
}

export function countDifference(count: number | undefined, right: number): string | undefined {
  return count === undefined || count === right
    ? undefined
    : `counts ${count} records, not ${right}`;
}

export function boundDifference(countMax: number, right: number): string | undefined {
  return countMax >= right ? undefined : `counts up to ${countMax} records, but there are ${right}`;
}

export function differences(
  given: readonly string[],
  right: readonly string[],
): string | undefined {
  const lacking = right.filter((one) => !given.includes(one));
  const extra = given.filter((one, at) => !right.includes(one) || given.indexOf(one) < at);
  const listed = (verb: string, list: readonly string[]): string[] =>
    list.length === 0 ? [] : [`${verb} ${list.length} (${list.slice(0, SHOWN_MAX).join(" ")})`];
  const parts = [...listed("lacks", lacking), ...listed("adds", extra)];
  return parts.length === 0 ? undefined : `of ${right.length} it ${parts.join(" and ")}`;
}
