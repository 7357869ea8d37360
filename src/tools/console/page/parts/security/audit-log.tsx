import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { AuditEntry, AuditList } from "../../../shared/audit-api.ts";
import { queryText, useGet, useReload } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { route, setQuery } from "../../state/router.ts";
import { Card, LoadState, ProblemNotice } from "../common/page.tsx";
import { Button } from "../common/button.tsx";
import { Search } from "../common/field.tsx";

const PAGE_ENTRIES = 100;
const RELOAD_MS = 5000;
const colors = { done: "good", started: "", partly: "warn", failed: "bad" } as const;

/** Who changed what with the console. */
export function AuditLog(): JSX.Element {
  const [count, setCount] = useState(PAGE_ENTRIES);
  const search = route.value.query.get("q") ?? "";
  const { value, problem, reload } = useGet<AuditList>(`api/audit?${queryText({ count, search })}`);
  useReload(reload, RELOAD_MS);
  if (value === undefined)
    return <LoadState what="the audit log" value={value} problem={problem} />;
  if (value.file === undefined) return <p>This console keeps no audit log.</p>;
  return (
    <>
      {problem === undefined ? null : <ProblemNotice problem={problem} />}
      {value.problem === undefined ? null : (
        <div class="notice error" role="alert">
          <strong>The last change could not be recorded.</strong>
          <span>{value.problem}</span>
        </div>
      )}
      <div class="row">
        <Search label="Search changes" value={search} onInput={(text) => setQuery({ q: text })} />
        <code class="path muted">{value.file}</code>
      </div>
      <Card flush>
        {value.entries.length === 0 ? (
          <div class="empty">
            <p>{search === "" ? "Nothing was changed yet." : "Nothing matches."}</p>
          </div>
        ) : (
          <ol class="audit" aria-label="Changes">
            {value.entries.map((entry, index) => (
              <Entry key={`${entry.at} ${index}`} of={entry} />
            ))}
          </ol>
        )}
      </Card>
      {value.hasMore ? (
        <div class="row">
          <Button onClick={() => setCount(count + PAGE_ENTRIES)}>Older</Button>
        </div>
      ) : null}
    </>
  );
}

function Entry({
  of: { at, user, address, action, target, details, result, code },
}: {
  of: AuditEntry;
}): JSX.Element {
  return (
    <li>
      <time dateTime={at}>{format.time(Date.parse(at))}</time>
      <span class="who">
        {user === undefined ? null : <strong>{user} </strong>}
        <span class="muted small">{address}</span>
      </span>
      <span class="what">
        {action} <strong>{target}</strong>
        {details === undefined ? null : <code class="muted small">{details}</code>}
      </span>
      <span class="outcome">
        <span class={`badge ${colors[result]}`}>{result}</span>
        {code === undefined ? null : <code class="small">{code}</code>}
      </span>
    </li>
  );
}
