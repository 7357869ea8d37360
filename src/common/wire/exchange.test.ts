import assert from "node:assert/strict";
import { test } from "node:test";
import { heartbeatRequest, heartbeatResponse } from "../protocol/messages/heartbeat.ts";
import { Reader } from "../protocol/reader.ts";
import { apiCall } from "./api-call.ts";
import { TypedExchange } from "./exchange.ts";
import { WireError } from "./wire-error.ts";

const call = apiCall(heartbeatRequest, heartbeatResponse);
const times = { startedMs: 0, deadlineMs: 1_000 };

test("a settled exchange keeps neither its response nor the promise of it", async () => {
  const answered = new TypedExchange(call, 0, 1, times);
  const answer = answered.promise;
  answered.answer(new Reader(Buffer.from([0, 0, 0, 1, 0, 0])));
  assert.equal((await answer).errorCode, 0);
  assert.throws(() => answered.promise, /before it settles/);

  const failed = new TypedExchange(call, 0, 2, times);
  const failure = failed.promise;
  failed.fail(new WireError("CLOSED", "closed"));
  await assert.rejects(failure, { code: "CLOSED" });
  assert.throws(() => failed.promise, /before it settles/);
});
