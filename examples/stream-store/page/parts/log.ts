/** The log of orders: a belt for each partition with its leader, the flag of payments, and the replay. */
import type { OrderPartition } from "../../shop-state.ts";
import { act } from "../actions.ts";
import { BeltScale } from "../drawing/belt-scale.ts";
import { Belt, OTHER_READERS, PITCH } from "../drawing/belt.ts";
import { byId, element, onPress, setAttribute, setEnabled, setText } from "../drawing/dom.ts";
import { drawWires } from "../drawing/wires.ts";
import { ageOf, areAllBrokersDown, type Moment } from "../moment.ts";
import { plural, whole } from "../words.ts";
import { moveFlag, showFlag } from "./flag.ts";

/** A belt marks its leader as new for this long. */
const NEW_LEADER_MS = 8000;
const GLIDE_MAX_MS = 700;

interface Row {
  readonly belt: Belt;
  readonly canvas: HTMLCanvasElement;
  readonly label: HTMLElement;
  leader: number | null;
  electedMs: number;
}

const rows = new Map<number, Row>();
const regions = new Map<string, HTMLElement>();
const scale = new BeltScale();
let shown = { atMs: 0, perBlock: 0 };

onPress("replay", () => act({ kind: "replay" }));

function rowOf({ partition, region, leader }: OrderPartition): Row {
  const known = rows.get(partition);
  if (known !== undefined) return known;
  const box =
    regions.get(region) ??
    byId("belts").appendChild(element("div", "region", element("h3", "", region)));
  regions.set(region, box);
  const [canvas, label] = [element("canvas"), element("span", "leader")];
  canvas.role = "img";
  box.append(element("div", "belt", element("span", "number", String(partition)), canvas, label));
  const belt = new Belt(canvas, rows.size === 0 ? moveFlag : undefined);
  const row = { belt, canvas, label, leader, electedMs: -Infinity };
  rows.set(partition, row);
  drawWires();
  return row;
}

export function showLog(moment: Moment): void {
  const { log, replay } = moment.state;
  setEnabled("replay", replay?.isRunning !== true);
  setText("replay-text", replay?.isRunning === true ? "Replaying …" : "Replay from the start");
  showFlag(moment);
  const age = ageOf(log, moment);
  setAttribute("log", "data-stale", age !== undefined);
  if (log === null) return;
  const isEmpty = log.partitions.every(({ first, end }) => first === end);
  const hint = isEmpty
    ? "It is empty. Place an order."
    : "New orders enter on the left and move along →";
  setText("log-hint", age === undefined ? hint : `As of ${age}`);
  for (const partition of log.partitions) showLeader(rowOf(partition), partition.leader, moment);
  const perBlock = perBlockOf(log.partitions, moment);
  setText(
    "log-scale",
    `${plural(log.partitions.length, "partition")}. A block is ${plural(perBlock, "order")}:`,
  );
  if (log.atMs === shown.atMs && perBlock === shown.perBlock) return;
  // The glide lasts a little longer than the time between two measurements, so that the belts do not halt in between.
  const glideMs = Math.min(GLIDE_MAX_MS, Math.max(250, (log.atMs - shown.atMs) * 1.2));
  shown = { atMs: log.atMs, perBlock };
  for (const partition of log.partitions) {
    const { belt, canvas } = rowOf(partition);
    belt.show(partition, { perBlock, glideMs });
    setAttribute(canvas, "aria-label", describe(partition));
  }
}

function perBlockOf(partitions: readonly OrderPartition[], { state, nowMs }: Moment): number {
  const reach = ({ marks, first, end }: OrderPartition): number =>
    state.replay?.isRunning === true
      ? end - first
      : Object.values(marks).reduce((most, { lag }) => Math.max(most, lag), 0);
  return scale.perBlock({
    // A new belt has no width until the browser has laid it out.
    blocks: (rows.get(0)?.belt.surface.width || 500) / PITCH,
    orders: partitions.reduce((most, partition) => Math.max(most, reach(partition)), 0),
    perSecond: (state.ordersPerSecond ?? 0) / partitions.length,
    nowMs,
  });
}

function showLeader(row: Row, leader: number | null, { state, nowMs }: Moment): void {
  const broker = state.cluster?.brokers.find(({ id }) => id === leader);
  const isLed = leader !== null && broker?.isUp !== false && !areAllBrokersDown(state);
  if (isLed && leader !== row.leader) {
    row.leader = leader;
    row.electedMs = nowMs;
  }
  setText(row.label, isLed ? `broker ${leader}` : "no leader");
  const isNew = nowMs - row.electedMs < NEW_LEADER_MS;
  setAttribute(row.label, "data-tone", isLed ? (isNew ? "new" : "plain") : "bad");
}

/** What a belt shows, for screen readers. */
function describe({ partition, first, end, marks }: OrderPartition): string {
  const instance = marks.payments?.instance;
  return [
    `Partition ${partition} has ${plural(end - first, "order")}`,
    `${whole(marks.payments?.lag)} waiting for payments`,
    ...(typeof instance === "number" ? [`read by instance ${instance}`] : []),
    ...[...OTHER_READERS, "replay" as const].flatMap((name) =>
      marks[name] ? [`${name} ${whole(marks[name].lag)} behind`] : [],
    ),
  ].join(", ");
}
