/** Asks the server all the time what the capture's sessions do to it. */
import { setTimeout as pause } from "node:timers/promises";
import type pg from "pg";
import type { Database } from "./database.fixture.ts";

const EVERY_MS = 100;
/** A statement may wait for the lock of a migration, and the machine may be busy. */
const STATEMENT_SECONDS_MAX = 15;

/**
 * A transaction that waits for its client is long as soon as that client hangs. The stream's session is left out of the
 * first two checks, because the server itself opens transactions there.
 */
const HARM = `
  WITH own AS (SELECT * FROM pg_stat_activity WHERE usename = 'capture')
  SELECT 'the capture keeps a transaction open between its statements: ' || query AS harm FROM own
    WHERE backend_type = 'client backend' AND state = 'idle in transaction'
  UNION ALL SELECT 'the capture holds a long snapshot, and waits for ' || coalesce(wait_event, 'nothing') || ': ' || query FROM own
    WHERE backend_type = 'client backend' AND xact_start < clock_timestamp() - interval '${STATEMENT_SECONDS_MAX} s'
  UNION ALL SELECT 'the capture blocks a writer: ' || own.query FROM own, pg_stat_activity writer
    WHERE writer.application_name LIKE 'writer %' AND writer.wait_event_type = 'Lock' AND writer.wait_event <> 'extend'
      AND own.pid = ANY (pg_blocking_pids(writer.pid))`;

export function watch(database: Database, fail: (error: Error) => void): AsyncDisposable {
  let isStopped = false;
  let client: pg.Client | undefined;
  const watching = (async () => {
    for (; !isStopped; await pause(EVERY_MS)) {
      try {
        client ??= await database.connect();
        for (const { harm } of (await client.query<{ harm: string }>(HARM)).rows)
          fail(new Error(harm));
      } catch (thrown) {
        // All but the errors in the statement itself come from a server that is down.
        if (/^(22|42)/.test((thrown as pg.DatabaseError).code ?? "")) fail(thrown as Error);
        await client?.end();
        client = undefined;
      }
    }
    await client?.end();
  })();
  return {
    [Symbol.asyncDispose]: () => {
      isStopped = true;
      return watching;
    },
  };
}
