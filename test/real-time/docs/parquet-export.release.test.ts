/** Kills and freezes the program of docs/develop/parquet.md, and lets DuckDB judge its files. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { connect } from "../../../src/index.ts";
import { installedCopy } from "../../interop/cache.ts";
import { outcomeOf, root } from "../cli/process.fixture.ts";
import { Blocks } from "./blocks.fixture.ts";

const TOPIC = "web-orders";
const hooks = pathToFileURL(join(root, "scripts", "setup", "moldau-from-source.mjs")).href;
const blocks = new Blocks([
  "group.consumer.min.session.timeout.ms=3000",
  "group.consumer.session.timeout.ms=3000",
  "group.consumer.min.heartbeat.interval.ms=300",
  "group.consumer.heartbeat.interval.ms=300",
]);

interface Run {
  readonly max: number;
  readonly group?: string;
  /** The rename at which the program sends itself a signal. */
  readonly fault?: `${"SIGKILL" | "SIGSTOP"} ${"before" | "after"} ${number}`;
}

test("each order is in one file after kills, a frozen instance, a new group and a re-created topic", async (t) => {
  const packages = await installedCopy("parquet", join(root, "test", "interop", "parquet"));
  const cwd = dirname(blocks.write("package.json", "{}"));
  fs.symlinkSync(join(packages, "node_modules"), join(cwd, "node_modules"));
  await using kafka = await connect(blocks.bootstrap);
  let count = 0;
  const order = (more: number) =>
    kafka.producer().sendAll(
      TOPIC,
      Array.from({ length: more }, () => ({
        key: `${++count}`,
        value: JSON.stringify({ id: `order-${count}`, total: count }),
      })),
    );

  function start({ max, group = "export", fault }: Run) {
    const program = blocks
      .text("parquet-export")
      .replace("max: 100_000, withinMs: 60_000", `max: ${max}`)
      .replace('group: "export"', `group: "${group}", until: "end"`);
    const faults = pathToFileURL(join(packages, "rename-faults.mjs")).href;
    const args = [
      "--import",
      hooks,
      "--import",
      faults,
      blocks.write(`export-${max}.mjs`, program),
    ];
    const child = spawn(process.execPath, args, {
      cwd,
      env: { ...process.env, FAULT: fault ?? "" },
    });
    const ended = outcomeOf(child);
    t.after(() => (child.kill("SIGKILL"), ended));
    return { child, ended };
  }

  async function finish(run: Run): Promise<void> {
    const { child, ended } = start(run);
    const { stderr } = await ended;
    assert.equal(
      child.signalCode ?? child.exitCode,
      run.fault === undefined ? 0 : "SIGKILL",
      stderr,
    );
  }

  async function query(sql: string): Promise<unknown> {
    const judge = spawn(process.execPath, [join(packages, "query.mjs"), sql], { cwd });
    const { code, stdout, stderr } = await outcomeOf(judge);
    assert.equal(code, 0, stderr);
    return JSON.parse(stdout);
  }

  const REPEATS = "SELECT id FROM 'export/*/*.parquet' GROUP BY id HAVING count(*) > 1";
  async function check(): Promise<void> {
    assert.deepEqual(await query(REPEATS), []);
    assert.deepEqual(await query(blocks.text("parquet-query")), [
      { orders: `${count}`, revenue: (count * (count + 1)) / 2 },
    ]);
  }

  await kafka.admin.createTopic({ name: TOPIC, partitions: 6 });
  await order(6_000);
  await finish({ max: 70, fault: "SIGKILL after 9" });
  await finish({ max: 110, fault: "SIGKILL before 8" });
  await finish({ max: 31, fault: "SIGKILL after 25" });
  assert.deepEqual(await query(REPEATS), []);
  await finish({ max: 170 });
  await check();

  await order(1_200);
  const frozen = start({ max: 43, fault: "SIGSTOP before 1" });
  await once(frozen.child.stdout, "data");
  await finish({ max: 90 });
  frozen.child.kill("SIGCONT");
  assert.equal((await frozen.ended).code, 0);
  await finish({ max: 999, group: "renamed" });
  await check();

  await kafka.admin.deleteTopic(TOPIC);
  await kafka.admin.createTopic({ name: TOPIC, partitions: 6 });
  await order(100);
  await finish({ max: 500 });
  await check();
  const names = fs.readdirSync(join(cwd, "export"), { recursive: true, encoding: "utf8" });
  assert.deepEqual(
    names.filter((name) => name.endsWith(".draft")),
    [],
  );
});
