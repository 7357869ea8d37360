import { test } from "node:test";
import { compareProgram } from "./compare.fixture.ts";
import type { Action, Moment, Program } from "./generate.fixture.ts";

const run = {
  autoCommit: true,
  eachBatchAutoResolve: false,
  autoCommitThreshold: null,
  partitionsConsumedConcurrently: 1,
};
const manual = { ...run, autoCommit: false };
const plain: Program = {
  handler: "eachBatch",
  fromBeginning: true,
  committed: undefined,
  run,
  chosen: 1,
  actions: [],
  stopsAt: undefined,
  stopsBy: "disconnect",
};

const at = (
  moment: Moment,
  kind: Action["kind"],
  offset = "10",
  partition: unknown = 0,
): Action => ({ moment, kind, offset, partition });

const programs: Record<string, Partial<Program>> = {
  "commits while it joins and stops": {
    run: manual,
    actions: [at("joining", "commitOffsets", "5"), at("handler ends", "commitOffsets")],
    stopsAt: "handler",
  },
  "resolves an offset after its handler, and stops": {
    actions: [at("idle", "resolveOffset")],
    stopsAt: "idle",
  },
  "seeks ahead and stops": { actions: [at("handler", "seek")], stopsAt: "handler" },
  "seeks to -1": { actions: [at("joining", "seek", "-1")] },
  "seeks to -1 without autoCommit": {
    run: manual,
    fromBeginning: false,
    actions: [at("joining", "seek", "-1")],
  },
  "has a handler of over five minutes": {
    actions: [at("handler", "slow")],
    run: { ...run, partitionsConsumedConcurrently: 2 },
  },
  "is denied its group during a handler": { actions: [at("handler", "denied group")] },
  "saves the functions of its handler": {
    committed: 2,
    actions: [at("rebalanced", "heartbeat"), at("rebalanced", "resolveOffset", "0")],
  },
  "names a partition by a string": {
    actions: [at("joining", "seek", "+4", "0"), at("joining", "pause", "", "0")],
  },
  "commits behind the seek of a paused partition": {
    actions: [at("joined", "pause"), at("joined", "seek", "5"), at("idle", "commitOffsets", "NaN")],
  },
};

for (const [name, program] of Object.entries(programs)) {
  test(`a consumer that ${name} gets all that it gets from kafkajs`, () =>
    compareProgram({ ...plain, ...program }));
}
