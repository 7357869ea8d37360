import { test } from "node:test";
import { checkHistory } from "./history.fixture.ts";

const name = "a short history keeps the rule";

test(name, () =>
  checkHistory({
    name,
    file: import.meta.filename,
    seed: 1,
    broker: "moldau",
    events: ["a kill in the middle of a huge transaction", "TRUNCATE", "a crash of the database"],
  }),
);
