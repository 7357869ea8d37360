import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { test } from "node:test";
import kafkajs from "kafkajs";
import { brokerError, clientError } from "../../src/libraries/client/errors/errors.ts";
import * as errors from "../../src/libraries/kafkajs/errors/errors.ts";
import { protocolError, translateError } from "../../src/libraries/kafkajs/errors/translate.ts";
import { ErrorCode } from "../../src/common/protocol/error-code.ts";

type ErrorClass = new (...parameters: unknown[]) => Error;

const reason = Object.assign(new Error("why"), { type: "SOME", code: 7, retriable: false });
const details = {
  topic: "orders",
  partition: 1,
  memberId: "m",
  retryCount: 2,
  retryTime: 3,
  broker: "b:1",
  code: "ECONNRESET",
  host: "b",
  port: 1,
  correlationId: 4,
  createdAt: 5,
  sentAt: 6,
  pendingDuration: 1,
  unknownPartitions: [],
  apiKey: 0,
  apiName: "Produce",
};

/** The classes above an error, and its fields without the message. */
function shapeOf(error: Error): unknown {
  const classes: string[] = [];
  for (let above = error; above !== Error.prototype; classes.push(above.constructor.name)) {
    above = Object.getPrototypeOf(above) as Error;
  }
  const fields = Object.entries(error).filter(
    ([name]) => !["message", "cause", "helpUrl"].includes(name),
  );
  return { classes, cause: error.cause, ...Object.fromEntries(fields) };
}

test("each error class has the hierarchy, the name and the fields of kafkajs's", () => {
  for (const [name, Ours] of Object.entries(errors) as [string, ErrorClass][]) {
    const Theirs = Reflect.get(kafkajs, name) as ErrorClass;
    const parameters = name.includes("DeleteTopicRecords")
      ? [{ partitions: [{ error: reason }] }]
      : [reason, details, 9];
    assert.deepEqual(shapeOf(new Ours(...parameters)), shapeOf(new Theirs(...parameters)), name);
  }
});

test("each error code that kafkajs knows has its message, type and retriable", () => {
  const { errorCodes } = createRequire(import.meta.url)("kafkajs/src/protocol/error.js") as {
    errorCodes: { type: string; code: number; retriable: boolean; message: string }[];
  };
  const pick = ({ type, code, retriable, message }: (typeof errorCodes)[number]): unknown => [
    type,
    code,
    retriable,
    message,
  ];
  assert.deepEqual(
    errorCodes.map(({ code }) => pick(protocolError(code))),
    errorCodes.map(pick),
  );
});

test("an error of the client becomes the class that kafkajs throws for the same cause", () => {
  const context = { broker: "b:1", correlationId: 3, topic: "orders", partition: 2 };
  const cause = Object.assign(new Error("refused"), { code: "ECONNREFUSED" });
  const cases = [
    [
      brokerError(ErrorCode.PRODUCER_FENCED, {}),
      { name: "KafkaJSProtocolError", type: "INVALID_PRODUCER_EPOCH", code: 47 },
    ],
    [
      brokerError(ErrorCode.OFFSET_OUT_OF_RANGE, context),
      { name: "KafkaJSOffsetOutOfRange", topic: "orders", partition: 2 },
    ],
    [
      clientError("CONNECTION_FAILED", "x", { context, cause }),
      {
        name: "KafkaJSConnectionError",
        broker: "b:1",
        code: "ECONNREFUSED",
        message: /^Connection error: connect ECONNREFUSED b:1/,
      },
    ],
    [
      clientError("CONNECTION_CLOSED", "x", { context }),
      { name: "KafkaJSConnectionClosedError", host: "b", port: 1, message: /^Closed connection/ },
    ],
    [
      clientError("TIMED_OUT", "x", { context }),
      { name: "KafkaJSRequestTimeoutError", correlationId: 3, retriable: true },
    ],
    [
      clientError("UNSUPPORTED_API", "x", { context: { apiKey: 45 } }),
      { name: "KafkaJSServerDoesNotSupportApiKey", apiKey: 45 },
    ],
    [
      clientError("SASL_PROTOCOL", "x"),
      { name: "KafkaJSSASLAuthenticationError", retriable: false },
    ],
    [clientError("INVALID_ARGUMENT", "x"), { name: "KafkaJSNonRetriableError", message: "x" }],
  ] as const;
  for (const [error, expected] of cases) {
    assert.throws(() => {
      throw translateError(error);
    }, expected);
  }
  assert.equal(translateError(reason), reason);
});
