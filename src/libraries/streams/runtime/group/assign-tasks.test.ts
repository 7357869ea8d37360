import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { nameOfPartition, type TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { TaskSpec } from "../layout.ts";
import { tasksOf } from "../task-specs.fixture.ts";
import { assignmentData, assignTasks, taskSignature } from "./assign-tasks.ts";
import { placeTasks } from "./place-tasks.ts";

class Member {
  readonly memberId: string;
  owned: readonly TopicPartition[] = [];
  generation = 0;
  signature: string | undefined;
  active: readonly string[] = [];
  standby: readonly string[] = [];
  stored: readonly string[] = [];
  spares: readonly string[] = [];

  constructor(memberId: string) {
    this.memberId = memberId;
  }
}

/** One generation, before which all standbys have caught up. Returns whether a member asks for another. */
function rebalance(tasks: readonly TaskSpec[], members: readonly Member[], standbys = 0): boolean {
  const subscriptions = members.map(
    ({
      memberId,
      owned,
      generation,
      active,
      standby,
      stored,
      spares,
      signature = taskSignature(tasks),
    }) => {
      const data = {
        join: "",
        signature,
        standbys,
        warm: [...active, ...standby, ...spares],
        stored,
      };
      return {
        memberId,
        instanceId: memberId,
        topics: [],
        owned,
        generation,
        rack: null,
        userData: Buffer.from(JSON.stringify(data)),
      };
    },
  );
  const assignments = assignTasks(tasks, subscriptions);
  let needsAnother = false;
  for (const member of members) {
    const { partitions, userData } = assignments.get(member.memberId)!;
    const { standby, warming, owners } = assignmentData.read(JSON.parse(String(userData)));
    const active = owners.find(({ instanceId }) => instanceId === member.memberId)!.tasks;
    needsAnother ||= warming.length > 0 || member.active.some((id) => !active.includes(id));
    Object.assign(member, {
      owned: partitions,
      active,
      standby,
      stored: [...new Set([...member.stored, ...active, ...standby])],
    });
  }
  return needsAnother;
}

function settle(tasks: readonly TaskSpec[], members: readonly Member[], standbys = 0): void {
  for (let rounds = 1, again = true; again; rounds++) {
    assert.ok(rounds <= 10, "the rebalances come to an end");
    const owners = new Map(
      members.flatMap((one) =>
        one.owned.map((partition) => [nameOfPartition(partition), one] as const),
      ),
    );
    again = rebalance(tasks, members, standbys);
    for (const one of members)
      for (const partition of one.owned)
        assert.equal(owners.get(nameOfPartition(partition)) ?? one, one);
  }
}

const spread = (counts: readonly number[]): number => Math.max(...counts) - Math.min(...counts);

test("after any joins and leaves each task has one owner and its standbys, evenly, and stays there", async () => {
  const stages = fc.array(
    fc.record({ count: fc.integer({ min: 1, max: 7 }), hasState: fc.boolean() }),
    { minLength: 1, maxLength: 4 },
  );
  const changes = fc.array(fc.subarray(["a", "b", "c", "d", "e"], { minLength: 1 }), {
    maxLength: 4,
  });
  const property = fc.property(stages, changes, fc.nat(2), (shapes, groups, standbys) => {
    const tasks = shapes.flatMap((shape, index) =>
      tasksOf([`left${index}`, `right${index}`], shape),
    );
    let members: Member[] = [];
    for (const names of groups) {
      members = names.map(
        (name) => members.find(({ memberId }) => memberId === name) ?? new Member(name),
      );
      settle(tasks, members, standbys);
      for (const { id, stage, stores } of tasks) {
        assert.equal(members.filter(({ active }) => active.includes(id)).length, 1);
        const copies = members.filter(
          ({ active, standby }) => standby.includes(id) && !active.includes(id),
        );
        assert.equal(copies.length, stores.length * Math.min(standbys, members.length - 1));
        assert.ok(
          spread(
            members.map(({ owned }) => owned.filter(({ topic }) => topic === stage.name).length),
          ) <= 1,
        );
      }
      assert.ok(spread(members.map(({ active }) => active.length)) <= 1);
      assert.equal(rebalance(tasks, members, standbys), false);
    }
  });
  await fc.assert(property, { numRuns: 60 });
});

test("with spare copies on a new instance, no task goes to an instance without its state", async () => {
  const counts = fc.array(fc.integer({ min: 1, max: 7 }), { minLength: 1, maxLength: 4 });
  const names = fc.shuffledSubarray(["a", "c", "e", "g"], { minLength: 1 });
  const property = fc.property(counts, names, fc.nat(3), (stages, old, rebalances) => {
    const tasks = stages.flatMap((count, at) => tasksOf([`in${at}`], { count, hasState: true }));
    const members = old.map((name) => new Member(name));
    settle(tasks, members);
    for (const name of old) {
      members.push(Object.assign(new Member(`d${name}`), { spares: tasks.map(({ id }) => id) }));
      for (let round = 0; round < rebalances; round++) rebalance(tasks, members);
      members.shift();
      const warm = members.map(({ active, standby, spares }) => [...active, ...standby, ...spares]);
      rebalance(tasks, members);
      assert.ok(members.every(({ active }, at) => active.every((id) => warm[at]!.includes(id))));
      settle(tasks, members);
    }
  });
  await fc.assert(property, { numRuns: 40, seed: 1 });
});

const two = tasksOf(["in"], { count: 2, hasState: true });

test("a task keeps running until the new instance has its state", () => {
  const [old, added] = [new Member("a"), new Member("b")];
  settle(two, [old]);
  rebalance(two, [old, added]);
  assert.deepEqual([old.active.length, added.active.length, added.standby.length], [2, 0, 1]);
});

test("a task without an owner goes to a standby, and otherwise to stored state", () => {
  const members = [
    new Member("a"),
    Object.assign(new Member("b"), { stored: ["in:0", "in:1"] }),
    Object.assign(new Member("c"), { standby: ["in:0"] }),
  ];
  rebalance(two, members);
  assert.deepEqual(
    members.map(({ active }) => active),
    [[], ["in:1"], ["in:0"]],
  );
});

test("of two claims that of the later generation counts", () => {
  const one = two.slice(0, 1);
  for (const generations of [
    [3, 4],
    [4, 3],
  ]) {
    const members = generations.map((generation, index) =>
      Object.assign(new Member(`m${index}`), { generation, owned: one[0]!.inputs }),
    );
    rebalance(one, members);
    assert.deepEqual(
      members.map(({ active }) => active.length),
      generations.map((generation) => generation - 3),
    );
  }
});

test("a member with other tasks gets none", () => {
  const members = [new Member("a"), Object.assign(new Member("b"), { signature: "other" })];
  settle(two, members);
  assert.deepEqual(
    members.map(({ active }) => active.length),
    [2, 0],
  );
});

test("the signature depends on the tasks and their topics, but not on their order", () => {
  const joined = (topic: string) => taskSignature(tasksOf(["in", topic], { count: 2 }));
  assert.equal(taskSignature(two.toReversed()), taskSignature(two));
  assert.equal(
    new Set([taskSignature(two), taskSignature(two.slice(1)), joined("a"), joined("b")]).size,
    4,
  );
});

// A letter is a task, and lower case has state. Candidates are owned/warm/stored, and placements
// are active/standby/warming.
for (const [name, ids, candidates, standbys, expected] of [
  ["a task without state moves at once", "AB", "AB// //", 0, "B// A//"],
  ["the task that is warm elsewhere moves", "ab", "ab// /b/", 0, "a// b//"],
  ["stored state catches up before a move", "ab", "ab// //b", 0, "ab// /b/b"],
  ["a task without an owner displaces no running task", "ab", "b// //", 0, "b// a//"],
  ["a standby goes to stored state", "a", "a// // //a", 1, "a// // /a/"],
  ["standbys are spread", "ab", "// // a// b//", 1, "/a/ /b/ a// b//"],
  ["a warming copy is not also the standby", "ab", "ab// //", 1, "ab// /ab/a"],
] as const) {
  test(name, () => {
    const placements = placeTasks(
      Array.from(ids, (id) => ({ id, stage: "s", hasState: id >= "a" })),
      candidates.split(" ").map((candidate) => {
        const [owned, warm, stored] = candidate.split("/");
        return { owned: new Set(owned), warm: new Set(warm), stored: new Set(stored) };
      }),
      standbys,
    );
    const found = placements.map(({ active, standby, warming }) =>
      [active, standby, warming].map((list) => list.join("")).join("/"),
    );
    assert.equal(found.join(" "), expected);
  });
}
