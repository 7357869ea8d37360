import { computed, effect, signal } from "@preact/signals";
import { withPoint } from "../../shared/chart-points.ts";
import type { ClusterInfo } from "../../shared/cluster-api.ts";
import type { FlowSample } from "../../shared/flow-api.ts";
import type { GroupRow, GroupRows } from "../../shared/group-api.ts";
import type { HealthInfo } from "../../shared/health-api.ts";
import type { LiveEvents, OverviewPoint, OverviewSample } from "../../shared/live-api.ts";
import type { TopicRow, TopicRows } from "../../shared/topic-api.ts";
import { ApiError, call } from "./api.ts";
import { reconnects, connection, trouble } from "./connection.ts";
import { follow } from "./event-source.ts";

export const cluster = signal<ClusterInfo | undefined>(undefined);
export const overview = signal<OverviewSample | undefined>(undefined);
/** Also known while the figures cannot be read, if some brokers answer. */
export const health = signal<HealthInfo | undefined>(undefined);
export const history = signal<readonly OverviewPoint[]>([]);
export const flow = signal<FlowSample | undefined>(undefined);
export const topics = signal<ReadonlyMap<string, TopicRow>>(new Map());
export const groups = signal<ReadonlyMap<string, GroupRow>>(new Map());
export const topicList = computed(() => sortedByName(topics.value));
export const groupList = computed(() => sortedByName(groups.value));

function sortedByName<T extends { readonly name: string }>(rows: ReadonlyMap<string, T>): T[] {
  return [...rows.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
}

function merge<T extends { readonly name: string }>(
  rows: ReadonlyMap<string, T>,
  changes: { readonly changed: readonly T[]; readonly removed: readonly string[] },
): ReadonlyMap<string, T> {
  if (changes.changed.length === 0 && changes.removed.length === 0) return rows;
  const merged = new Map(rows);
  for (const row of changes.changed) merged.set(row.name, row);
  for (const name of changes.removed) merged.delete(name);
  return merged;
}

async function learnCluster(): Promise<void> {
  try {
    cluster.value = await call<ClusterInfo>("GET", "api/cluster");
  } catch (thrown) {
    // The notice at the top already shows that the server does not answer. The next event tries again.
    if (connection.peek() === "live" || !(thrown instanceof ApiError) || thrown.status !== 503)
      return;
    connection.value = "waiting";
    trouble.value = thrown.message;
  }
}

/** Events of one page in addition to those that all pages need. */
interface MoreEvents {
  /** The query parameters that ask for them. Called each time the stream is opened. */
  readonly query: () => string;
  readonly begin: (source: EventSource) => void;
}

const moreEvents = signal<MoreEvents | undefined>(undefined);

/** Adds events to the stream of the window, until the returned function is called. */
export function followAlso(query: () => string, begin: (source: EventSource) => void): () => void {
  const mine: MoreEvents = { query, begin };
  moreEvents.value = mine;
  return () => {
    // If another page adds its events now, the stream is opened again only once.
    setTimeout(() => {
      if (moreEvents.peek() === mine) moreEvents.value = undefined;
    });
  };
}

/**
 * Opens the stream of live events. The browser reconnects it automatically. A window has only this stream, because a
 * browser allows six connections to a server, for all its windows together.
 */
export function startLive(): () => void {
  return effect(() => {
    const more = moreEvents.value;
    return followLive(
      () => (more === undefined ? "api/live" : `api/live?${more.query()}`),
      more?.begin,
    );
  });
}

function followLive(path: () => string, begin: MoreEvents["begin"] | undefined): () => void {
  return follow(path, (source) => {
    begin?.(source);
    // After a reconnect, the first event of each kind has all rows and replaces the old ones.
    const begun = new Set<keyof LiveEvents>();
    const on = <K extends keyof LiveEvents>(
      kind: K,
      take: (value: LiveEvents[K]) => void,
    ): void => {
      source.addEventListener(kind, (event: MessageEvent<string>) => {
        if (kind === "overview") isLive();
        take(JSON.parse(event.data) as LiveEvents[K]);
        begun.add(kind);
      });
    };
    on("history", (points) => {
      history.value = points;
    });
    on("overview", (sample) => {
      // Rows arrive before the overview. Without an event with rows, the cluster has none.
      if (!begun.has("topics")) topics.value = new Map();
      if (!begun.has("groups")) groups.value = new Map();
      overview.value = sample;
      health.value = sample.health;
      // The history, which comes before the first sample, already covers it.
      if (begun.has("overview")) history.value = withPoint(history.peek(), sample);
    });
    on("topics", (rows: TopicRows) => {
      topics.value = merge(begun.has("topics") ? topics.peek() : new Map(), rows);
    });
    on("groups", (rows: GroupRows) => {
      groups.value = merge(begun.has("groups") ? groups.peek() : new Map(), rows);
    });
    on("trouble", ({ message, health: diagnosis }) => {
      health.value = diagnosis;
      trouble.value = message;
      connection.value = "waiting";
    });
    source.addEventListener("open", () => {
      begun.clear();
      void learnCluster();
    });
    source.addEventListener("error", () => {
      health.value = undefined;
      // A refused stream: the console has not reached the cluster since its start, and knows why.
      if (source.readyState === EventSource.CLOSED) {
        connection.value = "waiting";
        void learnCluster();
        return;
      }
      trouble.value = undefined;
      connection.value = "waiting";
    });
  });
}

function isLive(): void {
  if (connection.peek() === "live") return;
  if (connection.peek() === "waiting") reconnects.value++;
  connection.value = "live";
  trouble.value = undefined;
  if (cluster.peek() === undefined) void learnCluster();
}

/** Opens the stream of the flow page. */
export function followFlow(): () => void {
  return followAlso(
    () => "flow=1",
    (source) => {
      source.addEventListener("flow", (event: MessageEvent<string>) => {
        flow.value = JSON.parse(event.data) as FlowSample;
      });
    },
  );
}
