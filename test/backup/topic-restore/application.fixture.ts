import assert from "node:assert/strict";
import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import { json, topic } from "../../../src/index.ts";
import { streams } from "../../../src/libraries/streams/index.ts";
import type { TieredCluster } from "../../tiering/tiered-cluster.fixture.ts";
import { withOperator, type Operator } from "./operator.fixture.ts";

export const jobs = topic("jobs", { key: "string", value: json<number>(), partitions: 1 });
const totals = topic("totals", { key: "string", value: json<number | null>(), partitions: 1 });
const SETTINGS = [
  "share.coordinator.state.topic.num.partitions=2",
  "rsm.config.backup.interval.ms=600000",
];

/** The jobs are numbered from 0. */
export class Application {
  readonly operator: Operator;
  readonly kafka: Kafka;
  #sent = 0;

  constructor(operator: Operator, kafka: Kafka) {
    this.operator = operator;
    this.kafka = kafka;
  }

  async send(count: number): Promise<void> {
    await using kafka = await this.operator.connect();
    await kafka.producer().sendAll(
      jobs,
      Array.from({ length: count }, () => ({ key: "k", value: this.#sent++ })),
    );
  }

  /** Runs the commands that another command has printed. */
  async undo(printed: string): Promise<string> {
    const commands = [...printed.matchAll(/Z: moldau (.*)/g)];
    assert.notEqual(commands.length, 0, printed);
    let output = "";
    for (const [, command] of commands) output += await this.operator.ok(`${command} --yes`);
    return output;
  }

  async unread(): Promise<string> {
    return (await this.operator.ok("consume jobs -g billing -e --dry-run -o raw")).replaceAll(
      "\n",
      "",
    );
  }

  /** Takes jobs in a share group up to the last one, and leaves some of them unfinished. */
  async work(unfinished: readonly number[]): Promise<number[]> {
    await using kafka = await this.operator.connect();
    await using queue = kafka.share(jobs, {
      group: "workers",
      deadLetter: false,
      acknowledge: "explicit",
    });
    const values: number[] = [];
    for await (const job of queue) {
      values.push(job.value);
      if (!unfinished.includes(job.value)) void job.accept();
      if (job.value === this.#sent - 1) break;
    }
    return values;
  }

  /** Sends a job, and runs a program until it has processed that job. Its state must then have each job once. */
  async count(
    isRepartitioned: boolean,
    whileRunning?: (ended: Promise<unknown>) => Promise<void>,
  ): Promise<void> {
    await this.send(1);
    await using kafka = await this.operator.connect();
    const app = streams("app");
    const input = app.stream(jobs);
    (isRepartitioned ? input.repartition("moved") : input).count("total").to(totals);
    const running = await app.start(kafka);
    await using results = kafka.consume(totals, { from: "earliest" });
    const counted = async (): Promise<void> => {
      for await (const { value } of results) if ((value ?? 0) >= this.#sent) return;
    };
    await Promise.race([counted(), running.ended]);
    await (whileRunning === undefined ? running.close() : whileRunning(running.ended));
    assert.equal((await this.operator.values("totals")).at(-1), String(this.#sent));
  }
}

export function withApplication(
  work: (app: Application, operator: Operator, tiered: TieredCluster) => Promise<void>,
  brokers = 1,
): Promise<void> {
  return withOperator({ brokers, set: SETTINGS }, async (operator, tiered) => {
    await using kafka = await operator.connect();
    for (const declared of [jobs, totals]) await kafka.admin.ensure(declared);
    await work(new Application(operator, kafka), operator, tiered);
  });
}
