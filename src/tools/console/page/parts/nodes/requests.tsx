import type { JSX } from "preact";
import { useRef } from "preact/hooks";
import type { RequestFigures } from "../../../shared/cluster-api.ts";
import { useGet, useReload } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { Card } from "../common/page.tsx";
import { Table } from "../common/table.tsx";

/** How often the figures are fetched while the page is open. */
const REFRESH_MS = 2000;

/** Requests to the broker that serves the console, or to all brokers that it has started. */
export function Requests(): JSX.Element | null {
  const { value, reload } = useGet<RequestFigures>("api/requests");
  const before = useRef<RequestFigures | undefined>(undefined);
  const shown = useRef<RequestFigures | undefined>(undefined);
  if (value !== undefined && value !== shown.current) {
    before.current = shown.current;
    shown.current = value;
  }
  useReload(reload, REFRESH_MS);
  if (value === undefined) return null;
  const earlier = new Map(before.current?.rows.map(({ api, count }) => [api, count]));
  const seconds = (value.atMs - (before.current?.atMs ?? value.atMs)) / 1000;
  return (
    <Card
      title={value.broker === undefined ? "Requests" : `Requests to broker ${value.broker}`}
      flush
    >
      <Table
        label="Requests"
        class="requests"
        rows={value.rows}
        columns={[
          { title: "Request", class: "cell-name", cell: ({ api }) => api },
          {
            title: "Per second",
            class: "num",
            cell: ({ api, count }) =>
              seconds <= 0 ? "…" : format.rate((count - (earlier.get(api) ?? 0)) / seconds),
          },
          {
            title: "Since start",
            class: "num hide-narrow",
            cell: ({ count }) => format.count(count),
          },
          { title: "Bytes", class: "num hide-narrow", cell: ({ bytes }) => format.bytes(bytes) },
          latencyColumn("Mean", "meanMs", ""),
          latencyColumn("p50", "p50Ms", "≤ "),
          latencyColumn("p99", "p99Ms", "≤ "),
        ]}
      />
      <p class="muted small" style={{ padding: "10px 16px" }}>
        Time from request to response, since the console began to record. It includes the time that
        a fetch at the end of a log waits for records.
      </p>
    </Card>
  );
}

function latencyColumn(title: string, name: "meanMs" | "p50Ms" | "p99Ms", sign: string) {
  const cell = ({ latency }: RequestFigures["rows"][number]): string =>
    latency === undefined ? "–" : sign + format.milliseconds(latency[name]);
  return { title, class: "num hide-narrow", cell };
}
