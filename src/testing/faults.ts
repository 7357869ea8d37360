import type { Named, TypeOf } from "../libraries/client/options/kind.ts";
import { bytes, count, duration, text, whole } from "../libraries/client/options/kinds.ts";
import { declareOptions } from "../libraries/client/options/options.ts";
import { MoldauError } from "../common/core/errors.ts";
import { nearestName } from "../common/core/nearest-name.ts";
import { apis, type ApiKey } from "../common/protocol/apis.ts";
import { ErrorCode } from "../common/protocol/error-code.ts";
import type { DiskFaults } from "../common/platform/simulated/disk-faults.ts";
import {
  ANY_HOST,
  type LinkConditions,
  type SimNetwork,
} from "../common/platform/simulated/network.ts";
import { OBSERVER_CLIENT_ID, type PlannedAnswers } from "./planned-answers.ts";

type PascalCase<S extends string> = S extends `${infer Head}_${infer Tail}`
  ? `${Capitalize<Lowercase<Head>>}${PascalCase<Tail>}`
  : Capitalize<Lowercase<S>>;
/** Kafka's name of an API, such as `Produce`. */
export type ApiName = PascalCase<keyof typeof ApiKey>;
/** Kafka's name of an error, such as `NOT_LEADER_OR_FOLLOWER`. */
export type ErrorName = Exclude<keyof typeof ErrorCode, "NONE">;

export const which = declareOptions({
  /** The id of one of several brokers. Default: all. */
  broker: whole({ min: 1 }),
});

/** The brokers that a fault affects. */
export interface Which extends TypeOf<typeof which>, Named {}

export const whom = declareOptions({
  ...which.fields,
  /** The `clientId` of a client of {@link TestBroker.connect}. Default: every client. */
  client: text(),
});

/** The clients that a fault of the network affects. */
export interface Whom extends TypeOf<typeof whom>, Named {}

export const answerOptions = declareOptions({
  ...whom.fields,
  /** The number of requests that are affected; `Infinity` means until {@link Faults.heal}. Default 1. */
  times: count().or(1),
});

/** The requests that a fault affects. */
export interface AnswerOptions extends TypeOf<typeof answerOptions>, Named {}

const delayOptions = declareOptions({ ...whom.fields, ms: duration().required() });
const slowOptions = declareOptions({ ...whom.fields, bytesPerSecond: bytes().required() });
const timesOptions = declareOptions({ ...which.fields, times: count().or(Infinity) });

/** One broker and its machine. */
export interface FaultyBroker {
  readonly id: number;
  /** In the simulated network. */
  readonly host: string;
  readonly disk: DiskFaults;
  readonly isRunning: boolean;
  /** Drops unsynced data; `undefined` for a disk that cannot. */
  readonly losePower: (() => Promise<void>) | undefined;
  start(): Promise<void>;
  stop(): Promise<void>;
  kill(): Promise<void>;
}

/** The parts of a test broker in which faults happen. */
export interface FaultTargets {
  readonly network: SimNetwork;
  readonly answers: PlannedAnswers;
  readonly brokers: readonly FaultyBroker[];
  /** The hosts of all nodes: the brokers, and their controller if it has one of its own. */
  readonly nodes: readonly string[];
  /** Announces a fault after which the broker may end by itself. */
  readonly mayDie: () => void;
}

/** Faults of the links between a broker and a client, or all of them. */
interface LinkFaults {
  readonly broker: string;
  readonly client: string;
  isCut: boolean;
  conditions: LinkConditions;
  /** The links to the other nodes have them too. */
  isOfMachine: boolean;
}

/** Faults of network, disk and responses, which last until {@link heal}, and control of the broker's process. */
export class Faults {
  readonly #targets: FaultTargets;
  readonly #links: LinkFaults[] = [];

  constructor(targets: FaultTargets) {
    this.#targets = targets;
    this.#spareOthers();
  }

  /** Stops the broker cleanly. Clients cannot connect until {@link start}. */
  async stop(options?: Which): Promise<void> {
    await Promise.all(this.#brokers(which.read(options)).map((broker) => broker.stop()));
  }

  /** Starts the broker again, with the data on its disk. */
  async start(options?: Which): Promise<void> {
    const brokers = this.#brokers(which.read(options));
    const stopped = brokers.filter(({ isRunning }) => !isRunning);
    // Starting a broker that runs is refused.
    const starting = stopped.length === 0 ? brokers : stopped;
    await Promise.all(starting.map((broker) => broker.start()));
  }

  async restart(options?: Which): Promise<void> {
    await this.stop(options);
    await this.start(options);
  }

  /** Like `kill -9`: connections end, and written data remains on the disk. */
  async kill(options?: Which): Promise<void> {
    await Promise.all(this.#brokers(which.read(options)).map((broker) => broker.kill()));
  }

  /** Simulates a power failure: unsynced data may be lost. The test broker syncs records only with `flush.messages`. Only with a disk in memory. */
  async losePower(options?: Which): Promise<void> {
    const brokers = this.#brokers(which.read(options));
    const failing = brokers.flatMap(({ losePower }) => losePower ?? []);
    if (failing.length < brokers.length) {
      throw new MoldauError("a power failure needs a disk in memory", {
        code: "NOT_IN_MEMORY",
        remedy: 'Start the broker with testBroker({ disk: "memory" }).',
      });
    }
    await Promise.all(failing.map((losePower) => losePower()));
  }

  /** Adds `ms` of latency in each direction. */
  delay(options: Whom & { readonly ms: number }): void {
    const { ms, ...whom } = delayOptions.read(options);
    this.#shape(whom, { delayMs: [ms, ms] });
  }

  /** Limits the bandwidth to this many bytes per second in each direction. */
  slow(options: Whom & { readonly bytesPerSecond: number }): void {
    const { bytesPerSecond, ...whom } = slowOptions.read(options);
    this.#shape(whom, { bytesPerSecond });
  }

  /**
   * Drops all traffic without closing connections. One of several brokers (`{ broker: 2 }`) is also isolated from
   * the other brokers.
   */
  cut(options?: Whom): void {
    for (const link of this.#linksOf(whom.read(options))) link.isCut = true;
    this.#apply();
  }

  /** Resets connections, with an error on both sides. */
  reset(options?: Whom): void {
    const given = whom.read(options);
    const { network, nodes } = this.#targets;
    const hosts = this.#brokers(given).map(({ host }) => host);
    for (const connection of network.connections()) {
      if (!hosts.includes(connection.remoteAddress)) continue;
      const from = connection.localAddress;
      if (from === OBSERVER_CLIENT_ID || (given.client ?? from) !== from) continue;
      if (given.broker === undefined && nodes.includes(from)) continue;
      network.reset(connection);
    }
  }

  /** Refuses the next requests of an API with an error, without executing them. */
  answer(api: ApiName, error: ErrorName, options?: AnswerOptions): void {
    this.#plan(api, { kind: "error", errorCode: codeOf(error), isCarriedOut: false }, options);
  }

  /** Executes the next requests of an API, but responds with an error. */
  answerAfter(api: ApiName, error: ErrorName, options?: AnswerOptions): void {
    this.#plan(api, { kind: "error", errorCode: codeOf(error), isCarriedOut: true }, options);
  }

  /** Executes the next requests of an API, and closes their connections before the response. */
  loseAnswer(api: ApiName, options?: AnswerOptions): void {
    this.#plan(api, { kind: "lost" }, options);
  }

  /** Fills the disk: writes fail. */
  diskFull(options?: Which): void {
    this.#failDisk(which.read(options), { operation: "write", kind: "full", times: Infinity });
  }

  /** Makes syncs fail. As in Kafka the broker takes the log directory offline, or exits. */
  failSync(options?: Which & { readonly times?: number }): void {
    const { times, ...broker } = timesOptions.read(options);
    this.#failDisk(broker, { operation: "sync", times });
  }

  /** Makes writes fail with an I/O error. */
  failWrite(options?: Which & { readonly times?: number }): void {
    const { times, ...broker } = timesOptions.read(options);
    this.#failDisk(broker, { operation: "write", times });
  }

  /** Ends all faults of network, disk and responses. Does not start a stopped broker. */
  heal(): void {
    const { network, brokers, answers } = this.#targets;
    this.#links.length = 0;
    network.clearLinks();
    this.#spareOthers();
    for (const { disk } of brokers) disk.clear();
    answers.clear();
  }

  #brokers({ broker }: { readonly broker?: number | undefined }): readonly FaultyBroker[] {
    const { brokers } = this.#targets;
    if (broker === undefined) return brokers;
    const found = brokers.find(({ id }) => id === broker);
    if (found !== undefined) return [found];
    throw new MoldauError(`there is no broker ${broker}`, {
      code: "NO_SUCH_BROKER",
      remedy: `Name one of ${brokers.map(({ id }) => id).join(", ")}.`,
    });
  }

  #failDisk(
    broker: { readonly broker?: number | undefined },
    fault: Parameters<DiskFaults["plan"]>[0],
  ): void {
    this.#targets.mayDie();
    for (const { disk } of this.#brokers(broker)) disk.plan(fault);
  }

  #plan(
    api: ApiName,
    answer: Parameters<PlannedAnswers["plan"]>[1],
    options: AnswerOptions | undefined,
  ): void {
    const { times, client, broker } = answerOptions.read(options);
    this.#brokers({ broker });
    const found = apis.find(({ name }) => name === api);
    if (found === undefined) {
      const names = apis.map(({ name }) => name);
      throw new MoldauError(`there is no API ${api}`, {
        code: "NO_SUCH_API",
        remedy: `Use Kafka's name, such as ${nearestName(api, names) ?? "Produce"}.`,
      });
    }
    this.#targets.answers.plan(found.key, answer, { times, clientId: client, broker });
  }

  #shape(whom: GivenWhom, conditions: LinkConditions): void {
    for (const link of this.#linksOf(whom)) {
      link.conditions = { ...link.conditions, ...conditions };
    }
    this.#apply();
  }

  #linksOf(whom: GivenWhom): LinkFaults[] {
    const client = whom.client ?? ANY_HOST;
    return this.#brokers(whom).map(({ host }) => {
      let link = this.#links.find((known) => known.broker === host && known.client === client);
      if (link === undefined) {
        link = { broker: host, client, isCut: false, conditions: {}, isOfMachine: false };
        this.#links.push(link);
      }
      link.isOfMachine ||= whom.broker !== undefined && whom.client === undefined;
      return link;
    });
  }

  /** Faults of one client add to those of all clients. */
  #apply(): void {
    for (const link of this.#links) {
      const all = this.#links.find(
        ({ broker, client }) => broker === link.broker && client === ANY_HOST,
      );
      const conditions = { ...all?.conditions, ...link.conditions };
      const isCut = link.isCut || all?.isCut === true;
      const others = link.isOfMachine
        ? this.#targets.nodes.filter((host) => host !== link.broker)
        : [];
      for (const host of [link.client, ...others]) {
        this.#setLink(host, link.broker, conditions, isCut);
      }
    }
  }

  /** Both directions. */
  #setLink(host: string, broker: string, conditions: LinkConditions, isCut: boolean): void {
    const { network } = this.#targets;
    network.shape(host, broker, conditions);
    network.shape(broker, host, conditions);
    if (!isCut) return;
    network.block(host, broker);
    network.block(broker, host);
  }

  /** The client of {@link TopicView} and the other nodes have links of their own, without the faults of clients. */
  #spareOthers(): void {
    const { nodes, brokers } = this.#targets;
    for (const { host } of brokers) {
      for (const other of [OBSERVER_CLIENT_ID, ...nodes]) {
        if (other !== host) this.#setLink(other, host, {}, false);
      }
    }
  }
}

type GivenWhom = ReturnType<typeof whom.read>;

function codeOf(error: ErrorName): ErrorCode {
  if (Object.hasOwn(ErrorCode, error)) return ErrorCode[error];
  const near = nearestName(error, Object.keys(ErrorCode)) ?? "NOT_LEADER_OR_FOLLOWER";
  throw new MoldauError(`Kafka has no error ${error}`, {
    code: "NO_SUCH_ERROR",
    remedy: `Use Kafka's name, such as ${near}.`,
  });
}
