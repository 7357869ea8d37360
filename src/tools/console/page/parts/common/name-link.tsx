import type { JSX } from "preact";
import { isNarrow } from "../../state/narrow.ts";

/** If space is short, longer names are cut in the middle, because similar names often differ at their end. */
const WHOLE_MAX = 24;
const END_LENGTH = 12;

/** A link to a topic or a group, in one line. On a narrow screen the whole name wraps instead. */
export function NameLink({ href, name }: { href: string; name: string }): JSX.Element {
  if (isNarrow.value || name.length <= WHOLE_MAX) {
    return (
      <a class="cell-name" href={href} title={name}>
        {name}
      </a>
    );
  }
  return (
    <a class="cell-name name-cut" href={href} title={name}>
      <span aria-hidden data-text={name.slice(0, -END_LENGTH)} />
      <b class="visually-hidden">{name}</b>
      <span aria-hidden data-text={name.slice(-END_LENGTH)} />
    </a>
  );
}
