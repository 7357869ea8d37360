import type { JSX } from "preact";
import type { Warning } from "../../../shared/health-api.ts";
import * as format from "../../state/format.ts";
import { withAddress } from "../code/snippets.ts";

/** Problems of the cluster, each with its reason and its remedy. */
export function Warnings({ of }: { of: readonly Warning[] }): JSX.Element | null {
  if (of.length === 0) return null;
  return (
    <ul class="warnings" aria-label="Warnings">
      {of.map(({ severity, title, why, remedy, link, lastSeenMs }, index) => (
        <li key={`${index} ${title}`} class={`notice ${severity}`}>
          <strong>{link === undefined ? title : <a href={link}>{title}</a>}</strong>
          <span>
            {why}
            {lastSeenMs === undefined
              ? ""
              : ` It was last seen at ${format.time(lastSeenMs).replace(/\.\d+$/, "")}.`}
          </span>
          <span class="muted">{withAddress(remedy)}</span>
        </li>
      ))}
    </ul>
  );
}
