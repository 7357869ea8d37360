import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { largest } from "../../../core/lists.ts";
import type { FlowSample } from "../../shared/api.ts";
import { AsCode } from "../parts/code/code.tsx";
import { GettingStarted } from "../parts/topics/getting-started.tsx";
import { Card, Page, Waiting } from "../parts/common/page.tsx";
import { flowSnippets } from "../parts/code/snippets.ts";
import {
  boxesOf,
  connectedWith,
  movingIds,
  onlyWith,
  type Box,
  type BoxKind,
} from "../state/flow-boxes.ts";
import * as format from "../state/format.ts";
import { cluster, flow, followFlow, groups } from "../state/live.ts";
import { linkTo, route, setQuery } from "../state/router.ts";
import { Figure } from "../parts/common/figure.tsx";

const BOX_PX = { height: 50, gap: 12, widthMin: 84, widthMax: 250 } as const;
/** Minimum space for the lines between two columns. */
const BETWEEN_PX = { wide: 90, narrow: 18 } as const;
const NARROW_PX = 560;
const titles = ["Producers", "Topics", "Groups"] as const;

/** Producers, topics and groups with the traffic between them. */
export function Flow(): JSX.Element {
  useEffect(followFlow, []);
  const sample = flow.value;
  const { query } = route.value;
  const chosen = query.get("only") ?? undefined;
  const showsIdle = query.get("idle") === "1";
  // What has moved stays, so that boxes do not come and go.
  const moved = useRef(new Set<string>());
  for (const id of sample === undefined ? [] : movingIds(sample)) moved.current.add(id);
  const isIdle = moved.current.size === 0;
  return (
    <Page
      title="Flow"
      about="Which clients write to which topics, and which groups read them. Click a box to highlight its connections."
      actions={
        <>
          {chosen === undefined ? null : (
            <button type="button" class="button" onClick={() => setQuery({ only: undefined })}>
              Clear selection
            </button>
          )}
          <AsCode of={flowSnippets()} />
        </>
      }
    >
      {sample === undefined ? (
        <Waiting what="traffic" />
      ) : sample.topics.length === 0 ? (
        <GettingStarted />
      ) : (
        <>
          <label class="check">
            <input
              type="checkbox"
              checked={!showsIdle}
              onChange={() => setQuery({ idle: showsIdle ? undefined : 1 })}
            />
            Hide idle
            {isIdle && !showsIdle ? " (nothing has traffic now, so everything is shown)" : ""}
          </label>
          <Card>
            <Picture
              sample={showsIdle || isIdle ? sample : onlyWith(sample, moved.current)}
              first={moved.current}
              chosen={chosen}
            />
          </Card>
          {chosen === undefined ? null : <Chosen sample={sample} id={chosen} />}
        </>
      )}
      {cluster.value?.product === "other" ? (
        <p class="muted">
          {cluster.value.isLimited === true
            ? "You are not allowed to see which clients produce."
            : "Only Moldau brokers report which clients produce."}
        </p>
      ) : null}
    </Page>
  );
}

/** The width available for the diagram; follows the size of the window. */
function useWidth(): readonly [{ current: HTMLDivElement | null }, number] {
  const ref = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const element = ref.current;
    if (element === null) return undefined;
    setWidth(element.clientWidth);
    const observer = new ResizeObserver(() => setWidth(element.clientWidth));
    observer.observe(element);
    return () => observer.disconnect();
  }, []);
  return [ref, width];
}

interface Placed extends Box {
  readonly x: number;
  readonly y: number;
}

function Picture({
  sample,
  first,
  chosen,
}: {
  sample: FlowSample;
  /** Topics that come first. */
  first: ReadonlySet<string>;
  chosen: string | undefined;
}): JSX.Element {
  const [ref, width] = useWidth();
  const columns = boxesOf(sample, first, (name) => groups.value.get(name)?.isStuck === true);
  const between = width < NARROW_PX ? BETWEEN_PX.narrow : BETWEEN_PX.wide;
  const boxWidth = Math.max(
    BOX_PX.widthMin,
    Math.min(BOX_PX.widthMax, Math.floor((width - 2 * between) / 3)),
  );
  const step = BOX_PX.height + BOX_PX.gap;
  const height =
    largest(
      columns.map(({ length }) => length),
      1,
    ) * step;
  const boxes = columns.flatMap((column, index) =>
    column.map((box, row): Placed => ({
      ...box,
      x: Math.round(((width - boxWidth) / 2) * index),
      y: row * step,
    })),
  );
  const connected = chosen === undefined ? undefined : connectedWith(sample, chosen);
  const hasNoProducers = cluster.value?.product === "other";
  const { totals } = sample;
  const left = [
    totals.producers - sample.producers.length,
    totals.topics - sample.topics.length,
    totals.groups - sample.groups.length,
  ];
  return (
    <div class="flow" ref={ref}>
      <div class="flow-titles" aria-hidden="true">
        {titles.map((title, index) => (
          <span key={title} style={{ width: `${boxWidth}px` }}>
            {title}
            {index === 0 && hasNoProducers ? ": unknown" : ""}
            {(left[index] ?? 0) > 0 ? ` and ${format.count(left[index] ?? 0)} more` : ""}
          </span>
        ))}
      </div>
      <div class="flow-picture" role="group" aria-label="Flow" style={{ height: `${height}px` }}>
        {width === 0 ? null : (
          <>
            <Edges
              sample={sample}
              boxes={boxes}
              boxWidth={boxWidth}
              size={{ width, height }}
              connected={connected}
            />
            {boxes.map((box) => (
              <BoxView
                key={box.id}
                box={box}
                width={boxWidth}
                isDimmed={connected !== undefined && !connected.has(box.id)}
                isChosen={box.id === chosen}
              />
            ))}
          </>
        )}
      </div>
    </div>
  );
}

function Edges({
  sample,
  boxes,
  boxWidth,
  size,
  connected,
}: {
  sample: FlowSample;
  boxes: readonly Placed[];
  boxWidth: number;
  size: { readonly width: number; readonly height: number };
  connected: ReadonlySet<string> | undefined;
}): JSX.Element {
  const byId = new Map(boxes.map((box) => [box.id, box]));
  const busiest = largest(
    sample.edges.map(({ records }) => records),
    1,
  );
  return (
    <svg width={size.width} height={size.height} aria-hidden="true">
      {sample.edges.map((edge) => {
        const from = byId.get(edge.from);
        const to = byId.get(edge.to);
        if (from === undefined || to === undefined) return null;
        const isDimmed =
          connected !== undefined && !(connected.has(edge.from) && connected.has(edge.to));
        const share = Math.sqrt(edge.records / busiest);
        const line = curve(from, to, boxWidth);
        return (
          <g key={`${edge.from} ${edge.to}`} class={isDimmed ? "dimmed" : ""}>
            <path
              class={edge.records > 0 ? "edge" : "edge idle"}
              d={line}
              stroke-width={1.5 + 5 * share}
            />
            {edge.records > 0 ? (
              <path
                class="edge moving"
                d={line}
                stroke-width={1.5 + 2 * share}
                style={{ animationDuration: `${(1.8 - share).toFixed(2)}s` }}
              />
            ) : null}
          </g>
        );
      })}
    </svg>
  );
}

function curve(from: Placed, to: Placed, boxWidth: number): string {
  const x1 = from.x + boxWidth;
  const y1 = from.y + BOX_PX.height / 2;
  const y2 = to.y + BOX_PX.height / 2;
  const middle = (x1 + to.x) / 2;
  return `M${x1} ${y1}C${middle} ${y1} ${middle} ${y2} ${to.x} ${y2}`;
}

const nouns: Readonly<Record<BoxKind, string>> = {
  producer: "producer",
  topic: "topic",
  group: "group",
};

function BoxView({
  box,
  width,
  isDimmed,
  isChosen,
}: {
  box: Placed;
  width: number;
  isDimmed: boolean;
  isChosen: boolean;
}): JSX.Element {
  return (
    <button
      type="button"
      class={`node ${box.kind}${box.isStuck ? " stuck" : ""}${isDimmed ? " dimmed" : ""}`}
      style={{
        left: `${box.x}px`,
        top: `${box.y}px`,
        width: `${width}px`,
        height: `${BOX_PX.height}px`,
      }}
      aria-pressed={isChosen}
      title={`${box.title}\n${box.sub}`}
      onClick={() => setQuery({ only: isChosen ? undefined : box.id }, false)}
    >
      <span class="visually-hidden">{nouns[box.kind]} </span>
      <strong>{box.title}</strong> <span>{box.sub}</span>
    </button>
  );
}

/** Traffic of the selected producer, topic or group. */
function Chosen({ sample, id }: { sample: FlowSample; id: string }): JSX.Element | null {
  const kind = id.slice(0, id.indexOf(":"));
  const name = id.slice(id.indexOf(":") + 1);
  const edges = sample.edges
    .filter(({ from, to }) => from === id || to === id)
    .sort((a, b) => b.records - a.records);
  const other = (link: string): string => link.slice(link.indexOf(":") + 1);
  return (
    <Card
      title={`${kind} ${name}`}
      actions={
        kind === "producer" ? null : (
          <a class="button" href={linkTo([`${kind}s`, name])}>
            Open the {kind}
          </a>
        )
      }
      flush
    >
      {edges.length === 0 ? (
        <div class="empty">
          <p>No traffic.</p>
        </div>
      ) : (
        <div class="table-wrap">
          <table>
            <thead>
              <tr>
                <th>From</th>
                <th>To</th>
                <th class="num">Records/s</th>
                <th class="num">Bytes/s</th>
              </tr>
            </thead>
            <tbody>
              {edges.map((edge) => (
                <tr key={`${edge.from} ${edge.to}`}>
                  <td class="cell-name">{other(edge.from)}</td>
                  <td class="cell-name">{other(edge.to)}</td>
                  <td class="num">{format.rate(edge.records)}</td>
                  <td class="num">
                    <Figure of={edge.bytes} as={format.bytes} />
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </Card>
  );
}
