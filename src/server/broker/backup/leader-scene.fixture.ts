import { LeaderCopies } from "../../backup/copying/leader-copies.ts";
import { readObject } from "../../backup/format/framing.ts";
import { partSchema, type PartitionBackup } from "../../backup/format/schemas.ts";
import { emptyLog } from "../../backup/points/empty-log.fixture.ts";
import type { LogConfig } from "../../config/log-config.ts";
import type { Log } from "../../storage/log.ts";
import { batchOf, NOW_MS } from "../../storage/storage.fixture.ts";
import { SegmentState } from "../../tiering/catalogue/remote-segment.ts";
import { SegmentCatalogue } from "../../tiering/catalogue/segment-catalogue.ts";
import { eventOf, segmentOf } from "../../tiering/catalogue/segments.fixture.ts";
import type { BackupContext } from "./backup-context.ts";
import type { CoordinatorScene } from "./coordinator-scene.fixture.ts";
import { LeaderAttempt } from "./leader-attempt.ts";
import { Step, type StepResult } from "./step-messages.ts";

/** Broker 1 with the log of one topic. A test runs the steps of an attempt one at a time. */
export class LeaderScene {
  readonly log: Log;
  readonly abort = new AbortController();
  readonly request = {
    step: Step.PREPARE,
    attemptId: "a",
    coordinatorId: 2,
    generation: 2,
    sequence: 1,
    contentsKey: null,
    missingKeys: [],
    timeMs: NOW_MS,
  };
  readonly replica = {
    claimLoss: (_sequence: number): boolean => false,
    flushAcknowledged: (): Promise<void> | undefined => undefined,
  };
  catalogue: SegmentCatalogue | undefined;
  areCommitsHeld = false;
  readonly #context: BackupContext;
  readonly #attempt: LeaderAttempt;
  #nextStep: number = Step.PREPARE;

  constructor(scene: CoordinatorScene, config: Partial<LogConfig> = {}, topic = "payments") {
    scene.addTopic(topic);
    const topicId = scene.controller.image.topic(topic)!.id;
    this.log = emptyLog(scene.bucket, topic, {
      segmentBytes: 2 ** 30,
      maxMessageBytes: 2 ** 30,
      ...config,
    }).log;
    this.catalogue = new SegmentCatalogue({ topic, topicId, partition: 0 });
    const replica = Object.assign(this.replica, {
      topicId,
      log: this.log,
      isLeader: true,
      leaderEpoch: 0,
    });
    const hold = (): object => {
      this.areCommitsHeld = true;
      return { release: () => void (this.areCommitsHeld = false) };
    };
    this.#context = {
      ...scene.context,
      brokerId: 1,
      replicas: { partitionOf: (name: string) => (name === topic ? replica : undefined) },
      journal: { catalogueOf: () => this.catalogue },
      transactions: { commits: { finishDecided: () => true, hold } },
    } as unknown as BackupContext;
    this.#attempt = new LeaderAttempt(
      this.#context,
      new LeaderCopies(this.#context),
      this.request,
      this.abort.signal,
    );
  }

  append(valueBytes = 10, isCommitted = true): void {
    this.log.appendAsLeader(batchOf(1, { valueBytes }), 0, {
      origin: "coordinator",
      nowMs: NOW_MS,
    });
    if (isCommitted) this.log.advanceHighWatermark(this.log.logEndOffset);
  }

  /** Enters the first record into the catalogue, without an upload. */
  tierFirstRecord(): void {
    const segment = segmentOf(0, [0]);
    for (const state of [SegmentState.COPY_STARTED, SegmentState.COPY_FINISHED])
      this.catalogue?.apply(eventOf(segment, state));
  }

  async runThrough(lastStep: number): Promise<StepResult> {
    while (this.#nextStep < lastStep) await this.#attempt.run(this.#nextStep++);
    return this.#attempt.run(this.#nextStep++);
  }

  /** Runs the remaining steps, and returns the report and the saved state of the log. */
  async finish(): Promise<StepResult["reports"][number] & Partial<PartitionBackup>> {
    const { reports, parts } = await this.runThrough(Step.UPLOAD);
    const topicId = this.#context.metadata.image.topic(this.log.topic)!.id;
    const part = parts[0] && (await readObject(this.#context.store, partSchema, parts[0].key));
    return { ...reports.find((report) => report.topicId === topicId)!, ...part?.partitions[0] };
  }
}
