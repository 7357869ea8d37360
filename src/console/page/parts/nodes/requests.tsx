import type { JSX } from "preact";
import { useRef } from "preact/hooks";
import type { RequestFigures } from "../../../shared/cluster-api.ts";
import { useGet, useReload } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { Card } from "../common/page.tsx";

/** How often the figures are fetched while the page is open. */
const REFRESH_MS = 2000;

/** Requests to the broker that serves the console, or to all brokers that it has started. */
export function Requests(): JSX.Element | null {
  const { state, reload } = useGet<RequestFigures>("api/requests");
  const before = useRef<RequestFigures | undefined>(undefined);
  const shown = useRef<RequestFigures | undefined>(undefined);
  const { value } = state.value;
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
      <div class="table-wrap" tabIndex={0} role="region" aria-label="Requests">
        <table class="requests">
          <thead>
            <tr>
              <th>Request</th>
              <th class="num">Per second</th>
              <th class="num hide-narrow">Since start</th>
              <th class="num hide-narrow">Bytes</th>
              <th class="num hide-narrow">Mean</th>
              <th class="num hide-narrow">p50</th>
              <th class="num hide-narrow">p99</th>
            </tr>
          </thead>
          <tbody>
            {value.rows.map(({ api, count, bytes, latency }) => (
              <tr key={api}>
                <td class="cell-name">{api}</td>
                <td class="num">
                  {seconds <= 0 ? "…" : format.rate((count - (earlier.get(api) ?? 0)) / seconds)}
                </td>
                <td class="num hide-narrow">{format.count(count)}</td>
                <td class="num hide-narrow">{format.bytes(bytes)}</td>
                <td class="num hide-narrow">
                  {latency === undefined ? "–" : format.milliseconds(latency.meanMs)}
                </td>
                <td class="num hide-narrow">
                  {latency === undefined ? "–" : `≤ ${format.milliseconds(latency.p50Ms)}`}
                </td>
                <td class="num hide-narrow">
                  {latency === undefined ? "–" : `≤ ${format.milliseconds(latency.p99Ms)}`}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      <p class="muted small" style={{ padding: "10px 16px" }}>
        Time from request to response, since the console was opened. It includes the time that a
        fetch at the end of a log waits for records.
      </p>
    </Card>
  );
}
