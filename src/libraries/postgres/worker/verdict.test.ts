/** The decision for each state of the database. `test/real-time/postgres/failure-model.ci.test.ts` checks the statements that find it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { MoldauError } from "../../../common/core/errors.ts";
import { RetryLater } from "../../client/failures/handler-errors.ts";
import type { OutboxSettings } from "../outbox-options.ts";
import { Database } from "../tables/database.ts";
import { SchemaWatch } from "../tables/schema-watch.ts";
import { OpenTransaction } from "../writing/open-transaction.ts";
import { verdictOn, type Evidence, type History } from "./verdict.ts";
import type { WorkerContext } from "./worker-context.ts";

interface Facts extends Partial<Evidence> {
  readonly cause?: Error;
  readonly freeRetries?: number;
  readonly hasLockedTable?: true;
  readonly isMigrated?: true;
  readonly isReadOnly?: true;
  /** The fate of the failed transaction. */
  readonly status?: string;
}

const sqlError = (code: string, cause?: Error): Error =>
  Object.assign(new Error("refused", { cause }), { code });
const TIMEOUT = new Error("too late");
const [LIVING, ENDED] = [Promise.resolve("1"), Promise.resolve("2")];

function answerTo(statement: string, [value]: readonly unknown[], facts: Facts): object[] {
  if (statement.includes("pg_locks")) return facts.hasLockedTable ? [{}] : [];
  if (statement.includes("pg_stat_activity")) return [{ count: value === "2" ? "0" : "1" }];
  if (facts.isReadOnly) throw sqlError("25006");
  return [{ status: facts.status ?? "aborted" }];
}

async function judge(facts: Facts): Promise<{ verdict: string; history: History }> {
  const { cause = sqlError("23505"), freeRetries = 0 } = facts;
  let version = "1";
  const query = async (_: object, statement: string, values: unknown[]): Promise<object[]> =>
    statement.includes("pg_attribute") ? [{ version }] : answerTo(statement, values, facts);
  const database = new Database({ database: {}, schema: "s", query } as unknown as OutboxSettings);
  const transact: WorkerContext["transact"] = (work) =>
    OpenTransaction.run(database, (begin) => begin({}), work);
  const schema = new SchemaWatch(database);
  await schema.accept();
  if (facts.isMigrated) version = "2";
  const history = { offset: 0, wasLost: false, freeRetries };
  const evidence: Evidence = {
    transactionId: "7",
    isBatch: false,
    witness: undefined,
    state: "aborted",
    ...facts,
  };
  const context = { database, transact } as WorkerContext;
  const verdict = await verdictOn(context, cause, evidence, history, schema).then(
    (error) => nameOf(error, cause),
    () => "unavailable",
  );
  return { verdict, history };
}

function nameOf(error: unknown, cause: Error): string {
  if (error === cause) return "attempt";
  if (error === TIMEOUT) return "timeout";
  if (error instanceof RetryLater) return `later: ${error.message}`;
  return error instanceof MoldauError ? error.code : String(error);
}

const [hidden, conflict] = [sqlError("25P02"), sqlError("40001")];
const [ATTEMPT, LOCK, FREE] = [/^attempt$/, /^later: .* lock/, /^later: .* migration/];
const [OUTAGE, UNKNOWN] = [/^later: .* outage/, /^later: .* next claim decides/];

// prettier-ignore
const cases: [string, Facts, RegExp][] = [
  ["a refused statement is an attempt", {}, ATTEMPT],
  ["a lock that was not available is no attempt", { cause: sqlError("55P03") }, LOCK],
  ["any error after a wait for a lock is no attempt", { isBlocked: Promise.resolve(true) }, LOCK],
  ["a swallowed error is an attempt", { cause: hidden }, ATTEMPT],
  ["a swallowed error is no attempt while a table is locked", { cause: hidden, hasLockedTable: true }, LOCK],
  ["a replaced error is no attempt while a table is locked", { cause: new Error("own"), hasLockedTable: true }, LOCK],
  ["a locked table does not excuse a known error", { cause: sqlError("25P02", sqlError("23505")), hasLockedTable: true }, ATTEMPT],
  ["a locked table does not excuse an error outside the database", { state: "open", cause: new Error("own"), hasLockedTable: true }, ATTEMPT],
  ["a statement that needs its own transaction gets a remedy", { cause: sqlError("25001") }, /^TRANSACTION_ABORTED$/],
  ["the tenth conflict is no attempt", { cause: conflict, freeRetries: 9 }, FREE],
  ["the eleventh conflict is an attempt", { cause: conflict, freeRetries: 10 }, ATTEMPT],
  ["a conflict that the function has swallowed is no attempt", { cause: sqlError("25P02", conflict) }, FREE],
  ["a conflict at the commit is no attempt", { state: "committing", cause: conflict, witness: LIVING }, FREE],
  ["a conflict splits a batch", { cause: conflict, isBatch: true }, ATTEMPT],
  ["a gateway's code is no conflict", { state: "open", cause: conflict }, ATTEMPT],
  ["a refused statement after a migration is no attempt", { isMigrated: true }, FREE],
  ["a refused statement is no attempt if the database cannot write", { isReadOnly: true }, /^unavailable$/],
  ["an error outside the database is an attempt even if the database cannot write", { state: "open", isReadOnly: true }, ATTEMPT],
  ["a commit that has succeeded is no attempt", { state: "committing", status: "committed", witness: LIVING }, UNKNOWN],
  ["a commit that is still running is no attempt", { state: "committing", status: "in progress", witness: LIVING }, UNKNOWN],
  ["the first failed commit is no attempt", { state: "committing" }, OUTAGE],
  ["a repeated failure of the commit is an attempt", { state: "committing", witness: LIVING }, ATTEMPT],
  ["the first lost transaction is no attempt", { state: "lost" }, OUTAGE],
  ["a loss that has ended other sessions too is no attempt", { state: "lost", witness: ENDED }, OUTAGE],
  ["a repeated loss is an attempt, also before the server has noticed it", { state: "lost", status: "in progress", witness: LIVING }, /^TRANSACTION_LOST$/],
  ["a repeated loss after the timeout is reported as the timeout", { state: "lost", witness: LIVING, timeout: TIMEOUT }, /^timeout$/],
  ["the query_timeout of pg gets the remedy for a pool", { state: "open", cause: new Error("Query read timeout") }, /^TRANSACTION_LOST$/],
];

for (const [behaviour, facts, expected] of cases)
  test(behaviour, async () => assert.match((await judge(facts)).verdict, expected));

test("the history keeps the losses and free retries of a record", async () => {
  const historyAfter = async (facts: Facts): Promise<History> => (await judge(facts)).history;
  assert.deepEqual(
    await Promise.all([{}, { cause: conflict }, { state: "lost" as const }].map(historyAfter)),
    [
      { offset: 0, wasLost: false, freeRetries: 0 },
      { offset: 0, wasLost: false, freeRetries: 1 },
      { offset: 0, wasLost: true, freeRetries: 0 },
    ],
  );
});
