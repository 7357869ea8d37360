/** The tools for dead letters, on a topic with aborted letters, and with an open transaction in partition 1. */
import { jsonLines } from "../cli/moldau.fixture.ts";
import { markTopic } from "../client/dead-letters.fixture.ts";
import type { AwkwardCluster } from "./awkward-cluster.fixture.ts";
import { answerOf, recordsShown } from "./commands.fixture.ts";
import { query } from "./expected.fixture.ts";
import { countDifference, namesPartition } from "./judge.fixture.ts";
import { withClient } from "./library.fixture.ts";
import type { Answer, Row, Rows } from "./question.fixture.ts";
import { json, orRefusal, saidIn } from "./routes.fixture.ts";

const GROUP = "billing";
const TOPIC = "letters";

/** Which letters a front end is asked for. A cause has an id that only the product knows. */
interface Choice {
  readonly record?: { topic: string; partition: number; offset: number };
  readonly cause?: string;
}

type Ask = (cluster: AwkwardCluster, choice: Choice) => Promise<Answer>;

const ALL = { name: "all", sql: "true" };
const OF_CAUSE = { name: "a cause", sql: "headers LIKE '%name=Expired%'", isCause: true };
const ofRecord = (name: string, offset: number) => ({
  name,
  sql: `headers LIKE '%offset=${offset},%'`,
  record: { topic: "outbox", partition: 0, offset },
});
const CHOICES = [
  ALL,
  OF_CAUSE,
  ofRecord("a committed letter", 4),
  ofRecord("an aborted letter", 8),
  ofRecord("a letter behind an open transaction", 17),
];

function rows(
  ask: Ask,
  choices: readonly ({ name: string; sql: string; isCause?: boolean } & Choice)[],
): Row[] {
  return choices.map(({ name, sql, isCause, record }) => ({
    name,
    async check(cluster) {
      const { kafka } = cluster.kit;
      await markTopic(kafka, { group: GROUP, topic: TOPIC });
      const { causes } = await kafka.admin.deadLetters({ topic: TOPIC });
      const cause = isCause === true ? causes.find((one) => one.name === "Expired")?.id : undefined;
      const { count, said, isRefused } = await ask(cluster, {
        ...(cause !== undefined && { cause }),
        ...(record && { record }),
      });
      const countOf = (state: string): number =>
        query(`SELECT * FROM records WHERE topic = ? AND state = ? AND ${sql}`, TOPIC, state)
          .length;
      if (countOf("held") > 0 && !namesPartition(said, TOPIC, 1))
        return `does not say that it lacks letters of partition 1, but: ${said}`;
      if (isRefused !== true) return countDifference(count ?? NaN, countOf("committed"));
      return countOf("committed") > 0 && countOf("held") === 0 ? `refuses: ${said}` : undefined;
    },
  }));
}

function deadIn(causes: readonly { dead?: unknown }[]): number {
  return causes.reduce((sum, { dead }) => sum + Number(dead), 0);
}

function list(route: string, path: string): Rows {
  const ask: Ask = async (cluster) => {
    const answer = await json<{ causes: object[] }>(cluster, path);
    return { count: deadIn(answer.causes), said: saidIn(answer) };
  };
  return { name: route, covers: [route], rows: rows((...all) => orRefusal(ask(...all)), [ALL]) };
}

function actions(action: "rerun" | "discard"): Rows[] {
  const method = `${action}DeadLetters` as const;
  const route = `POST /api/groups/:name/dead-letters/${action}`;
  const orAll = (choice: Choice) => (Object.keys(choice).length > 0 ? choice : { all: true });
  const command: Ask = (cluster, { cause, record }) => {
    const flag = record
      ? `--record=outbox-0@${record.offset}`
      : cause
        ? `--cause=${cause}`
        : "--all";
    const args = ["group", action, GROUP, flag, "--dry-run", "-o", "ndjson"];
    return answerOf(cluster.moldau(args), (stdout) => ({
      count: Number(/"letters","before":null,"after":"(\d+)/.exec(stdout)?.[1] ?? 0),
    }));
  };
  const request: Ask = async (cluster, choice) => {
    const path = `/api/groups/${GROUP}/dead-letters/${action}`;
    const plan = await json(cluster, path, { ...orAll(choice), dryRun: true });
    return { count: Number(plan["letters"]), said: saidIn(plan) };
  };
  const call: Ask = (cluster, choice) =>
    withClient(async ({ admin }) => {
      const { letters, warnings } = await admin[method](GROUP, { ...orAll(choice), dryRun: true });
      return { count: letters, warnings };
    })(cluster, { topic: TOPIC });
  return [
    { name: `group ${action}`, covers: [`group ${action}`], rows: rows(command, CHOICES) },
    { name: route, covers: [route], rows: rows((...all) => orRefusal(request(...all)), CHOICES) },
    { name: `admin.${method}`, covers: [`${method}()`], rows: rows(call, CHOICES) },
  ];
}

const failures: Ask = (cluster) =>
  answerOf(cluster.moldau(["group", "failures", GROUP, "-o", "ndjson"]), (stdout) => ({
    count: deadIn(jsonLines(stdout)),
  }));

const replay: Ask = (cluster, { cause }) => {
  const args = ["replay", TOPIC, "outbox", `--cause=${cause}`, "--dry-run", "-o", "ndjson"];
  return answerOf(cluster.moldau(args), (stdout) => ({ count: recordsShown(stdout, "after") }));
};

const listed: Ask = (cluster) =>
  withClient(async ({ admin }) => {
    const { causes, warnings } = await admin.deadLetters({ group: GROUP });
    return { count: deadIn(causes), warnings };
  })(cluster, { topic: TOPIC });

export const DEAD_LETTERS: readonly Rows[] = [
  { name: "group failures", covers: ["group failures"], rows: rows(failures, [ALL]) },
  { name: "replay --cause", covers: ["replay"], rows: rows(replay, [OF_CAUSE]) },
  { name: "admin.deadLetters", covers: ["deadLetters()"], rows: rows(listed, [ALL]) },
  list("GET /api/groups/:name/dead-letters", `/api/groups/${GROUP}/dead-letters`),
  list("GET /api/topics/:name/dead-letters", `/api/topics/${TOPIC}/dead-letters`),
  ...actions("rerun"),
  ...actions("discard"),
];
