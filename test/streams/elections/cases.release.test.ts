import { test } from "node:test";
import { checkElection, type Election } from "./check.fixture.ts";

const UNREAD: Election = {
  topic: "in",
  partitions: 1,
  instances: 1,
  standbys: 0,
  lostRounds: 2,
  isUnread: true,
  restart: "none",
  fate: "running",
  laterRounds: 0,
  remedy: "reset",
};

test("a task does not wait for the lost records of a table", () =>
  checkElection({ ...UNREAD, topic: "merged" }));

test("a task does not wait for the lost records of a global table", () =>
  checkElection({ ...UNREAD, topic: "rows" }));

test("a start does not wait for the lost records of a global table", () =>
  checkElection({ ...UNREAD, topic: "rows", restart: "plain" }));

for (const fate of ["closed", "cut off"] as const)
  test(`a global table from a folder notices that its topic has other records, if it was ${fate}`, () =>
    checkElection({
      ...UNREAD,
      topic: "rows",
      isUnread: false,
      restart: "plain",
      fate,
      laterRounds: 3,
    }));

test("the lost records of a source do not hold back time downstream of a repartition", () =>
  checkElection({ ...UNREAD, partitions: 2 }));

test("a loss of input is noticed after a start with acceptOffsets has read nothing", () =>
  checkElection({
    ...UNREAD,
    isUnread: false,
    restart: "acceptOffsets",
    fate: "closed",
    laterRounds: 3,
  }));

test("the remedy for a changelog leaves no lost rows in the folders", () =>
  checkElection({
    ...UNREAD,
    topic: "app-first-changelog",
    isUnread: false,
    remedy: "acceptOffsets",
  }));

for (const [name, change] of Object.entries<Partial<Election>>({
  "while the sender is idle": {},
  "after an earlier start with acceptOffsets": { restart: "acceptOffsets" },
  "when the sender writes again": { laterRounds: 3, remedy: "acceptOffsets" },
  "at the next start": { fate: "wiped", partitions: 2, laterRounds: 3 },
  "if only their marker is lost": { lostRounds: 0, losesMarker: true, laterRounds: 1 },
}))
  test(`the loss of unread records of a repartition topic is noticed ${name}`, () =>
    checkElection({ ...UNREAD, topic: "app-by-repartition", ...change }));

for (const restart of ["none", "acceptOffsets"] as const)
  test(`a running task notices that its changelog has lost a commit marker, restart: ${restart}`, () =>
    checkElection({
      ...UNREAD,
      topic: "app-first-changelog",
      isUnread: false,
      lostRounds: 0,
      losesMarker: true,
      restart,
    }));

test("an election that loses nothing does not stop a program with unread repartitioned records", () =>
  checkElection({ ...UNREAD, topic: "app-by-repartition", lostRounds: 0, laterRounds: 1 }));
