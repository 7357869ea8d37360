import { TopicMismatch } from "../../client/calls/ensure.ts";
import { Gauges } from "../../client/diagnostics/gauges.ts";
import { AuthorizationError, clientError, isKafkaError } from "../../client/errors/errors.ts";
import type { Kafka } from "../../client/kafka.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import { backoffMs } from "../../../common/wire/backoff.ts";
import { causeOfAbort } from "../notes/failure-log.ts";
import { NotedProducer } from "../notes/noted-producer.ts";
import { checkClient } from "../outbox-options.ts";
import { hasSqlState, PERMISSION_DENIED } from "../tables/database.ts";
import { Attempt, TableChanged, TICK_MS } from "./attempt.ts";
import { CaptureError } from "./capture-error.ts";
import { noteReader } from "./capture-note.ts";
import { captureSettingsOf, type CaptureOptions, type CaptureSettings } from "./capture-options.ts";
import { captureGauges, Progress, type CaptureStatus } from "./capture-status.ts";
import { Comparison } from "./comparison.ts";
import { Connection } from "./database/connection.ts";
import { ValueForms } from "./database/value-forms.ts";
import { identifyDatabase, Recovery } from "./recovery.ts";
import { ChangeStream } from "./stream/change-stream.ts";
import { grantRemedy } from "../../client/errors/permissions.ts";
import { capturePermissions } from "../notes/permissions.ts";

const RETRIES = { firstMs: 100, maxMs: 5_000 };
/** An unknown role, a wrong password, or an unknown database. */
const LOGIN_REFUSED = ["28000", "28P01", "3D000"];
const REPORT_MS = 5_000;
/** An attempt that has run for this long has overcome the error before it, even if it has not caught up. */
const RECOVERED_MS = 60_000;

/**
 * Keeps a compacted topic equal to each of some tables. Call it in every instance; one of them works at a time. It needs the package `pg`.
 *
 * @throws KafkaError `INVALID_ARGUMENT` for invalid options
 */
export function capture(kafka: Kafka, options: CaptureOptions): Capture {
  checkClient(kafka);
  return new Capture(kafka, captureSettingsOf(options));
}

/** A running capture. It waits through outages of the database and the brokers. */
export class Capture implements AsyncDisposable {
  /** Resolves when the capture has stopped. Rejects only with a {@link CaptureError}, which no retry can cure. */
  readonly done: Promise<void>;
  readonly #kafka: Kafka;
  readonly #settings: CaptureSettings;
  readonly #progress: Progress;
  readonly #gauges: Gauges<CaptureStatus>;
  readonly #stop = new AbortController();
  readonly #ended: Promise<void>;
  readonly #waiters = new Set<PromiseWithResolvers<void>>();
  #newWaiter = new AbortController();
  #attempt: Attempt | undefined;
  #refusal: CaptureError | undefined;
  #hasConnected = false;

  /** Use {@link capture}. */
  constructor(kafka: Kafka, settings: CaptureSettings) {
    this.#kafka = kafka;
    this.#settings = settings;
    this.#progress = new Progress(kafka.cluster, settings.name);
    const attributes = { "moldau.capture.name": settings.name };
    this.#gauges = new Gauges(captureGauges, attributes, () => this.status());
    const dependent = { close: () => this.stop() };
    kafka.cluster.dependents.add(dependent);
    this.#ended = this.#repeatAttempts().finally(() => {
      // After a refusal, the metrics must keep showing that the capture is not healthy.
      if (this.#refusal === undefined) kafka.cluster.dependents.delete(dependent);
      this.#progress.enter("stopped");
      this.#rejectWaiters();
    });
    this.done = this.#ended.then(() => {
      if (this.#refusal !== undefined) throw this.#refusal;
    });
  }

  /** Answers a probe, without a request. */
  status(): CaptureStatus {
    return this.#progress.status();
  }

  /**
   * Resolves when all tables are copied, and all that was committed before the call is published. In a standby, it waits for the takeover.
   * Rejects like {@link done}, and with `CLOSED` after a stop.
   */
  caughtUp(): Promise<void> {
    const waiter = Promise.withResolvers<void>();
    this.#waiters.add(waiter);
    this.#newWaiter.abort();
    if (this.status().state === "stopped") this.#rejectWaiters();
    return waiter.promise;
  }

  /** Lets a running commit finish, and frees the lock for a standby. The slot stays, so the next start misses nothing. */
  async stop(): Promise<void> {
    this.#stop.abort();
    this.#attempt?.end(this.#stop.signal.reason);
    this.#gauges.close();
    await this.#ended;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #rejectWaiters(): void {
    // The refusal has reached the program, so it is not an unhandled rejection.
    if (this.#waiters.size > 0) this.done.catch(() => undefined);
    const error = this.#refusal ?? clientError("CLOSED", "the capture has stopped");
    for (const waiter of this.#waiters) waiter.reject(error);
    this.#waiters.clear();
  }

  async #repeatAttempts(): Promise<void> {
    const { logger, platform } = this.#kafka.cluster;
    const stop = this.#stop.signal;
    for (let failures = 0; !stop.aborted;) {
      this.#gauges.register();
      const attempt = (this.#attempt = new Attempt(this.#kafka, this.#settings, this.#progress));
      await this.#run(attempt, (recovery) => this.#publish(attempt, recovery)).catch(attempt.end);
      const error = causeOfAbort(attempt.signal.reason);
      if (stop.aborted || (isKafkaError(error) && error.code === "CLOSED")) return;
      this.#progress.enter("waiting");
      failures = this.#progress.hasFailed ? failures + 1 : 1;
      if (error instanceof TableChanged) {
        const fields = { capture: this.#settings.name, topic: error.message };
        logger.info("the capture starts again, because a table or its topic has changed", fields);
      } else {
        this.#refusal = refusalOf(error, this.#settings, this.#hasConnected);
        this.#progress.failed(this.#refusal ?? error, this.#refusal !== undefined);
        if (this.#refusal !== undefined) return await this.#reportRefusal();
      }
      await sleep(platform.clock, backoffMs(platform.random, failures, RETRIES), stop);
    }
  }

  async #run(attempt: Attempt, work: (recovery: Recovery) => Promise<void>): Promise<void> {
    attempt.repeat(TICK_MS, () => this.#gauges.register());
    const database = await Connection.open(attempt, "ordinary");
    this.#hasConnected = true;
    const databaseId = await identifyDatabase(database);
    const readNote = noteReader(this.#settings, databaseId);
    // A commit sends the records, so until then they only fill their batches.
    const options = { lingerMs: 1_000 };
    const producer = new NotedProducer(this.#kafka, this.#settings.group, readNote, options);
    try {
      await work(new Recovery(attempt, database, databaseId, producer));
    } finally {
      await producer.close();
    }
  }

  async #publish(attempt: Attempt, recovery: Recovery): Promise<never> {
    attempt.repeat(RECOVERED_MS, () => this.#progress.recovered());
    const recovered = await recovery.run();
    const forms = new ValueForms(recovered.database);
    const stream = new ChangeStream(attempt, recovered, forms);
    const comparison = new Comparison(attempt, recovered.database, forms, stream);
    this.#catchUp(attempt, stream, comparison).catch(attempt.end);
    attempt.repeat(TICK_MS, () => stream.checkTables());
    return await stream.run();
  }

  /** The program gets the refusal in any case, so a failure of the report is ignored. */
  async #reportRefusal(): Promise<void> {
    this.#progress.enter("stopped");
    const attempt = (this.#attempt = new Attempt(this.#kafka, this.#settings, this.#progress));
    attempt.repeat(REPORT_MS, () => attempt.end(undefined));
    await this.#run(attempt, (recovery) => recovery.reportRefusal()).catch(() => undefined);
    attempt.end(undefined);
  }

  /** Runs the comparison whenever a table needs it, and answers `caughtUp`. */
  async #catchUp(attempt: Attempt, stream: ChangeStream, comparison: Comparison): Promise<never> {
    for (let isFirst = true; ; isFirst = false) {
      await comparison.run();
      const waiters = [...this.#waiters];
      if (!isFirst && waiters.length === 0) {
        await attempt.pause(TICK_MS, (this.#newWaiter = new AbortController()).signal);
        continue;
      }
      await stream.checkTables();
      await stream.flush();
      this.#progress.recovered();
      for (const waiter of comparison.isDone ? waiters : []) {
        this.#waiters.delete(waiter);
        waiter.resolve();
      }
    }
  }
}

/** Returns `undefined` for an error that may pass. */
function refusalOf(
  error: unknown,
  { group, tables }: CaptureSettings,
  hasConnected: boolean,
): CaptureError | undefined {
  if (error instanceof CaptureError) return error;
  const refusal = (remedy: string): CaptureError =>
    new CaptureError(messageOf(error), { remedy, cause: error });
  if (hasSqlState(error, PERMISSION_DENIED)) return refusal("Grant this permission to the role.");
  // Later, a password may be in the middle of its rotation, or the database in that of a restore.
  if (!hasConnected && hasSqlState(error, LOGIN_REFUSED))
    return refusal("Correct the option database, or allow the login in pg_hba.conf.");
  if (error instanceof TopicMismatch)
    return refusal(
      "Declare the topic as it is, or change it with moldau topic alter. If it has another purpose, set the table's option topic.",
    );
  if (!(error instanceof AuthorizationError)) return undefined;
  const topics = tables.map(({ name }) => name);
  return refusal(grantRemedy(capturePermissions(group, topics)));
}
