import { test } from "node:test";
import { checkElection, generateElection } from "./check.fixture.ts";

const [first = 1, last = first] = (process.env["ELECTION_SEEDS"] ?? "8-15").split("-").map(Number);

for (let seed = first; seed <= last; seed++)
  test(`an unclean election leaves the results of the model or an error, seed ${seed}`, () =>
    checkElection(generateElection(seed), seed));
