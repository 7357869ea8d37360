import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { uniqueName } from "../client/target.fixture.ts";
import { Session } from "./session.fixture.ts";

let moldau: Session;
before(async () => {
  moldau = await Session.open();
});
after(() => moldau.close());

test("exit codes say what went wrong", async () => {
  const topic = await moldau.topic(1);
  const code = async (line: string): Promise<number> => (await moldau.run(line.split(" "))).code;
  assert.equal(await code(`topic create ${topic}`), 1);
  assert.equal(await code(`topic create ${topic} --if-not-exists`), 0);
  assert.equal(await code(`topic create ${topic} ${uniqueName("cli")}`), 5);
  assert.equal(await code("topic describe there.is.no.such.topic"), 3);
  assert.equal(await code("group describe there.is.no.such.group"), 3);
  assert.equal(await code("consume there.is.no.such.topic"), 3);
  assert.equal(await code("topic create"), 2);
  assert.equal(await code(`topic create x -p many`), 2);
  assert.equal(await code("topic lits"), 2);
  assert.equal(await code("topic list -o picture"), 2);
  assert.equal(await code(`topic delete ${topic}`), 2);
  assert.equal(await code("topic list -b 127.0.0.1:1"), 1);
  assert.equal(await code("--help"), 0);
});

test("a command stops waiting for a silent broker after --timeout", async (t) => {
  const platform = moldau.platform();
  const silent = await platform.network.listen({ host: "127.0.0.1", port: 0 }, (connection) => {
    t.after(() => connection.destroy());
  });
  t.after(() => silent.close());
  const args = ["topic", "list", "-b", `127.0.0.1:${silent.port}`, "--timeout", "300ms"];
  await moldau.fails(args, 124, { platform });
});
