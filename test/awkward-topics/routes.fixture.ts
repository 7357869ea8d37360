/** The routes of the console. */
import assert from "node:assert/strict";
import type { SearchAnswer } from "../../src/tools/console/shared/search-api.ts";
import { jsonLines } from "../cli/moldau.fixture.ts";
import { jsonRequest } from "../console/console-client.fixture.ts";
import type { AwkwardCluster } from "./awkward-cluster.fixture.ts";
import { isInLog, logsOf, offsetIn, recordsOf } from "./expected.fixture.ts";
import {
  canBeCopied,
  hasPartition,
  hasStart,
  placeOf,
  spell,
  timeOf,
  type Answer,
  type FrontEnd,
  type Position,
  type Question,
} from "./question.fixture.ts";

const BOUNDS = "from.offset from.minute until.offset until.minute";
const CHOICE = `${BOUNDS} partition key text where`;
const PAGES_MAX = 100;
/** How long a live tail gets for its records. */
const TAIL_MS = 3000;
const MESSAGES = "GET /api/topics/:name/messages";

const SEARCH = "GET /api/topics/:name/search";

type Json = Record<string, unknown>;

interface Page extends Json {
  readonly messages: readonly Json[];
  readonly older?: string;
  readonly newer?: string;
}

/** The console has answered with an error status. */
class Refusal extends Error {}

function written(position: Position): string {
  return spell(position, { offset: (offset) => `offset:${offset}`, time: (ms) => `time:${ms}` });
}

export function pathOf(question: Question, route: string, more: Json = {}): string {
  const { topic, from, until, partition, key, text, where, uncommitted } = question;
  const all = {
    from: from && written(from),
    to: until && written(until),
    uncommitted: uncommitted && 1,
    search: text,
    partition,
    key,
    where,
  };
  const query = new URLSearchParams();
  for (const [name, value] of [...Object.entries(more), ...Object.entries(all)])
    if (value !== undefined) query.set(name, String(value as string));
  return `/api/topics/${topic}/${route}?${query.toString()}`;
}

export async function send(cluster: AwkwardCluster, path: string, body?: Json): Promise<string> {
  const init = body === undefined ? {} : jsonRequest("POST", body);
  const response = await cluster.console.fetch(path, { ...init, signal: cluster.signal });
  const text = await response.text();
  if (response.status >= 400) throw new Refusal(text);
  return text;
}

export async function json<T = Json>(cluster: AwkwardCluster, path: string, body?: Json) {
  return JSON.parse(await send(cluster, path, body)) as T;
}

export function saidIn(...answers: readonly Json[]): string {
  const refuted = answers.flatMap((one) => one["refutedNotes"] ?? []);
  const all = answers.flatMap((one) => [one["notes"], one["warnings"], one["heldBack"]].flat());
  return all.filter((note) => typeof note === "string" && !refuted.includes(note)).join("\n");
}

function saidInSearch({ notes, leftOut }: SearchAnswer): string {
  return [...notes, ...leftOut.map(({ text }) => text)].join("\n");
}

export async function orRefusal(asking: Promise<Answer>): Promise<Answer> {
  try {
    return await asking;
  } catch (thrown) {
    if (!(thrown instanceof Refusal)) throw thrown;
    return { isRefused: true, said: thrown.message };
  }
}

export function eventsIn(text: string, kind: string): Json[] {
  const events = text.split("\n\n").filter((event) => event.includes(`event: ${kind}\n`));
  return events.flatMap<Json>(
    (event) => JSON.parse(/^data: ?(.*)$/m.exec(event)![1]!) as Json | Json[],
  );
}

/** Small pages end at many awkward places. */
function limitOf({ topic }: Question): number {
  return topic === "uneven" ? 100 : 7;
}

/** The pages that follow one page in a direction. */
async function pagesBeyond(
  cluster: AwkwardCluster,
  path: string,
  start: Page,
  direction: "older" | "newer",
): Promise<Page[]> {
  const pages: Page[] = [];
  for (let cursor = start[direction]; cursor !== undefined; cursor = pages.at(-1)![direction]) {
    if (pages.length === PAGES_MAX) throw new Error("its pages do not end");
    const name = direction === "older" ? "before" : "after";
    pages.push(await json<Page>(cluster, `${path}&${name}=${cursor}`));
  }
  return pages;
}

/** Pages to one end. With `turns`, the answer is that of the way back from there. */
function list(
  from: "oldest" | "newest",
  { turns = false, order = "time", isBounded = false } = {},
): FrontEnd["ask"] {
  return async (cluster, question) => {
    const path = pathOf(question, "messages", {
      [isBounded ? "first" : "from"]: from,
      order,
      limit: limitOf(question),
    });
    const [away, back] =
      from === "oldest" ? (["newer", "older"] as const) : (["older", "newer"] as const);
    const first = await json<Page>(cluster, path);
    const there = [first, ...(await pagesBeyond(cluster, path, first, away))];
    const last = there.at(-1)!;
    const pages = turns ? [last, ...(await pagesBeyond(cluster, path, last, back))] : there;
    return { records: pages.flatMap((page) => page.messages.map(placeOf)), said: saidIn(...pages) };
  };
}

/** Pages in both directions from a start in the middle, which must show each record once. */
function listAround(start: Position): FrontEnd["ask"] {
  return async (cluster, question) => {
    const path = pathOf({ ...question, from: start }, "messages", { limit: limitOf(question) });
    const first = await json<Page>(cluster, path);
    const pages = [
      ...(await pagesBeyond(cluster, path, first, "older")),
      first,
      ...(await pagesBeyond(cluster, path, first, "newer")),
    ];
    return { records: pages.flatMap((page) => page.messages.map(placeOf)), said: saidIn(...pages) };
  };
}

function download(from: "oldest" | "newest", more: Json = {}): FrontEnd["ask"] {
  return async (cluster, question) => {
    const path = pathOf(question, "messages.ndjson", { from, notes: "last", ...more });
    const lines = jsonLines(await send(cluster, path));
    const error = lines.find((line) => "error" in line);
    if (error !== undefined) throw new Refusal(JSON.stringify(error));
    return {
      records: lines.filter((line) => "offset" in line).map(placeOf),
      said: saidIn(...lines),
    };
  };
}

function replayOf({ from, until, partition, key, text, where }: Question, target: string): Json {
  const conditions = Object.entries({ key, search: text, where }).filter(([, value]) => value);
  const as = {
    offset: (offset: number): Json => ({ offset }),
    time: (timeMs: number) => ({ timeMs }),
  };
  return {
    target,
    partition,
    conditions: conditions.map(([name, value]) => ({ name, value })),
    from: from ? spell(from, as) : "earliest",
    to: until ? spell(until, as) : "end",
  };
}

function trail(by: "key" | "trace"): FrontEnd {
  /** A record from which the trail can begin. */
  const startOf = ({ topic, sql = "false" }: Question) =>
    recordsOf({ topic, sql }, "selects").find(
      ({ state, partition }) => state === "committed" && (topic !== "offline" || partition === 0),
    );
  return {
    name: `the trail of a record by ${by}`,
    covers: [`${MESSAGES}/:partition/:offset/trail`],
    takes: `${BOUNDS} ${by}`,
    accepts: (question) => question[by] !== undefined && startOf(question) !== undefined,
    meaning: "selects",
    async ask(cluster, question) {
      const { key: _key, ...range } = question;
      const { partition, offset } = startOf(question)!;
      const path = pathOf(range, `messages/${partition}/${offset}/trail`, { by });
      const answer = await json<{ steps: { topic: string; record: Json }[] }>(cluster, path);
      const own = answer.steps.filter(({ topic }) => topic === question.topic);
      return { records: own.map(({ record }) => placeOf(record)), said: saidIn(answer) };
    },
  };
}

const LIST = { covers: [MESSAGES], meaning: "selects" } as const;
const WITHOUT_START = "until.offset until.minute partition key text where uncommitted";

const ALL: readonly FrontEnd[] = [
  { ...LIST, name: "the list, forward", takes: `${CHOICE} uncommitted`, ask: list("oldest") },
  { ...LIST, name: "the list, backward", takes: WITHOUT_START, ask: list("newest") },
  {
    ...LIST,
    name: "the list of the search bar",
    takes: `${CHOICE} uncommitted`,
    ask: list("newest", { isBounded: true }),
  },
  {
    ...LIST,
    name: "the list of the search bar, to its end and back",
    isVariant: true,
    takes: `${CHOICE} uncommitted`,
    ask: list("oldest", { isBounded: true, turns: true }),
  },
  {
    ...LIST,
    name: "the list in any order",
    isVariant: true,
    takes: `${CHOICE} uncommitted`,
    ask: list("oldest", { order: "any" }),
  },
  {
    ...LIST,
    name: "the list, forward and back",
    isVariant: true,
    takes: WITHOUT_START,
    ask: list("oldest", { turns: true }),
  },
  {
    ...LIST,
    name: "the list, backward and forward again",
    isVariant: true,
    takes: WITHOUT_START,
    ask: list("newest", { turns: true }),
  },
  {
    ...LIST,
    name: "the list around an offset",
    takes: "partition key text where uncommitted",
    ask: listAround({ offset: 9 }),
  },
  {
    name: "the download",
    covers: [`${MESSAGES}.ndjson`],
    takes: `${CHOICE} uncommitted`,
    meaning: "selects",
    ask: download("oldest"),
  },
  {
    name: "the download without a start",
    isVariant: true,
    covers: [`${MESSAGES}.ndjson`],
    takes: WITHOUT_START,
    meaning: "selects",
    ask: download("newest"),
  },
  {
    name: "the download of the search bar",
    isVariant: true,
    covers: [`${MESSAGES}.ndjson`],
    takes: `${CHOICE} uncommitted`,
    meaning: "selects",
    ask: download("newest", { first: "newest" }),
  },
  {
    name: "the download between two cursors",
    isVariant: true,
    covers: [`${MESSAGES}.ndjson`],
    takes: "from.offset until.offset partition key where",
    accepts: isInLog,
    meaning: "selects",
    ask(cluster, question) {
      const { from, until, ...rest } = question;
      const cursor = (at: Position | undefined): string | undefined =>
        at &&
        logsOf(question)
          .map((log) => `${log.partition}:${offsetIn(log, at)}`)
          .join();
      return download("oldest", { after: cursor(from), until: cursor(until) })(cluster, rest);
    },
  },
  {
    name: "the download as CSV",
    isVariant: true,
    covers: [`${MESSAGES}.csv`],
    takes: CHOICE,
    meaning: "selects",
    async ask(cluster, question) {
      const path = pathOf(question, "messages.csv", { from: "oldest", notes: "last" });
      const text = await send(cluster, path);
      const rows = [...text.matchAll(new RegExp(`^${question.topic},(\\d+),(\\d+),`, "gm"))];
      return {
        records: rows.map(([, partition, offset]) => placeOf({ partition, offset })),
        said: (text.match(/^(note|error),.*/gm) ?? []).join("\n"),
        isRefused: /^error,/m.test(text),
      };
    },
  },
  {
    name: "the console's count",
    covers: ["GET /api/topics/:name/count"],
    takes: CHOICE,
    meaning: "selects",
    async ask(cluster, question) {
      const answer = await json(cluster, pathOf(question, "count"));
      return { count: Number(answer["count"]), said: saidIn(answer) };
    },
  },
  {
    name: "the count of the search bar",
    covers: [SEARCH],
    takes: `${CHOICE} uncommitted`,
    meaning: "selects",
    async ask(cluster, question) {
      const bars = `${timeOf({ minute: -100 })},600000,30`;
      const answer = await json<SearchAnswer>(cluster, pathOf(question, "search", { bars }));
      // Both figures must be right, so a wrong one is reported.
      const inBars = answer.bars.matches.reduce((sum, count) => sum + count, 0);
      return { count: inBars === answer.count ? inBars : NaN, said: saidInSearch(answer) };
    },
  },
  {
    name: "the records of each row of a count",
    isVariant: true,
    covers: [SEARCH],
    takes: `${CHOICE} uncommitted`,
    meaning: "selects",
    async ask(cluster, question) {
      const by = question.topic.endsWith("-keys") ? "key" : "value.region";
      const answer = await json<SearchAnswer>(cluster, pathOf(question, "search", { by }));
      const records: string[] = [];
      for (const { count, conditions = [] } of answer.rows) {
        const query = new URLSearchParams(
          conditions.map(({ name, value }): [string, string] => [name, value]),
        );
        const path = pathOf(question, "messages", { first: "oldest", limit: 500 });
        const { messages } = await json<Page>(cluster, `${path}&${query.toString()}`);
        assert.equal(messages.length, count, query.toString());
        for (const message of messages) records.push(placeOf(message));
      }
      return { records, said: saidInSearch(answer) };
    },
  },
  trail("key"),
  trail("trace"),
  {
    name: "the trail of a typed key or trace id",
    covers: ["GET /api/trail"],
    takes: `${BOUNDS} key trace`,
    accepts: ({ key, trace }) => (key === undefined) !== (trace === undefined),
    meaning: "selects",
    async ask(cluster, question) {
      const { key, trace, ...range } = question;
      const query = new URLSearchParams(pathOf(range, "trail").split("?")[1]);
      query.set("find", key ?? trace ?? "");
      if (!query.has("from")) query.set("from", "oldest");
      const answer = await json<{ steps: { topic: string; record: Json }[] }>(
        cluster,
        `/api/trail?${query.toString()}`,
      );
      const own = answer.steps.filter(({ topic }) => topic === question.topic);
      return { records: own.map(({ record }) => placeOf(record)), said: saidIn(answer) };
    },
  },
  {
    name: "the live tail",
    isVariant: true,
    covers: ["GET /api/topics/:name/tail"],
    takes: "partition key text where uncommitted",
    // Their copies cannot be filled while the tail runs, and `uneven` has more records than a tail shows in a second.
    accepts: ({ topic }) => !["offline", "trimmed", "tiered", "uneven"].includes(topic),
    meaning: "selects",
    isConsumer: true,
    async ask(cluster, question) {
      const topic = await cluster.emptyLike(question.topic);
      const stop = new AbortController();
      const path = pathOf({ ...question, topic }, "tail");
      const response = await cluster.console.fetch(path, { signal: stop.signal });
      if (response.status >= 400) throw new Refusal(await response.text());
      let text = "";
      const reading = response.body!.pipeThrough(new TextDecoderStream());
      const read = reading.pipeTo(new WritableStream({ write: (chunk) => void (text += chunk) }));
      await cluster.kit.broker.clock.advance(TAIL_MS);
      await cluster.fill(question.topic, topic);
      await cluster.kit.broker.clock.advance(TAIL_MS);
      stop.abort();
      await read.catch(() => undefined);
      await cluster.kit.kafka.admin.deleteTopic(topic);
      const problems = eventsIn(text, "problem");
      if (problems.length > 0) throw new Refusal(JSON.stringify(problems));
      const records = eventsIn(text, "message").map(placeOf);
      return { records, said: saidIn({ notes: eventsIn(text, "notes") }) };
    },
  },
  {
    name: "the console's replay",
    covers: ["POST /api/topics/:name/replay"],
    takes: CHOICE,
    meaning: "selects",
    async ask(cluster, question) {
      const target = await cluster.emptyLike("outbox");
      const path = `/api/topics/${question.topic}/replay`;
      const last = eventsIn(await send(cluster, path, replayOf(question, target)), "progress").at(
        -1,
      )!;
      if ("error" in last) throw new Refusal(JSON.stringify(last));
      const records = await cluster.copiesIn(target, question.topic);
      // Both figures must be right, so a wrong one is reported.
      const count = [last["copied"], last["total"]].find((figure) => figure !== records.length);
      return { records, count: count as number | undefined, said: saidIn(last) };
    },
  },
  {
    name: "the dry run of the console's replay",
    covers: ["POST /api/topics/:name/replay"],
    takes: CHOICE,
    meaning: "selects",
    async ask(cluster, question) {
      const path = `/api/topics/${question.topic}/replay?dryRun=true`;
      const plan = await json(cluster, path, replayOf(question, "copy"));
      return { count: Number(plan["total"]), said: saidIn(plan) };
    },
  },
  {
    name: "the console's deletion of records",
    covers: ["POST /api/topics/:name/delete-records"],
    takes: "from.offset partition",
    accepts: (question) =>
      [hasStart, hasPartition, isInLog, canBeCopied].every((is) => is(question)),
    meaning: "deletes",
    ask: (cluster, { topic, partition, from }) =>
      cluster.withCopy(topic, async (copy) => {
        const body = { partition, before: spell(from!, { offset: Number, time: Number }) };
        const answer = await json(cluster, `/api/topics/${copy}/delete-records`, body);
        const offsets = await cluster.firstOffsets(copy);
        return { offsets, countMax: Number(answer["deleted"]), said: saidIn(answer) };
      }),
  },
  {
    name: "the console's reset of offsets",
    covers: ["POST /api/groups/:name/offsets"],
    takes: "from.offset from.minute partition",
    meaning: "locates",
    async ask(cluster, question) {
      const { topic, from, partition } = question;
      const group = cluster.newName();
      const each = (offset: number) =>
        logsOf(question).map((log) => ({ topic, partition: log.partition, offset }));
      await cluster.kit.kafka.admin.alterGroupOffsets(group, [{ topic, partition: 0, offset: 0 }]);
      const answer = await json(cluster, `/api/groups/${group}/offsets`, {
        topics: [{ topic, partitions: partition === undefined ? undefined : [partition] }],
        to: from
          ? spell<Json>(from, {
              offset: (at) => ({ offsets: each(at) }),
              time: (timeMs) => ({ timeMs }),
            })
          : "earliest",
        dryRun: false,
      });
      return { offsets: await cluster.commitsOf(group), said: saidIn(answer) };
    },
  },
];

export const ROUTES: readonly FrontEnd[] = ALL.map((route) => ({
  ...route,
  ask: (cluster, question) => orRefusal(route.ask(cluster, question)),
}));
