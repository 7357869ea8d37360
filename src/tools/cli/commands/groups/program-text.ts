import type {
  StreamFailure,
  StreamFigures,
  StreamTask,
  StreamWait,
} from "../../../../libraries/client/admin/stream-programs/program-types.ts";
import { sumOf } from "../../../../libraries/client/admin/stream-programs/program-status.ts";
import { bytesText } from "../../../../common/core/quantity-text.ts";
import { renderTable, type Column } from "../../output/table.ts";
import type { GroupDescriptionItem } from "./group-shape.ts";
import { formatLines } from "../../terminal/control-characters.ts";
import { paintFor, type Terminal } from "../../terminal/terminal.ts";
import {
  formatStreamTime,
  longestWaits,
  slowestTasks,
  WAIT_REMEDY,
} from "../../../../libraries/client/admin/stream-programs/stream-times.ts";
import { healthColor } from "../../resources/group-filter.ts";

type Program = NonNullable<GroupDescriptionItem["program"]>;
type Instance = Program["instances"][number];
type FigureColumn = Column<{ readonly figures: StreamFigures }>;

const figureColumns: readonly FigureColumn[] = [
  {
    title: "records/s",
    of: ({ figures: { rate } }) => rate && Number(rate.toFixed(1)),
    right: true,
  },
  { title: "lag", of: ({ figures }) => figures.lag, right: true },
  {
    title: "state",
    of: ({ figures: { stateBytes } }) => (stateBytes === undefined ? null : bytesText(stateBytes)),
    right: true,
  },
  ...(["late", "skipped", "failed", "dropped", "early"] as const).map((title): FigureColumn => ({
    title,
    of: ({ figures }) => figures[title],
    color: ({ figures }) => ((figures[title] ?? 0) > 0 ? "yellow" : undefined),
    right: true,
  })),
];

const stepColumns: readonly Column<Program["steps"][number]>[] = [
  { title: "step", of: ({ id }) => id, shrinks: true },
  { field: "kind" },
  { title: "name", of: ({ name, topic }) => name ?? topic, shrinks: true },
  { title: "after", of: ({ inputs }) => inputs.join(" "), shrinks: true },
  ...figureColumns,
  { field: "detail", wide: true },
];

const instanceColumns: readonly Column<Instance>[] = [
  { title: "client", of: ({ clientId }) => clientId, shrinks: true },
  { field: "phase" },
  ...["active", "restoring", "standby"].map((title): Column<Instance> => ({
    title,
    of: ({ tasks }) => tasks?.filter(({ role }) => role === title).length,
    right: true,
  })),
  ...figureColumns,
  { field: "endpoint", wide: true },
];

const restoreColumns: readonly Column<Instance>[] = [
  { title: "loading client", of: ({ clientId }) => clientId, shrinks: true },
  { field: "host", shrinks: true },
  { title: "tasks left", of: (instance) => loadingTasks(instance).length, right: true },
  {
    title: "records left",
    of: (instance) => sumOf(loadingTasks(instance).map(({ restoreLag }) => restoreLag)),
    right: true,
  },
  { field: "readiness" },
];

function loadingTasks({ tasks = [] }: Instance): StreamTask[] {
  return tasks.filter(
    ({ role, restoreLag }) => role === "restoring" || (role === "standby" && restoreLag !== 0),
  );
}

const timeColumns: readonly Column<StreamTask>[] = [
  { field: "stage", shrinks: true },
  { title: "slowest task", of: ({ partition }) => partition, right: true },
  { title: "stream time", of: ({ streamTime }) => formatStreamTime(streamTime) },
  {
    title: "held back by",
    of: ({ heldBackBy }) => heldBackBy && `${heldBackBy.topic}-${heldBackBy.partition}`,
  },
];

const waitColumns: readonly Column<StreamWait>[] = [
  { title: "waiting step", of: ({ step }) => step, shrinks: true },
  { title: "oldest record", of: ({ oldestTime }) => formatStreamTime(oldestTime) },
  { title: "waits for", of: ({ waitsFor }) => waitsFor.join(", "), shrinks: true },
];

function formatFailure({ atMs, code, message, remedy }: StreamFailure): string {
  return formatLines([
    `The last instance failed at ${formatStreamTime(atMs)}${code === undefined ? "" : ` with ${code}`}:`,
    `  ${message}`,
    ...(remedy === undefined ? [] : [`  ${remedy}`]),
  ]);
}

/** The steps and instances of a program of `moldau/streams`, below its group. */
export function programText(
  terminal: Terminal,
  program: Program | undefined,
  wide: boolean,
): string {
  if (program === undefined) return "";
  const { health, steps, instances, failure } = program;
  const times = slowestTasks(instances);
  const waits = longestWaits(instances);
  const loading = instances.filter((instance) => loadingTasks(instance).length > 0);
  const paint = paintFor(terminal, terminal.stdout);
  const table = <T>(items: readonly T[], columns: readonly Column<T>[]): string[] =>
    items.length === 0 ? [] : [renderTable(terminal, { items, columns }, wide)];
  return [
    `\n${paint.bold("Program of moldau/streams")}  ${paint[healthColor(health.state)](health.state)}\n`,
    failure === undefined
      ? formatLines([health.reason, health.remedy ?? []].flat())
      : formatFailure(failure),
    ...table(steps, stepColumns),
    ...table(times, timeColumns),
    ...table(waits, waitColumns),
    ...(waits.length === 0 ? [] : [formatLines([WAIT_REMEDY])]),
    ...table(instances, instanceColumns),
    ...table(loading, restoreColumns),
  ].join("\n");
}
