/** A server on loopback whose answers a test writes, for the faults that no real store shows on demand. */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import type { TestContext } from "node:test";
import type { S3Location } from "../../../src/common/core/bucket-location.ts";
import type { Clock } from "../../../src/common/platform/clock.ts";
import type { Environment } from "../../../src/common/platform/node/buckets/aws-environment.ts";
import { S3Store } from "../../../src/common/platform/node/buckets/s3-store.ts";
import {
  type Credential,
  makeAuthority,
} from "../../../src/common/platform/node/certificates.fixture.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { SimClock } from "../../../src/common/platform/simulated/clock.ts";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import { DUMMY_KEYS } from "./s3-servers.fixture.ts";

/** The pauses between attempts are shorter than this, and the timeouts are longer. */
const PAUSE_MS_MAX = 1500;

export interface Received {
  /** The method and the path, as in `GET /b/key`. It lacks the parameter `x-id` of the SDK, which S3 ignores. */
  readonly line: string;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: Buffer;
}

export type Answer = (response: http.ServerResponse, request: Received) => unknown;

export function answer(
  status: number,
  body = "",
  headers: http.OutgoingHttpHeaders = { etag: '"tag"' },
): Answer {
  return (response) => response.writeHead(status, headers).end(body);
}

export function refusal(status: number, code: string, message = ""): Answer {
  return answer(status, `<Error><Code>${code}</Code><Message>${message}</Message></Error>`, {});
}

export interface MockAws {
  readonly url: string;
  readonly received: Received[];
  /** The next answers. After them each request gets the usual one. */
  readonly planned: Answer[];
  /** The time of the stores. Pauses between attempts end at once, and timeouts only when a test moves it. */
  readonly time: SimClock;
  open(changes?: Partial<S3Location>, env?: Environment): S3Store;
}

export async function mockAws(
  t: TestContext,
  usual: Answer = answer(200, "content"),
  tls?: Credential,
): Promise<MockAws> {
  const received: Received[] = [];
  const planned: Answer[] = [];
  const serve: http.RequestListener = (request, response) => {
    const respond = (body: Buffer): void => {
      const line = `${request.method} ${request.url}`.replace(/[?&]x-id=\w+/, "");
      const one = { line, headers: request.headers, body };
      received.push(one);
      response.sendDate = false;
      (planned.shift() ?? usual)(response, one);
    };
    buffer(request).then(respond, () => response.destroy());
  };
  const server = tls === undefined ? http.createServer(serve) : https.createServer(tls, serve);
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(async () => {
    server.close().closeAllConnections();
    await once(server, "close");
  });
  const url = `${tls === undefined ? "http" : "https"}://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const time = new SimClock();
  const clock: Clock = {
    nowMs: () => time.nowMs(),
    monotonicMs: () => time.monotonicMs(),
    defer: (fire) => nodeClock.defer(fire),
    setTimer: (delayMs, fire) =>
      delayMs < PAUSE_MS_MAX ? nodeClock.setTimer(0, fire) : time.setTimer(delayMs, fire),
  };
  // Every service has the address of this server, so that even a bug sends nothing elsewhere.
  const services = { AWS_ENDPOINT_URL: url, AWS_EC2_METADATA_SERVICE_ENDPOINT: url };
  const open: MockAws["open"] = (changes, env) => {
    const location: S3Location = {
      kind: "s3",
      bucket: "b",
      prefix: "",
      endpoint: url,
      credentials: DUMMY_KEYS,
      ...changes,
    };
    const store = new S3Store(location, { ...services, ...env }, clock);
    t.after(() => store.close());
    return store;
  };
  return { url, received, planned, time, open };
}

/** Sets variables of this process until the test ends, because AWS's libraries read them there. */
export function setVariables(t: TestContext, variables: Readonly<Record<string, string>>): void {
  for (const [name, value] of Object.entries(variables)) {
    const before = process.env[name];
    process.env[name] = value;
    t.after(() => {
      if (before === undefined) delete process.env[name];
      else process.env[name] = before;
    });
  }
}

/** Creates a CA, and a certificate for a server on loopback. `AWS_CA_BUNDLE` is the CA's file. */
export function loopbackTls(t: TestContext): { credential: Credential; AWS_CA_BUNDLE: string } {
  const scratch = scratchFolder();
  t.after(() => scratch.remove());
  const authority = makeAuthority("own");
  const AWS_CA_BUNDLE = join(scratch.path, "ca.pem");
  writeFileSync(AWS_CA_BUNDLE, authority.cert);
  return { credential: authority.issue({ commonName: "s3", names: ["127.0.0.1"] }), AWS_CA_BUNDLE };
}

export async function mockWithTls(
  t: TestContext,
  usual?: Answer,
): Promise<{ aws: MockAws; AWS_CA_BUNDLE: string }> {
  const { credential, AWS_CA_BUNDLE } = loopbackTls(t);
  return { aws: await mockAws(t, usual, credential), AWS_CA_BUNDLE };
}
