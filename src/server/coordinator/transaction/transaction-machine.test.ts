import assert from "node:assert/strict";
import { test } from "node:test";
import { ID, idIn, LoadedMachine } from "./transaction-machine.fixture.ts";
import { transactionStates } from "../../../common/records/transaction-states.ts";

test("a new coordinator sends the markers of the decided transactions, and of no others", () => {
  const known = transactionStates.map((state) => idIn(state, { transactionalId: state }));
  const { machine, sent } = new LoadedMachine(...known);
  machine.onLoaded();
  assert.deepEqual(sent, [
    idIn("PrepareCommit", { transactionalId: "PrepareCommit" }),
    idIn("PrepareAbort", { transactionalId: "PrepareAbort" }),
  ]);
});

test("decisions see a tombstone at once, and readers when it is committed", () => {
  const known = idIn("Empty");
  const { machine, timeline } = new LoadedMachine(known);
  const commit = (): void => {
    timeline.seal();
    timeline.commitOldest();
  };
  commit();
  machine.replay({ transactionalId: ID, value: null });
  assert.deepEqual([machine.get(ID), machine.all()], [undefined, []]);
  assert.deepEqual([machine.getCommitted(ID), machine.committed()], [known, [known]]);
  commit();
  assert.deepEqual([machine.getCommitted(ID), machine.committed()], [undefined, []]);
});
