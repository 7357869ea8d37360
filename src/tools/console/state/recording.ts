import { HISTORY_MS } from "../shared/chart-points.ts";
import type { GroupHistory } from "../shared/group-api.ts";
import type { OverviewPoint, OverviewSample } from "../shared/live-api.ts";
import type { ClusterFigures } from "./cluster-figures.ts";
import { withoutRerunGroups } from "../../../libraries/client/failures/rerun-group.ts";
import type { ClusterView } from "./cluster-view.ts";
import { roundedRate } from "./topic-row.ts";

/** A user's own samples continue the recorded ones without a gap if they begin within this time. */
export const CONTINUES_MS = 15_000;

interface Recorded {
  readonly atMs: number;
  readonly isAfterGap: boolean;
  readonly outBytes: number | undefined;
  readonly hasLag: boolean;
  /** The topics with traffic and their records per second, which are NaN if they are unknown. */
  readonly topics: readonly string[];
  readonly rates: Float32Array;
}

/**
 * The history that a console with logins records with a client of its own. A user gets only the part about the topics and
 * groups in that user's view, which has what the brokers let the user describe now. So a deleted topic counts as a hidden one.
 */
export class Recording {
  readonly #points: Recorded[] = [];
  #figures: ClusterFigures | undefined;

  take(figures: ClusterFigures, { atMs, isAfterGap, outBytes, totalLag }: OverviewSample): void {
    this.#figures = figures;
    const points = this.#points;
    const busy = figures.view.topicRows.filter(
      (row) => !row.isInternal && row.inRecords !== 0 && !figures.view.awaitsFirstRate(row.name),
    );
    const before = points.at(-1)?.topics ?? [];
    const isSame =
      busy.length === before.length && busy.every(({ name }, at) => name === before[at]);
    points.push({
      atMs,
      isAfterGap: isAfterGap === true,
      outBytes,
      hasLag: totalLag !== undefined,
      topics: isSame ? before : busy.map(({ name }) => name),
      rates: Float32Array.from(busy, ({ inRecords }) => inRecords ?? Number.NaN),
    });
    while (atMs - points[0]!.atMs > HISTORY_MS) points.shift();
  }

  /** The points before a time. `seesBrokers` says whether the user may see the counters of the brokers. */
  pointsFor(view: ClusterView, beforeMs: number, seesBrokers: boolean): OverviewPoint[] {
    const points = this.#points.filter(({ atMs }) => atMs < beforeMs);
    const lags = this.#lagsFor(
      view,
      points.map(({ atMs }) => atMs),
    );
    // The console's own client may see less than the user, and a sum without those topics would be too low.
    const hasAllTopics = view.topicRows.every(
      ({ name, isInternal }) => isInternal || this.#figures?.view.topicRow(name) !== undefined,
    );
    return points.map(({ atMs, isAfterGap, outBytes, hasLag, topics, rates }, index) => {
      let inRecords = 0;
      for (const [at, topic] of topics.entries())
        if (view.topicRow(topic) !== undefined) inRecords += rates[at]!;
      const totalLag = lags[index]!;
      return {
        atMs,
        ...(isAfterGap && { isAfterGap }),
        ...(hasAllTopics && !Number.isNaN(inRecords) && { inRecords: roundedRate(inRecords) }),
        ...(seesBrokers && outBytes !== undefined && { outBytes }),
        ...(hasLag && !Number.isNaN(totalLag) && { totalLag }),
      };
    });
  }

  /** The recorded history of a group, followed by that of the user's own samples. */
  groupFor(view: ClusterView, name: string, own: GroupHistory): GroupHistory {
    const [first, ...later] = own.samples;
    const sinceMs = this.#visibleSinceMs(view, name);
    if (first === undefined || this.#figures === undefined) return own;
    const isShown = ({ atMs }: { atMs: number }): boolean => atMs > sinceMs && atMs < first.atMs;
    const recorded = this.#figures.history.of(name);
    const samples = recorded.samples.filter(isShown);
    // Of equal samples only the first and the last are kept, so the recorded lag may reach beyond the user's first sample.
    const next = recorded.samples.find(({ atMs }) => atMs >= first.atMs);
    const isContinued =
      (next !== undefined && !next.isAfterGap) ||
      first.atMs - (samples.at(-1)?.atMs ?? first.atMs) < CONTINUES_MS;
    return {
      samples: [...samples, isContinued ? first : { ...first, isAfterGap: true }, ...later],
      events: [...recorded.events.filter(isShown), ...own.events],
    };
  }

  /** The sum of the lags of the user's groups at each time. It is NaN if the user may not see the history of one of them. */
  #lagsFor(view: ClusterView, times: readonly number[]): number[] {
    const sums = times.map(() =>
      view.groupRows.length > 0 || view.seesAllGroups ? 0 : Number.NaN,
    );
    for (const { name } of withoutRerunGroups(view.groupRows, (row) => row.name)) {
      const sinceMs = this.#visibleSinceMs(view, name);
      const lags = this.#figures?.history.lagsAt(name, times) ?? [];
      for (const [at, lag] of lags.entries()) sums[at]! += times[at]! > sinceMs ? lag : Number.NaN;
    }
    return sums;
  }

  /** The lag of a group tells of all its topics, so the user must be allowed to describe the group and each of them. */
  #visibleSinceMs(view: ClusterView, name: string): number {
    const row = view.groupRow(name);
    if (this.#figures === undefined || row?.lag === undefined) return Infinity;
    const { view: recorded, history } = this.#figures;
    if (row.topics.some((topic) => recorded.topicRow(topic) === undefined)) return Infinity;
    return history.onlyTopicsSinceMs(name, (topic) => view.topicRow(topic) !== undefined);
  }
}
