import type { JSX } from "preact";
import type { CaptureHealth } from "../../../../admin/capture-health.ts";
import * as format from "../../state/format.ts";
import { groupList, overview } from "../../state/live.ts";
import { linkTo } from "../../state/router.ts";
import { Figure } from "../common/figure.tsx";
import { NameLink } from "../common/name-link.tsx";
import { Card, Facts } from "../common/page.tsx";
import { Meter } from "../common/progress.tsx";
import { Table } from "../common/table.tsx";
import { withAddress } from "../code/snippets.ts";

type Copy = NonNullable<CaptureHealth["copy"]>;

export function CaptureBadge({ of }: { of: CaptureHealth }): JSX.Element {
  const color = of.state === "streaming" ? "good" : "accent";
  return (
    <span class={`badge ${of.isHealthy ? color : "bad"}`} title={of.reason}>
      {of.state}
    </span>
  );
}

/** The estimate comes from the database's statistics, which can be missing or too low. */
function shareOf({ rows, estimatedRows }: Copy): number | undefined {
  return estimatedRows > rows ? rows / estimatedRows : undefined;
}

function rowsText(copy: Copy): string {
  if (shareOf(copy) === undefined) return format.plural(copy.rows, "row");
  return `${format.count(copy.rows)} of about ${format.plural(copy.estimatedRows, "row")}`;
}

function ago(timeMs: number): string {
  const passedMs = (overview.value?.atMs ?? Date.now()) - timeMs;
  return passedMs < 1000 ? "now" : `${format.roughly(passedMs)} ago`;
}

/** The page of a capture's group, which has neither members nor lag. */
export function Capture({ of }: { of: CaptureHealth }): JSX.Element {
  const { copy } = of;
  const share = copy && shareOf(copy);
  return (
    <>
      <Facts
        facts={[
          { name: "Health", value: of.isHealthy ? "healthy" : "not healthy" },
          {
            name: "Retained log",
            value: <Figure of={of.retainedBytes} as={format.bytes} />,
            note: of.state === "silent" ? "at the last report" : undefined,
          },
          { name: "Last report", value: ago(of.timeMs) },
        ]}
      />
      {of.isHealthy ? null : (
        <div class="notice error">
          <strong>{of.reason}</strong>
          {of.error === undefined ? null : (
            <span style={{ whiteSpace: "pre-line" }}>Last error: {of.error}</span>
          )}
          <span class="muted">{withAddress(of.remedy ?? "")}</span>
        </div>
      )}
      {copy === undefined ? null : (
        <Card title="Copy" actions={`${format.plural(copy.tablesLeft, "table")} left`}>
          <div class="page" style={{ gap: "8px" }}>
            <NameLink href={linkTo(["topics", copy.topic])} name={copy.topic} />
            {share === undefined ? null : <Meter share={share} label="Copied rows" />}
            <p class="muted">{rowsText(copy)}</p>
          </div>
        </Card>
      )}
    </>
  );
}

/** All captures, for the overview. */
export function Captures(): JSX.Element | null {
  const rows = groupList.value.flatMap(({ name, capture }) =>
    capture === undefined ? [] : { group: name, capture },
  );
  if (rows.length === 0) return null;
  return (
    <Card title="Change capture" flush>
      <Table
        class="link-rows"
        rows={rows}
        keyOf={({ group }) => group}
        columns={[
          {
            title: "Capture",
            class: "cell-name clip",
            cell: (row) => (
              <NameLink href={linkTo(["groups", row.group])} name={row.capture.name} />
            ),
          },
          { title: "State", cell: ({ capture }) => <CaptureBadge of={capture} /> },
          {
            title: "Copy",
            class: "hide-narrow",
            cellProps: () => ({ style: { whiteSpace: "nowrap" } }),
            cell: ({ capture: { copy } }) => (copy ? `${copy.topic}: ${rowsText(copy)}` : "–"),
          },
          {
            title: "Retained log",
            class: "num",
            cell: ({ capture }) => <Figure of={capture.retainedBytes} as={format.bytes} />,
          },
          {
            title: "Last report",
            class: "num time hide-narrow",
            cell: ({ capture }) => ago(capture.timeMs),
          },
        ]}
      />
    </Card>
  );
}
