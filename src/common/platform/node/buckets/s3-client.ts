import type { S3 } from "@aws-sdk/client-s3";
import {
  BucketLocationError,
  checkedLocation,
  type S3Location,
} from "../../../core/bucket-location.ts";
import { messageOf } from "../../../core/errors.ts";
import type { Clock } from "../../clock.ts";
import { ObjectStoreError } from "../../object-store.ts";
import { sleep, untilAborted } from "../../waiting.ts";
import { AwsCredentials } from "./aws-credentials.ts";
import { DEFAULT_REGION, type Environment, variable, withEnvironment } from "./aws-environment.ts";
import type { Call } from "./calls.ts";
import { type Exchange, type S3Answer, S3Connections } from "./s3-connections.ts";
import { connectionError, fieldOf, refusalError } from "./s3-errors.ts";
import { newSdk, type SendOptions, type Signing } from "./s3-sdk.ts";

export const ATTEMPTS_MAX = 4;
const FIRST_PAUSE_MS = 100;
export const ATTEMPT_TIMEOUT_MS = 120_000;
const CALL_TIMEOUT_MS = 300_000;
/** Stores accept signatures whose time is off by less than this. */
const CLOCK_SKEW_MS_MIN = 4 * 60_000;
const FORBIDDEN = 403;

export interface S3Request<Output, T> {
  ask(s3: S3, options: SendOptions): Promise<Output>;
  readonly into?: Buffer | undefined;
  /** The timeout of all attempts together. */
  readonly timeoutMs?: number;
  /** Reads a successful answer. If it throws a retriable error, the request is repeated. */
  read(answer: S3Answer, output: Output): T;
}

/** Sends requests to one bucket through the SDK, and repeats those that fail for a transient reason. It follows no redirects. */
export class S3Client {
  readonly #location: S3Location;
  readonly #clock: Clock;
  readonly #credentials: AwsCredentials;
  readonly #connections: S3Connections;
  #region: string;
  #sdk: (Signing & { readonly s3: S3 }) | undefined;
  /** How far the clock of the store is ahead of the local clock. */
  #clockOffsetMs = 0;

  constructor(location: S3Location, env: Environment, clock: Clock) {
    this.#location = withEnvironment(location, env);
    this.#clock = clock;
    this.#credentials = new AwsCredentials(this.#location, env, clock);
    this.#connections = new S3Connections(variable(env, "AWS_CA_BUNDLE"));
    this.#region = this.#location.region ?? DEFAULT_REGION;
  }

  async send<Output, T>(call: Omit<Call, "abort">, request: S3Request<Output, T>): Promise<T> {
    this.#checkEnvironment(call.what);
    const { attemptTimeoutMs = ATTEMPT_TIMEOUT_MS, callTimeoutMs = CALL_TIMEOUT_MS } =
      this.#location;
    const endMs = this.#clock.monotonicMs() + (request.timeoutMs ?? callTimeoutMs);
    for (let attempt = 1; ; attempt++) {
      try {
        const timeoutMs = Math.min(attemptTimeoutMs, Math.ceil(endMs - this.#clock.monotonicMs()));
        return await this.#attempt(call, request, timeoutMs);
      } catch (thrown) {
        call.signal.throwIfAborted();
        const pauseMs = FIRST_PAUSE_MS * 3 ** (attempt - 1) * (0.5 + Math.random());
        const isLast = attempt === ATTEMPTS_MAX || this.#clock.monotonicMs() + pauseMs >= endMs;
        if (isLast || !(thrown instanceof ObjectStoreError && thrown.retriable)) throw thrown;
        await sleep(this.#clock, pauseMs, call.signal);
        call.signal.throwIfAborted();
      }
    }
  }

  close(): void {
    this.#credentials.close();
    this.#connections.close();
  }

  #checkEnvironment(what: string): void {
    try {
      checkedLocation(this.#location);
    } catch (thrown) {
      if (!(thrown instanceof BucketLocationError)) throw thrown;
      throw new ObjectStoreError("invalid", `cannot ${what}: ${thrown.message}`, {
        remedy: `Check AWS_REGION and AWS_ENDPOINT_URL. ${thrown.remedy}`,
      });
    }
  }

  /** The SDK would keep the first keys that it gets. */
  #sdkFor({ region, credentials }: Omit<Signing, "nowMs">): S3 {
    if (this.#sdk?.region !== region || this.#sdk.credentials !== credentials) {
      const signing = {
        region,
        credentials,
        nowMs: () => this.#clock.nowMs() + this.#clockOffsetMs,
      };
      this.#sdk = { ...signing, s3: newSdk(this.#location, signing) };
    }
    return this.#sdk.s3;
  }

  /** Signs later requests with the time of the store. Returns whether a retry can succeed. */
  #correctClock({ status, headers }: S3Answer, usedOffsetMs: number): boolean {
    const offsetMs = Date.parse(headers.date ?? "") - this.#clock.nowMs();
    const isSkewed = status === FORBIDDEN && Math.abs(offsetMs - usedOffsetMs) >= CLOCK_SKEW_MS_MIN;
    if (isSkewed) this.#clockOffsetMs = offsetMs;
    return isSkewed;
  }

  async #attempt<Output, T>(
    { what, signal }: Omit<Call, "abort">,
    request: S3Request<Output, T>,
    timeoutMs: number,
  ): Promise<T> {
    const credentials = await untilAborted(this.#credentials.current(what), signal);
    const region = this.#region;
    const clockOffsetMs = this.#clockOffsetMs;
    let answer: S3Answer | undefined;
    const options: SendOptions = {
      exchange: async (signed) =>
        (answer = await this.#exchange({ ...signed, what, into: request.into, signal }, timeoutMs)),
    };
    let thrown: unknown;
    try {
      const output = await request.ask(this.#sdkFor({ region, credentials }), options);
      if (answer !== undefined) return request.read(answer, output);
    } catch (caught) {
      if (caught instanceof ObjectStoreError) throw caught;
      thrown = caught;
    }
    if (answer === undefined) {
      throw new ObjectStoreError("invalid", `cannot ${what}: ${messageOf(thrown)}`, {
        remedy: "Check the name of the bucket, the region and the endpoint.",
      });
    }
    const error = refusalError(what, { status: answer.status, thrown }, credentials);
    // AWS_REGION names the region of the machine, which need not be that of the bucket.
    const actual = String(answer.headers["x-amz-bucket-region"] ?? fieldOf(thrown, "Region") ?? "");
    const hasMoved = error.kind === "invalid" && actual !== region && /^[\w-]+$/.test(actual);
    if (hasMoved) this.#region = actual;
    const mayPass =
      hasMoved ||
      this.#correctClock(answer, clockOffsetMs) ||
      (fieldOf(thrown, "Code") === "ExpiredToken" && this.#credentials.expire());
    throw mayPass
      ? new ObjectStoreError("unavailable", error.message, { remedy: error.remedy ?? "" })
      : error;
  }

  async #exchange(exchange: Exchange, timeoutMs: number): Promise<S3Answer> {
    exchange.signal.throwIfAborted();
    const attempt = new AbortController();
    const abort = (): void => attempt.abort(exchange.signal.reason);
    const timer = this.#clock.setTimer(Math.max(0, timeoutMs), () =>
      attempt.abort(new Error(`it took more than ${timeoutMs} ms`)),
    );
    exchange.signal.addEventListener("abort", abort);
    try {
      return await this.#connections.exchange({ ...exchange, signal: attempt.signal });
    } catch (thrown) {
      throw thrown instanceof ObjectStoreError
        ? thrown
        : connectionError(exchange.what, exchange.url, thrown);
    } finally {
      timer.cancel();
      exchange.signal.removeEventListener("abort", abort);
    }
  }
}
