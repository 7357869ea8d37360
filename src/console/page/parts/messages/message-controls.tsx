import type { JSX } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import type { Wanted } from "../../state/message-pages.ts";
import { setQuery } from "../../state/router.ts";
import { DraftInput } from "../common/draft-input.tsx";
import { Button } from "../common/button.tsx";
import { useCollapse } from "../common/collapse.tsx";
import { Check, Input, Search } from "../common/field.tsx";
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
  const [where, setWhere] = useState(wanted.where);
  const [filter, setFilter] = useState(wanted.filter);
  // The back button, links and "Show all" change the address without this form.
  useLayoutEffect(() => setSearch(wanted.search), [wanted.search]);
  useLayoutEffect(() => setKey(wanted.key), [wanted.key]);
  useLayoutEffect(() => setWhere(wanted.where), [wanted.where]);
  useLayoutEffect(() => setFilter(wanted.filter), [wanted.filter]);
  const { from, to, partition, uncommitted } = wanted;
  const typed = [wanted.key, wanted.where, wanted.filter];
  const active = [from !== "newest", to, partition, uncommitted, ...typed].filter(Boolean);
  const filters = useCollapse(active.length === 0 ? "Filters" : `Filters (${active.length})`);
  const submit = (event: Event): void => {
    event.preventDefault();
    setQuery({ search, key, where, filter }, false);
    onReload();
  };
  return (
    <form class="row" onSubmit={submit} role="search" aria-label="Records">
      {filters.button}
      {filters.isOpen && (
        <>
          <PositionControls name="from" position={from} />
          <PositionControls name="to" position={to} />
          <Input
            aria-label="Partition"
            options={partitionOptions(partitions)}
            value={wanted.partition}
            onInput={(choice) => setQuery({ partition: choice }, false)}
          />
          <Input
            placeholder="Exact key"
            aria-label="Exact key"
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
        <>
          <Input
            class="search mono conditions"
            placeholder="Where: value.total > 100"
            aria-label="Where: comparisons of fields"
            title='Comparisons that the server runs, such as value.total > 100 and value.region = "north"'
            spellcheck={false}
            value={where}
            onInput={setWhere}
          />
          <Input
            class="search mono conditions"
            placeholder="JavaScript: value.items.length > 2"
            aria-label="Filter in JavaScript over key, value, headers, partition, offset, timestamp"
            title="JavaScript over key, value, headers, partition, offset and timestamp"
            spellcheck={false}
            value={filter}
            onInput={setFilter}
          />
          <Check
            checked={uncommitted !== ""}
            onInput={(isOn) => setQuery({ uncommitted: isOn ? 1 : undefined }, false)}
          >
            Open and aborted
          </Check>
        </>
      )}
      <Button type="submit">Find</Button>
      {filters.isOpen && !wanted.isCount && (
        <Button onClick={() => setQuery({ search, key, where, filter, count: 1 }, false)}>
          Count
        </Button>
      )}
    </form>
  );
}

const HOUR_MS = 3_600_000;

const POSITIONS = {
  from: {
    labels: { kind: "Start position", offset: "Offset", time: "Time" },
    options: [
      ["newest", "Newest"],
      ["oldest", "Oldest"],
      ["offset", "From offset"],
      ["time", "From time"],
    ],
  },
  to: {
    labels: { kind: "End position", offset: "End offset", time: "End time" },
    options: [
      ["", "To the end"],
      ["offset", "Before offset"],
      ["time", "Before time"],
    ],
  },
} as const;

/** Selects the position at which the list begins or ends. */
function PositionControls({
  name,
  position,
}: {
  name: "from" | "to";
  position: string;
}): JSX.Element {
  const [kind = "", detail = ""] = position.split(":", 2);
  const { labels, options } = POSITIONS[name];
  const choose = (chosen: string): void => {
    const first =
      name === "from"
        ? { offset: 0, time: Date.now() - HOUR_MS }
        : { offset: 100, time: Date.now() };
    const hasDetail = chosen === "offset" || chosen === "time";
    setQuery({ [name]: hasDetail ? `${chosen}:${first[chosen]}` : chosen, tail: undefined }, false);
  };
  return (
    <>
      <Input aria-label={labels.kind} options={options} value={kind} onInput={choose} />
      {kind === "offset" ? (
        <DraftInput
          type="number"
          min={0}
          label={labels.offset}
          style={{ width: "120px" }}
          value={detail}
          onCommit={(value) => {
            if (/^\d+$/.test(value)) setQuery({ [name]: `offset:${value}` }, false);
          }}
        />
      ) : null}
      {kind === "time" ? <TimeInput name={name} label={labels.time} position={position} /> : null}
    </>
  );
}

/** Edits a parameter of the address that has the form `time:MILLISECONDS`. */
export function TimeInput({
  name,
  label,
  position,
}: {
  name: "from" | "to";
  label: string;
  position: string;
}): JSX.Element {
  return (
    <DraftInput
      type="datetime-local"
      step={1}
      label={label}
      value={localTime(Number(position.split(":")[1]))}
      onCommit={(value) => {
        const atMs = Date.parse(value);
        if (!Number.isNaN(atMs)) setQuery({ [name]: `time:${Math.max(0, atMs)}` }, false);
      }}
    />
  );
}

/** Formats a time for an input of type `datetime-local`. */
export function localTime(ms: number): string {
  const at = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000);
  return Number.isNaN(at.getTime()) ? "" : at.toISOString().slice(0, 19);
}
