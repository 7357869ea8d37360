import { describe, test } from "node:test";
import * as fc from "fast-check";
import { checkHistory, type History } from "./history.fixture.ts";

const LOST_BROKER = "the connections to the broker are lost silently";
const LOST_DATABASE = "the connections to the database are lost silently";
const FROZEN = "a second instance waits for a frozen one";

/** The oldest and the newest version get all events. */
const HISTORIES: readonly Omit<History, "name" | "file" | "seed">[] = [
  { version: 18, broker: "kafka", longOutage: LOST_BROKER },
  { version: 18, broker: "moldau", longOutage: LOST_DATABASE },
  { version: 14, broker: "moldau", longOutage: FROZEN },
  { version: 15, broker: "moldau", longOutage: LOST_DATABASE, roundsMax: 7 },
  { version: 16, broker: "moldau", longOutage: LOST_BROKER, roundsMax: 7 },
  { version: 17, broker: "moldau", longOutage: FROZEN, roundsMax: 7 },
];

describe("a long history keeps the rule", { concurrency: 3 }, () => {
  const seed = fc.readConfigureGlobal().seed ?? 1;
  for (const history of HISTORIES) {
    const name = `with PostgreSQL ${history.version} and ${history.broker === "kafka" ? "Apache Kafka" : "Moldau"}`;
    test(name, () => checkHistory({ ...history, name, seed, file: import.meta.filename }));
  }
});
