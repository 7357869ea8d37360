/** The metadata log of one node on a simulated disk, without a driver. */
import assert from "node:assert/strict";
import type { Platform } from "../../../common/platform/platform.ts";
import { buildBatch } from "../../../common/records/build.ts";
import type { SimClock } from "../../../common/platform/simulated/clock.ts";
import type { SimDisk } from "../../../common/platform/simulated/disk.ts";
import { SimWorld, type SimHost } from "../../../common/platform/simulated/platform.ts";
import { LogManager } from "../../storage/log-manager.ts";
import type { Log } from "../../storage/log.ts";
import { logConfig, settings } from "../../storage/storage.fixture.ts";
import { createLogger, silentLogger, type Logger } from "../../../common/logging/logger.ts";
import { buildControlRecords, type ControlRecord } from "./control-records.ts";
import type { OffsetAndEpoch } from "../epochs.ts";
import { LogLoader } from "./log-loader.ts";
import { MetadataDirectory } from "./metadata-directory.ts";
import type { SnapshotHeader } from "./snapshot.ts";
import type { LoadedSnapshot, RaftBatch, RaftListener, RecordCodec } from "../state-machine.ts";
import type { VoterHistory, VoterSet } from "../voters/voter-set.ts";

export const TIMESTAMP_MS = 1_700_000_000_000;
/** The record that {@link textCodec} does not know. */
export const UNKNOWN = "of a later version";

export const textCodec: RecordCodec<string> = {
  encode: (text) => Buffer.from(text),
  decode(bytes) {
    if (bytes.toString() === UNKNOWN) throw new Error("an unknown record");
    return bytes.toString();
  },
};

export function batchAt(baseOffset: number, epoch: number, texts: (string | null)[]): Buffer {
  const records = texts.map((text) => {
    return { timestamp: TIMESTAMP_MS, key: null, value: text === null ? null : Buffer.from(text) };
  });
  return buildBatch(records, { baseOffset, partitionLeaderEpoch: epoch });
}

export function controlAt(baseOffset: number, epoch: number, records: ControlRecord[]): Buffer {
  return buildControlRecords(records, { baseOffset, epoch, timestampMs: TIMESTAMP_MS });
}

export function headerOf(id: OffsetAndEpoch, voters?: VoterSet): SnapshotHeader {
  const kraftVersion = voters === undefined ? 0 : 1;
  return { id, lastContainedLogTimestampMs: TIMESTAMP_MS, kraftVersion, voters };
}

/** A logger that keeps its lines as "level message". */
export function loggerInto(lines: string[]): Logger {
  const sink = (line: string): void => void lines.push(line.slice(13, -1).replace(/ +/, " "));
  return createLogger({ level: "debug", format: "text", sink, nowMs: () => 0 });
}

/** A state machine that notes its calls. */
export class Calls implements RaftListener<string> {
  readonly #calls: string[] = [];
  committedEnd = 0;

  /** The calls since the last time. */
  take(): string[] {
    return this.#calls.splice(0);
  }

  loadSnapshot({ id, records }: LoadedSnapshot<string>): void {
    this.#calls.push(`snapshot ${id.offset}: ${[...records].join(" ")}`);
  }

  append({ baseOffset, records }: RaftBatch<string>): void {
    this.#calls.push(`append ${baseOffset}: ${records.join(" ")}`);
  }

  replayed(): void {
    this.#calls.push("replayed");
  }

  revert(): number {
    this.#calls.push("revert");
    return this.committedEnd;
  }

  committedState(): undefined {}

  commit(endOffset: number): void {
    this.#calls.push(`commit ${endOffset}`);
    this.committedEnd = endOffset;
  }

  leader(leaderId: number | undefined, epoch: number, isSelf: boolean): void {
    this.#calls.push(`leader ${leaderId} in ${epoch}${isSelf ? ", itself" : ""}`);
  }
}

export class MetadataLog {
  readonly host: SimHost;
  readonly clock: SimClock;
  readonly disk: SimDisk;
  readonly calls = new Calls();
  readonly lines: string[] = [];
  readonly logger = loggerInto(this.lines);
  /** How often space was taken from the reserve, and how often the rest was reserved again. */
  readonly reserve = {
    isUsedUp: false,
    releases: 0,
    holds: 0,
    release(): (() => void) | undefined {
      if (this.isUsedUp) return undefined;
      this.releases++;
      return () => {
        this.holds++;
      };
    },
  };
  platform!: Platform;
  log!: Log;
  directory!: MetadataDirectory;

  constructor(seed = 1) {
    const world = new SimWorld({ seed });
    this.host = world.host("controller-1");
    this.clock = world.clock;
    this.disk = this.host.disk;
    this.restart();
  }

  /** Kills the process, and opens the log in a new one. */
  restart(): void {
    this.platform = this.host.start().platform;
    const manager = LogManager.open({
      platform: this.platform,
      logger: silentLogger,
      settings: settings("/data"),
      nodeId: 1,
      format: { clusterId: "kqRcYTpmTYqc3Vb-Q2Zt0A" },
    });
    const config = logConfig({
      segmentIndexBytes: 1024,
      retentionMs: -1,
      maxMessageBytes: 2 ** 24,
    });
    this.log = manager.openMetadataLog({ config });
    this.directory = new MetadataDirectory(this.platform, manager.metadataFolder);
  }

  append(...batches: Buffer[]): this {
    for (const batch of batches) {
      assert.equal(this.log.appendAsFollower(batch, TIMESTAMP_MS).errorCode, 0);
    }
    return this;
  }

  snapshot(id: OffsetAndEpoch, texts: string[] = [], voters?: VoterSet): this {
    const values = texts.map((text) => Buffer.from(text));
    this.directory.writeNow(headerOf(id, voters), values);
    return this;
  }

  loader(voters: VoterHistory): LogLoader<string> {
    const { log, directory, logger, calls: listener } = this;
    return new LogLoader({ log, directory, voters, codec: textCodec, listener, logger });
  }

  /** The names of the snapshot files, finished or not, without their leading zeros. */
  snapshotFiles(): string[] {
    const names = this.disk.list(this.directory.path).filter((name) => name.includes("checkpoint"));
    const own = names.filter((name) => /^\d/.test(name)).sort();
    return own.map((name) => name.replaceAll(/\b0+(?=\d)/g, ""));
  }
}
