import type { JSX } from "preact";
import * as format from "../../state/format.ts";
import type { PartitionRow, TieringRow } from "../../../shared/topic-api.ts";
import { Figure } from "../common/figure.tsx";
import { Card } from "../common/page.tsx";

const columns: readonly (readonly [title: string, field: keyof TieringRow, style: string])[] = [
  ["Local start", "localStartOffset", "num hide-narrow"],
  ["Local", "localRecords", "num"],
  ["In bucket", "tieredRecords", "num"],
  ["To upload", "pendingRecords", "num"],
];

/** Where the records of each partition are; nothing for a topic that is not tiered. */
export function TieringTable({ rows }: { rows: readonly PartitionRow[] }): JSX.Element | null {
  if (rows.every(({ tiering }) => tiering === undefined)) return null;
  return (
    <Card title="Offsets in tiered storage" flush>
      <div class="table-wrap" tabIndex={0} role="region" aria-label="Tiered storage">
        <table>
          <thead>
            <tr>
              <th>Partition</th>
              {columns.map(([title, , style]) => (
                <th key={title} class={style}>
                  {title}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map(({ partition, tiering }) => (
              <tr key={partition}>
                <td class="cell-name">{partition}</td>
                {columns.map(([title, field, style]) => (
                  <td key={title} class={style}>
                    <Figure of={tiering?.[field]} as={format.count} />
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      <p class="card-body muted">
        A segment is uploaded after it is closed, and also stays on the disks until its local
        retention ends.
      </p>
    </Card>
  );
}
