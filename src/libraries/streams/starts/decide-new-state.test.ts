import assert from "node:assert/strict";
import { test } from "node:test";
import { json, topic } from "../../client/index.ts";
import { planOf, streams } from "../app.ts";
import type { StreamsOptions } from "../topology/options.ts";
import { tumbling } from "../topology/windows.ts";
import { decideNewState, lossWarnings, missingChoice } from "./decide-new-state.ts";

const fares = topic("fares", { key: "string", value: json<number>() });
const SITUATIONS = {
  "a first start": { isFirst: true },
  "a first start after retention": { isFirst: true, first: 5, offset: 5 },
  "a first start on a compacted topic": { isFirst: true, compacted: ["fares"] },
  "a reset to a later offset": { isFirst: true, offset: 5 },
  "an unread source": {},
  "an unread source of a running program": { hasInstances: true },
  "a consumed source": { offset: 5 },
  "a consumed and expired source": { first: 5, offset: 5, time: 1 },
};
const UNREAD = {
  isFirst: false,
  first: 0,
  end: 9,
  offset: 0,
  time: -1,
  hasInstances: false,
  compacted: [],
};

function outcome(
  situation: keyof typeof SITUATIONS,
  kind: "window" | "total",
  options: StreamsOptions = {},
): string {
  const { isFirst, hasInstances, compacted, ...place } = { ...UNREAD, ...SITUATIONS[situation] };
  const app = streams("app", options);
  const stream = app.stream(fares).keyBy("by", () => "all");
  (kind === "window" ? stream.window(tumbling({ sizeMs: 10, graceMs: 0 })) : stream).count("new");
  const plan = planOf(app);
  const states = decideNewState(plan, {
    previous: isFirst ? undefined : { inputs: [{ topic: "fares", partitions: 1 }] },
    newSteps: plan.steps.filter(({ id }) => id === "new"),
    places: [{ topic: "fares", partition: 0, hasOffset: true, ...place }],
    compacted,
    hasInstances,
    history: undefined,
  });
  if (missingChoice(plan, states) !== undefined) return "refused";
  return lossWarnings(plan, states).length > 0 ? "warns" : (states[0]!.from ?? "runs");
}

for (const [situation, window, total, fromNow] of [
  ["a first start", "runs", "runs", "history"],
  ["a first start after retention", "warns", "warns", "warns"],
  ["a first start on a compacted topic", "warns", "warns", "warns"],
  ["a reset to a later offset", "warns", "warns", "warns"],
  ["an unread source", "runs", "runs", "now"],
  ["an unread source of a running program", "refused", "warns", "now"],
  ["a consumed source", "refused", "warns", "now"],
  ["a consumed and expired source", "refused", "warns", "now"],
] as const) {
  test(`new state lacks no input silently with ${situation}`, () => {
    assert.equal(outcome(situation, "window", { startFrom: { other: "now" } }), window);
    assert.equal(outcome(situation, "total"), total);
    assert.equal(outcome(situation, "window", { startFrom: { new: "now" } }), fromNow);
  });
}

test("a choice other than history and now is refused", () => {
  assert.throws(() => streams("app", { startFrom: { new: "earliest" as "now" } }), /history/);
});
