import { computed } from "@preact/signals";
import type { JSX } from "preact";
import { topicList } from "../../state/live.ts";

/** One text, so that the options are rendered again only if topics come or go, not with every new record. */
const names = computed(() =>
  topicList.value
    .filter(({ isInternal }) => !isInternal)
    .map(({ name }) => name)
    .join("\n"),
);

/** Selects a topic, or none. */
export function TopicSelect({
  value,
  without,
  onSelect,
}: {
  value: string;
  /** A topic that is not offered. */
  without?: string;
  onSelect: (topic: string) => void;
}): JSX.Element {
  const offered = names.value.split("\n").filter((name) => name !== "" && name !== without);
  if (value !== "" && !offered.includes(value)) offered.unshift(value);
  return (
    <select class="input" value={value} onChange={(event) => onSelect(event.currentTarget.value)}>
      <option value="">no other topic</option>
      {offered.map((name) => (
        <option key={name}>{name}</option>
      ))}
    </select>
  );
}
