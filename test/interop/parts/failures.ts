/** Two groups share a dead letter topic, and go through an outage, poison records, kills and an interrupted rerun. */
import assert from "node:assert/strict";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { DeadLetterList } from "../../../src/libraries/client/admin/dead-letters/list-letters.ts";
import { readDeadLetter } from "../../../src/libraries/client/failures/letter-formats.ts";
import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import type { Product } from "../broker.ts";
import { here } from "../cache.ts";
import type { MixedNodes } from "../mixed-nodes.ts";
import { moldauBin } from "../moldau.ts";
import type { PartWithOwnBrokers } from "../part.ts";
import { run, start, type Running } from "../processes.ts";
import { withThreeNodes } from "../three-nodes.ts";

const name = "failures";
const PROGRAM = join(here, "moldau-client", "order-handler.ts");
const GROUPS = ["billing", "shipping"];
const PARTITIONS = 4;
/** The default of `retry.giveUpMax`. */
const GIVE_UP_MAX = 3;

class Shop {
  readonly #kafka: Kafka;
  readonly #nodes: MixedNodes;
  readonly #folder: string;
  readonly #members = new Map<Running, string>();
  readonly #orders: string[] = [];
  #starts = 0;

  constructor(kafka: Kafka, nodes: MixedNodes, folder: string) {
    this.#kafka = kafka;
    this.#nodes = nodes;
    this.#folder = folder;
  }

  async open(): Promise<void> {
    for (const topic of ["orders", "orders-dead"])
      await this.#kafka.admin.createTopic({
        name: topic,
        partitions: PARTITIONS,
        config: { "retention.ms": -1 },
      });
    for (const group of [...GROUPS, ...GROUPS]) this.#startMember(group);
    await this.#order(["plain", "plain", "poison"], 60);
    await this.#untilRead();
  }

  /** The outage costs few letters, and the commits say why the groups wait. */
  async outage(): Promise<void> {
    writeFileSync(join(this.#folder, "outage"), "");
    await this.#order(["plain"], 100);
    for (const group of GROUPS) {
      await this.#until(`each partition of ${group} reports its failure`, async () => {
        const { failing } = await this.#list(group);
        return failing.filter(({ heldBy }) => heldBy === "giveUpMax").length === PARTITIONS;
      });
      const { causes } = await this.#list(group);
      const letters = causes.find((cause) => cause.name === "GatewayError")?.dead;
      assert.equal(letters, GIVE_UP_MAX * PARTITIONS);
    }
    const described = await this.#moldau("group", "describe", "billing", "-o", "table");
    assert.match(
      described,
      /orders-0@\d+ has failed \d+ times since .*GatewayError \(cause \w+\).*giveUpMax/,
    );
  }

  /** A member of each group is killed in its back-off, the other one at work, and then a broker. */
  async kills(): Promise<void> {
    const [waiting, working] = [[...this.#members].slice(0, 2), [...this.#members].slice(2)];
    await this.#replace(waiting);
    rmSync(join(this.#folder, "outage"));
    const ordering = this.#order(["plain", "foreign", "foreign", "poison", "plain"], 400);
    await this.#until("new orders are processed", () =>
      this.#done("shipping").some(([order]) => order.startsWith("foreign")),
    );
    await Promise.all([this.#replace(working), this.#nodes.stop(3, "SIGKILL"), ordering]);
    await this.#untilRead();
  }

  async rerun(): Promise<void> {
    writeFileSync(join(this.#folder, "fixed"), "");
    const poison = this.#orders.filter((order) => order.startsWith("poison")).length;
    for (const group of GROUPS) {
      const invalid = (await this.#list(group)).causes.find(
        (cause) => cause.name === "InvalidOrder",
      );
      assert.equal(invalid?.dead, poison);
      await this.#moldau("group", "discard", group, "--cause", invalid.id, "--yes");
    }
    const dead = async (group: string): Promise<number> =>
      (await this.#list(group)).causes.reduce((sum, cause) => sum + cause.dead, 0);
    const [before, ofShipping] = [await dead("billing"), await dead("shipping")];
    const killed = await run(process.execPath, [
      PROGRAM,
      "rerun",
      this.#nodes.bootstrap,
      "billing",
    ]);
    assert.equal(killed.code, -1, killed.stderr);
    const left = await dead("billing");
    assert.ok(
      left > 0 && left < before,
      `the rerun must stop halfway, but ${left} of ${before} are left`,
    );
    assert.equal(await dead("shipping"), ofShipping);
    for (const group of GROUPS) await this.#moldau("group", "rerun", group, "--all");
    for (const group of GROUPS)
      await this.#until(
        `${group} has no letters`,
        async () => (await this.#list(group)).causes.length === 0,
      );
  }

  /** Returns the figures of the run. */
  async check(): Promise<string> {
    const valid = this.#orders.filter((order) => !order.startsWith("poison"));
    const requests: string[] = [];
    await using entries = this.#kafka.consume("orders-dead", { until: "end" });
    for await (const record of entries) {
      const letter = readDeadLetter(record);
      if (letter?.kind === "rerun") requests.push(`${letter.group} ${String(record.value)}`);
    }
    assert.equal(new Set(requests).size, requests.length, "each letter must be queued once");
    const repeats = GROUPS.map((group) => {
      const done = this.#done(group);
      assert.deepEqual(new Set(done.map(([order]) => order)), new Set(valid), group);
      const ran = done
        .filter(([, topic]) => topic !== "orders")
        .map(([order]) => `${group} ${order}`);
      const own = requests.filter((request) => request.startsWith(group));
      assert.deepEqual(new Set(ran), new Set(own), `${group} must run its requests and no others`);
      return done.length - valid.length;
    });
    const ends = await this.#kafka.admin.topicOffsets("orders");
    assert.equal(
      ends.reduce((sum, { latest }) => sum + (latest ?? 0), 0),
      this.#orders.length,
    );
    return `${valid.length} valid orders, ${requests.length} letters ran again, ${repeats.join(" and ")} repeats after the kills`;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#members.keys()].map((member) => member.stop("SIGKILL")));
  }

  #startMember(group: string): void {
    const args = [PROGRAM, "member", this.#nodes.bootstrap, group, this.#folder];
    const logPath = join(this.#folder, `${group}-${++this.#starts}.log`);
    this.#members.set(start(process.execPath, args, logPath), group);
  }

  async #replace(members: readonly (readonly [Running, string])[]): Promise<void> {
    for (const [member, group] of members) {
      this.#members.delete(member);
      await member.stop("SIGKILL");
      this.#startMember(group);
    }
  }

  async #order(kinds: readonly string[], count: number): Promise<void> {
    const records = Array.from({ length: count }, (_, index) => ({
      value: `${kinds[index % kinds.length]}-${this.#orders.length + index}`,
      partition: index % PARTITIONS,
    }));
    for (const { value } of records) this.#orders.push(value);
    await this.#kafka.producer().sendAll("orders", records);
  }

  #done(group: string): (readonly [order: string, topic: string])[] {
    const path = join(this.#folder, `${group}.done`);
    const text = existsSync(path) ? readFileSync(path, "utf8") : "";
    return Array.from(text.matchAll(/^(\S+) (\S+)\n/gm), ([, order = "", topic = ""]) => [
      order,
      topic,
    ]);
  }

  #list(group: string): Promise<DeadLetterList> {
    return this.#kafka.admin.deadLetters({ group });
  }

  /** Waits until both members of each group have partitions, and all orders are committed. */
  async #untilRead(): Promise<void> {
    for (const group of GROUPS) {
      await this.#until(`${group} has committed all orders`, async () => {
        const [{ value } = {}] = await this.#kafka.admin.groupLagOf([group], { withMembers: true });
        const busy = value?.description?.members.filter(({ assignment }) => assignment.length > 0);
        const read = value?.partitions.filter(({ topic, lag }) => topic === "orders" && lag === 0);
        return busy?.length === 2 && read?.length === PARTITIONS;
      });
    }
  }

  async #until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    const ask = (): boolean | Promise<boolean> => {
      for (const member of this.#members.keys())
        if (!member.alive) throw new Error(`a member has exited:\n${member.output().slice(-2000)}`);
      return holds();
    };
    await eventually(nodeClock, what, ask, { everyMs: 250 });
  }

  async #moldau(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await run(process.execPath, [
      moldauBin(),
      ...args,
      "-b",
      this.#nodes.bootstrap,
    ]);
    assert.equal(code, 0, stderr);
    return stdout;
  }
}

async function runOn(product: Product, folder: string): Promise<void> {
  await withThreeNodes({ product, folder, sessionMs: 6_000 }, async (kafka, nodes) => {
    const shop = new Shop(kafka, nodes, folder);
    try {
      await shop.open();
      await shop.outage();
      await shop.kills();
      await shop.rerun();
      console.log(`# ${name} on ${product}: ${await shop.check()}`);
    } finally {
      await shop.close();
    }
  });
}

export const failuresPart: PartWithOwnBrokers = {
  name,
  about: "two groups go through an outage, poison records, kills and an interrupted rerun",
  ownBrokers: true,
  runsAlone: true,
  async run({ report, scratch }) {
    for (const product of ["moldau", "kafka"] as const) {
      const title = `both groups process every valid order on three nodes of ${product}`;
      await report.test(name, title, () => runOn(product, join(scratch, product)));
    }
  },
};
