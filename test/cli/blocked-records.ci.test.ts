/** Blocks a real consumer in each way, and follows the remedy that the commands print. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { RetryLater, Unprocessable } from "../../src/libraries/client/failures/handler-errors.ts";
import type { RetryOptions } from "../../src/libraries/client/failures/retry-policy.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import { silentLogger } from "../../src/common/logging/logger.ts";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";
import { Session } from "./session.fixture.ts";

const ON_TERMINAL = { printsToTerminal: true, env: { NO_COLOR: "1" } };
const ORDERS = [0, 1, 2, 3, 4, 5];
const WITH_LETTERS = { deadLetter: "dead", retry: { attempts: 2 } };
const WITHOUT_LIMIT = { retry: {} };
const WITH_AUTHORIZER = [
  "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "allow.everyone.if.no.acl.found=true",
];

interface ServiceOptions {
  readonly deadLetter?: string;
  readonly retry: RetryOptions;
}

/** A group that reads six orders, and whose handler calls `trouble` first. */
class Service implements AsyncDisposable {
  readonly moldau: Session;
  group = "billing";
  trouble: (offset: number) => unknown = () => undefined;
  readonly #kafka: Kafka;
  #options: ServiceOptions;
  readonly #processed: number[] = [];
  #stop = (): Promise<void> => Promise.resolve();

  private constructor(moldau: Session, kafka: Kafka, options: ServiceOptions) {
    this.moldau = moldau;
    this.#kafka = kafka;
    this.#options = options;
  }

  static async open(options: ServiceOptions, settings: readonly string[] = []): Promise<Service> {
    const moldau = await Session.open(["auto.create.topics.enable=false", ...settings]);
    await moldau.ok(["topic", "create", "orders", "dead", "-p", "1", "-c", "retention.ms=-1"]);
    await moldau.ok(["produce", "orders"], { input: ORDERS.join("\n") });
    return new Service(moldau, await moldau.target.connect({ logger: silentLogger }), options);
  }

  throwsAt(offsets: readonly number[], error = new Error("declined")): void {
    this.trouble = (offset) => (offsets.includes(offset) ? Promise.reject(error) : undefined);
  }

  start(): void {
    const options = { group: this.group, ...this.#options };
    const handle = async ({ offset }: { readonly offset: number }): Promise<void> => {
      await this.trouble(offset);
      this.#processed.push(offset);
    };
    const worker = this.#kafka.worker(
      "orders",
      { deadLetter: false, ...options, timeoutMs: 1_000 },
      handle,
    );
    this.#stop = () => worker.stop();
  }

  async restart(changed?: Partial<ServiceOptions>): Promise<void> {
    await this.#stop();
    this.#options = { ...this.#options, ...changed };
    this.start();
  }

  /** Waits for a remedy with these words. All commands that speak of the record must print it. */
  async remedy(offset: number, words: string): Promise<string> {
    const print = async (...command: string[]): Promise<string> => {
      const line = ["group", ...command, "--", this.group];
      const { stdout, stderr } = await this.moldau.run(line, ON_TERMINAL);
      return stdout + stderr;
    };
    const remedy = await this.#eventually(words, async () => {
      const found = new RegExp(`✗ orders-0@${offset} .*\n  (.*)`).exec(await print("failures"));
      return found?.[1]?.includes(words) === true ? found[1] : undefined;
    });
    for (const command of [
      ["describe"],
      ["discard", `--record=orders-0@${offset}`],
      ["rerun", `--record=orders-0@${offset}`],
      ["rerun", `--record=orders-0@${offset + 1}`, "--dry-run"],
    ]) {
      const text = await print(...command);
      assert.equal(text.split(remedy).length, 2, `${command.join(" ")} prints:\n${text}`);
    }
    return remedy;
  }

  /** Does what the sentence with this beginning says. */
  async follow(remedy: string, beginning: string): Promise<void> {
    const [, before = "", command = "", after = ""] =
      new RegExp(`${beginning}([^.]*)run \`moldau (.*?)\`([^.]*)`).exec(remedy) ??
      assert.fail(remedy);
    if (before.includes("stop the group's members")) await this.#stop();
    const filled = command.replace("USER", "ANONYMOUS").replace("TOPIC", "dead");
    // A reset asks for a confirmation.
    const words = filled.replace("group reset", "$& --yes").match(/'[^']*'|\S+/g) ?? [];
    await this.moldau.ok(words.map((word) => word.replaceAll("'", "")));
    if (after.includes("start them again")) this.start();
  }

  async endsWith(processed: readonly number[], letters: number): Promise<void> {
    const { causes } = await this.#eventually("the group is done", async () => {
      const isDone = this.#processed.includes(5);
      const list = await this.#kafka.admin.deadLetters({ group: this.group, topic: "dead" });
      return isDone && list.failing.length === 0 ? list : undefined;
    });
    assert.deepEqual(this.#processed, processed);
    assert.equal(
      causes.reduce((sum, { dead }) => sum + dead, 0),
      letters,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await using _moldau = this.moldau;
    await this.#stop();
  }

  #eventually<T>(what: string, ask: () => Promise<T>): Promise<NonNullable<T>> {
    return eventually(this.moldau.target.clock, what, ask, { everyMs: 2_000 });
  }
}

test("past giveUpMax, the advised reset turns the blocking records into letters and skips none", async () => {
  await using service = await Service.open(WITH_LETTERS);
  service.throwsAt([0, 1, 2, 3, 4]);
  service.start();
  await service.follow(await service.remedy(3, "To allow more"), "To allow more");
  await service.endsWith([5], 5);
});

test("past giveUpMax, the group continues after the outage", async () => {
  await using service = await Service.open(WITH_LETTERS);
  service.throwsAt(ORDERS);
  service.start();
  await service.remedy(3, "After an outage the group continues by itself");
  service.throwsAt([]);
  await service.endsWith([3, 4, 5], 3);
});

test("a record without a limit succeeds once its cause is fixed", async () => {
  await using service = await Service.open(WITHOUT_LIMIT);
  service.throwsAt([2]);
  service.start();
  await service.remedy(2, "Fix the cause");
  service.throwsAt([]);
  await service.endsWith(ORDERS, 0);
});

test("without a dead letter topic, the remedy for a bad record begins with that topic", async () => {
  await using service = await Service.open(WITHOUT_LIMIT);
  service.throwsAt([2], new Unprocessable("declined"));
  service.start();
  await service.remedy(2, "set the option deadLetter");
  const { stderr } = await service.moldau.run(["group", "failures", service.group], ON_TERMINAL);
  assert.match(stderr, /deadLetter: false has none, and retries even an Unprocessable record/);
  await service.restart({ deadLetter: "dead" });
  await service.endsWith([0, 1, 3, 4, 5], 1);
});

for (const [attempts, blocked] of [
  [2, 3],
  [Infinity, 0],
] as const) {
  test(`with ${attempts} attempts, a release that throws Unprocessable gets past the bad records`, async () => {
    await using service = await Service.open({ deadLetter: "dead", retry: { attempts } });
    service.throwsAt([0, 1, 2, 3, 4]);
    service.start();
    await service.remedy(blocked, "let the handler throw Unprocessable");
    service.throwsAt([0, 1, 2, 3, 4], new Unprocessable("declined"));
    await service.restart();
    await service.endsWith([5], 5);
  });
}

for (const [kind, words, trouble] of [
  ["hangs", "Restart the program", () => new Promise(() => undefined)],
  ["throws RetryLater", "restore the service", () => Promise.reject(new RetryLater("busy"))],
] as const) {
  test(`a worker whose call ${kind} continues after either remedy`, async () => {
    await using service = await Service.open(WITH_LETTERS);
    service.trouble = (offset) => (offset === 1 || offset === 3 ? trouble() : undefined);
    service.start();
    await service.follow(await service.remedy(1, words), "To skip");
    const remedy = await service.remedy(3, words);
    service.throwsAt([]);
    if (remedy.startsWith("Restart")) await service.restart();
    await service.endsWith([0, 2, 3, 4, 5], 0);
  });
}

for (const group of ["billing", "-two words"]) {
  test(`the advised reset skips only the failing record of the group "${group}"`, async () => {
    await using service = await Service.open(WITHOUT_LIMIT);
    service.group = group;
    service.throwsAt([2]);
    service.start();
    await service.follow(await service.remedy(2, "To skip"), "To skip");
    await service.endsWith([0, 1, 3, 4, 5], 0);
  });
}

for (const [sentence, mistake] of [
  ["If the dead letter topic is missing", "topic delete dead -y"],
  ["If the program's user may not write", "acl create ANONYMOUS read topic:dead -y"],
] as const) {
  test(`after "${mistake}", the advised command lets the letter be written`, async () => {
    await using service = await Service.open(WITH_LETTERS, WITH_AUTHORIZER);
    service.trouble = async () => {
      await service.moldau.ok(mistake.split(" "));
      service.throwsAt([2]);
    };
    service.start();
    await service.follow(await service.remedy(2, sentence), sentence);
    await service.endsWith([0, 1, 3, 4, 5], 1);
  });
}
