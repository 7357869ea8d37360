import { optional, field } from "../../output/shape.ts";
import { HEALTH_LEVELS } from "../../../admin/stream-programs/health-levels.ts";

const figures = field.object(
  {
    records: optional(field.integer("input records")),
    rate: optional(field.number("records per second")),
    lag: optional(field.integer("offsets that wait to be read")),
    late: optional(field.integer("records that came too late for their place in time order")),
    dropped: optional(field.integer("late records that a step could no longer use")),
    early: optional(field.integer("lookups that found no row, although their key has a later one")),
    skipped: optional(field.integer("records without the key or value that a step needs")),
    failed: optional(field.integer("records for which a codec or a callback threw")),
    stateBytes: optional(field.integer("size of the state")),
  },
  "counts are since the start of each instance; an unknown metric is missing",
);

const task = field.object({
  stage: field.text(""),
  partition: field.integer(""),
  role: field.text("active, restoring or standby"),
  restoreLag: optional(field.integer("changelog records left to read")),
  streamTime: optional(field.integer("milliseconds since 1970")),
  heldBackBy: optional(
    field.object(
      { topic: field.text(""), partition: field.integer("") },
      "partition for which the stream time waits",
    ),
  ),
  waits: optional(
    field.rows("steps whose records wait because of inOrder", {
      step: field.text(""),
      oldestTime: field.integer("time of the oldest waiting record"),
      waitsFor: field.list(field.text(""), "upstream steps that can still emit an earlier result"),
    }),
  ),
  rebuildLag: optional(field.integer("offsets left to read again after the reset of a step")),
  stall: optional(
    field.object(
      {
        cause: field.text("restore, input, time or quiet"),
        forMs: field.integer(""),
        subject: optional(field.text("the topic or step that waits")),
      },
      "why the task makes no progress",
    ),
  ),
});

const instance = field.object({
  memberId: field.text(""),
  clientId: field.text(""),
  host: field.text(""),
  phase: field.text("unknown if it does not report"),
  readiness: optional(field.text("loading or ready, if the program has a readiness probe")),
  endpoint: optional(field.text("host:port for queries")),
  tasks: optional(field.list(task, "")),
  figures,
});

const step = field.object({
  id: field.text(""),
  kind: field.text("source, filter, aggregate, …"),
  name: optional(field.text("")),
  detail: optional(field.text("such as the window")),
  inputs: field.list(field.text(""), "ids of the steps that feed it"),
  topic: optional(field.text("topic that it reads or writes")),
  reads: field.boolean("whether it reads the topic"),
  hasState: field.boolean(""),
  isGlobal: field.boolean("whether every instance has all of it"),
  figures,
});

const failure = field.object(
  {
    atMs: field.integer(""),
    message: field.text(""),
    code: optional(field.text("")),
    remedy: optional(field.text("")),
    step: optional(field.text("")),
    recordId: optional(field.text("such as orders-0@17")),
  },
  "error of the last instance of a stopped program",
);

export const streamHealth = field.object(
  {
    state: field.text(Object.keys(HEALTH_LEVELS).join(", ")),
    reason: field.text(""),
    remedy: optional(field.text("")),
    earlyLookups: optional(field.integer("the sum of early over the running instances")),
    drops: optional(
      field.object(
        { records: field.integer(""), lastMs: field.integer("time of the last drop, or 0") },
        "late records that were dropped, also before restarts",
      ),
    ),
  },
  "whether a program of moldau/streams works; only in moldau streams",
);

export const streamProgram = field.object(
  {
    name: field.text(""),
    state: field.text("running, rebalancing, restoring, stopped, resetting or unknown"),
    health: streamHealth,
    failure: optional(failure),
    instances: field.list(instance, ""),
    steps: field.list(step, "the topology"),
    figures,
  },
  "only for a program of moldau/streams in moldau streams describe",
);
