import type { JSX } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import type { Wanted } from "../../state/message-pages.ts";
import { setQuery } from "../../state/router.ts";
import { DraftInput } from "../common/draft-input.tsx";

/** Selects the messages of the list. */
export function MessageControls({
  partitions,
  wanted,
  onReload,
}: {
  partitions: number;
  wanted: Wanted;
  onReload: () => void;
}): JSX.Element {
  const [search, setSearch] = useState(wanted.search);
  const [key, setKey] = useState(wanted.key);
  const [filter, setFilter] = useState(wanted.filter);
  // The back button, links and "Show all" change the address without this form.
  useLayoutEffect(() => setSearch(wanted.search), [wanted.search]);
  useLayoutEffect(() => setKey(wanted.key), [wanted.key]);
  useLayoutEffect(() => setFilter(wanted.filter), [wanted.filter]);
  const submit = (event: Event): void => {
    event.preventDefault();
    setQuery({ search, key, filter, everywhere: undefined }, false);
    onReload();
  };
  return (
    <form class="row" onSubmit={submit} role="search" aria-label="Messages">
      <BeginControls from={wanted.from} />
      <select
        class="input"
        aria-label="Partition"
        value={wanted.partition}
        onChange={(event) => setQuery({ partition: event.currentTarget.value }, false)}
      >
        <option value="">All partitions</option>
        {Array.from({ length: partitions }, (_, index) => (
          <option key={index} value={index}>
            Partition {index}
          </option>
        ))}
      </select>
      <input
        class="input"
        placeholder="Exact key"
        aria-label="Exact key"
        title="Reads only the partitions where producers put this key"
        spellcheck={false}
        style={{ width: "130px" }}
        value={key}
        onInput={(event) => setKey(event.currentTarget.value)}
      />
      <input
        type="search"
        class="input search"
        placeholder="Search key, value, headers"
        aria-label="Search key, value and headers"
        value={search}
        onInput={(event) => setSearch(event.currentTarget.value)}
      />
      <input
        class="input search mono"
        placeholder="Filter: value.total > 100"
        aria-label="Filter in JavaScript over key, value, headers, partition, offset, timestamp"
        title="JavaScript over key, value, headers, partition, offset and timestamp"
        spellcheck={false}
        value={filter}
        onInput={(event) => setFilter(event.currentTarget.value)}
      />
      <button type="submit" class="button">
        Find
      </button>
    </form>
  );
}

const HOUR_MS = 3_600_000;

/** Selects the position at which the list begins. */
function BeginControls({ from }: { from: string }): JSX.Element {
  const [kind, detail = ""] = from.split(":", 2);
  return (
    <>
      <select
        class="input"
        aria-label="Start position"
        value={kind}
        onChange={(event) => {
          const value = event.currentTarget.value;
          const begin =
            value === "offset"
              ? "offset:0"
              : value === "time"
                ? `time:${Date.now() - HOUR_MS}`
                : value;
          setQuery({ from: begin, tail: undefined }, false);
        }}
      >
        <option value="newest">Newest</option>
        <option value="oldest">Oldest</option>
        <option value="offset">From offset</option>
        <option value="time">From time</option>
      </select>
      {kind === "offset" ? (
        <DraftInput
          type="number"
          min={0}
          label="Offset"
          style={{ width: "120px" }}
          value={detail}
          onCommit={(value) => {
            if (/^\d+$/.test(value)) setQuery({ from: `offset:${value}` }, false);
          }}
        />
      ) : null}
      {kind === "time" ? (
        <DraftInput
          type="datetime-local"
          step={1}
          label="Time"
          value={localTime(Number(detail))}
          onCommit={(value) => {
            const atMs = Date.parse(value);
            if (!Number.isNaN(atMs)) setQuery({ from: `time:${atMs}` }, false);
          }}
        />
      ) : null}
    </>
  );
}

/** Formats a time for an input of type `datetime-local`. */
function localTime(ms: number): string {
  const at = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000);
  return Number.isNaN(at.getTime()) ? "" : at.toISOString().slice(0, 19);
}
