import type { JSX } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import type { Wanted } from "../../state/message-pages.ts";
import { setQuery } from "../../state/router.ts";
import { DraftInput } from "../common/draft-input.tsx";
import { Button } from "../common/button.tsx";
import { useCollapse } from "../common/collapse.tsx";
import { Input, Search } from "../common/field.tsx";
import { partitionOptions } from "../topics/partition-options.ts";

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
  const active = [wanted.from !== "newest", wanted.partition, wanted.key, wanted.filter].filter(
    Boolean,
  );
  const filters = useCollapse(active.length === 0 ? "Filters" : `Filters (${active.length})`);
  const submit = (event: Event): void => {
    event.preventDefault();
    setQuery({ search, key, filter, everywhere: undefined }, false);
    onReload();
  };
  return (
    <form class="row" onSubmit={submit} role="search" aria-label="Records">
      {filters.button}
      {filters.isOpen && (
        <>
          <BeginControls from={wanted.from} />
          <Input
            aria-label="Partition"
            options={partitionOptions(partitions)}
            value={wanted.partition}
            onInput={(choice) => setQuery({ partition: choice }, false)}
          />
          <Input
            placeholder="Exact key"
            aria-label="Exact key"
            title="Reads only the partitions where producers put this key"
            spellcheck={false}
            style={{ width: "130px" }}
            value={key}
            onInput={setKey}
          />
        </>
      )}
      <Search
        label="Search key, value and headers"
        placeholder="Search key, value, headers"
        value={search}
        onInput={setSearch}
      />
      {filters.isOpen && (
        <Input
          class="search mono"
          placeholder="Filter: value.total > 100"
          aria-label="Filter in JavaScript over key, value, headers, partition, offset, timestamp"
          title="JavaScript over key, value, headers, partition, offset and timestamp"
          spellcheck={false}
          value={filter}
          onInput={setFilter}
        />
      )}
      <Button type="submit">Find</Button>
    </form>
  );
}

const HOUR_MS = 3_600_000;

/** Selects the position at which the list begins. */
function BeginControls({ from }: { from: string }): JSX.Element {
  const [kind = "", detail = ""] = from.split(":", 2);
  return (
    <>
      <Input
        aria-label="Start position"
        options={[
          ["newest", "Newest"],
          ["oldest", "Oldest"],
          ["offset", "From offset"],
          ["time", "From time"],
        ]}
        value={kind}
        onInput={(value) => {
          const begin =
            value === "offset"
              ? "offset:0"
              : value === "time"
                ? `time:${Date.now() - HOUR_MS}`
                : value;
          setQuery({ from: begin, tail: undefined }, false);
        }}
      />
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
