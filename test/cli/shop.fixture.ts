import assert from "node:assert/strict";
import { followRecipe, HOSTS } from "../docs/recipes.fixture.ts";
import { Machines, STATIC } from "./machines.fixture.ts";
import type { CommandOutcome } from "./moldau.fixture.ts";

export const BUCKET = "s3://logs/shop";
const SETTINGS = [
  `rsm.config.tier=${BUCKET}`,
  "rsm.config.backup.interval.ms=8000",
  "rlmm.config.remote.log.metadata.topic.num.partitions=1",
  "remote.log.manager.task.interval.ms=1000",
];

/** The settings with which node 1 is a whole cluster on any machine. */
export function alone(machine: number): string[] {
  return [
    "node.id=1",
    `controller.quorum.voters=1@${HOSTS[machine]}:9093`,
    "default.replication.factor=1",
    "min.insync.replicas=1",
  ];
}

/** Machines with a bucket and the tiered topic `orders`. */
export class Shop extends Machines {
  static async open(...settings: string[]): Promise<Shop> {
    const shop = new Shop();
    await shop.startAlone(1, ...settings);
    await shop.createOrders();
    return shop;
  }

  static async openCluster(): Promise<Shop> {
    const shop = new Shop();
    await shop.startAll([1, 2, 3], STATIC);
    await shop.createOrders();
    return shop;
  }

  override settingsOf(id: number, more: readonly string[]): string[] {
    return super.settingsOf(id, [...SETTINGS, ...more]);
  }

  async startAlone(machine: number, ...settings: string[]): Promise<void> {
    await this.start(machine, ...alone(machine), ...settings);
  }

  async stop(...machines: number[]): Promise<void> {
    await Promise.all(machines.map((id) => this.nodes.get(id)!.close()));
    this.kill(...machines);
  }

  async createOrders(host = "one"): Promise<void> {
    await this.ok(`topic create orders -p 1 -c local.retention.bytes=0 -b ${host}:9092`);
  }

  /** Produces a record, and waits until only the bucket has it. */
  async tier(value: string, host = "one"): Promise<void> {
    await this.ok(`produce orders ${value} -b ${host}:9092`);
    const logs = [...this.nodes.values()].flatMap(
      ({ broker }) => broker.replicas.partitionOf("orders", 0)?.log ?? [],
    );
    for (const log of logs) log.tiering.roll();
    await this.until("the record has left the disks", () =>
      logs.every((log) => log.localStartOffset === log.logEndOffset),
    );
  }

  async records(host = "one"): Promise<string> {
    return (await this.ok(`consume orders -e -o raw -b ${host}:9092`)).trim().replaceAll("\n", " ");
  }

  /** With an `answer` the command runs on a terminal. */
  restore(
    on: number,
    settings: readonly string[],
    flags: readonly string[] = [],
    answer = "",
  ): Promise<CommandOutcome> {
    const sets = this.settingsOf(on, settings).map((setting) => `--set=${setting}`);
    return this.run(["restore", BUCKET, ...sets, ...flags], {
      on,
      input: `${answer}\n`,
      isInteractive: answer !== "",
    });
  }

  async follow(recipe: string): Promise<void> {
    await followRecipe(recipe, 0, (line) => this.ok(line.replace("moldau ", "")));
  }

  async fails(line: string, message: RegExp): Promise<void> {
    const { code, stdout, stderr } = await this.run(line);
    assert.match(stdout + stderr, message);
    assert.notEqual(code, 0);
  }

  async healthSays(message: RegExp, host = "one"): Promise<void> {
    await this.until(`health says ${message}`, async () => {
      await this.pause(2000);
      return message.test((await this.run(`cluster health -b ${host}:9092`)).stdout);
    });
  }
}
