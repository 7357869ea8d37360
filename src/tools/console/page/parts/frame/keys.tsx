import type { JSX } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { go } from "../../state/router.ts";
import { Dialog } from "../common/dialog.tsx";
import { Table } from "../common/table.tsx";
import { FIND_BOX_ID } from "./find-box.tsx";
import { toggleTheme } from "./theme.ts";

/** The key after `g`, and the page that it opens. */
const pages = [
  ["o", "#/", "Overview"],
  ["f", "#/flow", "Flow"],
  ["t", "#/topics", "Topics"],
  ["g", "#/groups", "Groups"],
  ["s", "#/schemas", "Schemas"],
  ["c", "#/connectors", "Connectors"],
  ["n", "#/nodes", "Nodes"],
  ["a", "#/security", "Security: ACLs"],
  ["u", "#/security/users", "Security: users"],
] as const;
const descriptions = [
  ...pages.map(([key, , title]) => [`g ${key}`, title]),
  ["f", "Find a key or trace id in all topics"],
  ["/", "Search on this page"],
  ["j, k", "Next and previous record"],
  ["Enter", "Open the record"],
  ["→", "Go to Follow in the record's row"],
  ["d", "Toggle dark mode"],
  ["Esc", "Close the dialog"],
];
/** Time for the second key after `g`. */
const SECOND_KEY_MS = 1200;

/** Whether the focus is in an input field, where shortcuts do not apply. */
export function isTyping(event: KeyboardEvent): boolean {
  const { target } = event;
  return (
    target instanceof HTMLElement &&
    (target.isContentEditable || ["INPUT", "TEXTAREA", "SELECT"].includes(target.tagName))
  );
}

/** Keyboard shortcuts of all pages, and the dialog that lists them. */
export function Keys(): JSX.Element | null {
  const [isShown, show] = useState(false);
  useLayoutEffect(() => {
    let goPressedMs = -Infinity;
    const onKey = (event: KeyboardEvent): void => {
      if (event.ctrlKey || event.metaKey || event.altKey || isTyping(event)) return;
      if (document.querySelector("dialog[open]") !== null) return;
      // The page of nodes was named Brokers.
      const link = event.key === "b" ? "#/nodes" : pages.find(([key]) => key === event.key)?.[1];
      if (event.timeStamp - goPressedMs < SECOND_KEY_MS && link !== undefined) {
        goPressedMs = -Infinity;
        go(link);
        return;
      }
      if (event.key === "g") goPressedMs = event.timeStamp;
      else if (event.key === "?") show(true);
      else if (event.key === "d") toggleTheme();
      else if (event.key === "f") {
        event.preventDefault();
        document.getElementById(FIND_BOX_ID)?.focus();
      } else if (event.key === "/") {
        const search = document.querySelector<HTMLInputElement>(
          "input[type=search], .search-bar input",
        );
        if (search !== null) {
          event.preventDefault();
          search.focus();
        }
      }
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, []);
  if (!isShown) return null;
  return (
    <Dialog title="Keyboard shortcuts" onClose={() => show(false)} isViewer>
      <Table
        rows={descriptions}
        columns={[{ class: "mono", cell: ([keys]) => keys }, { cell: ([, action]) => action }]}
      />
    </Dialog>
  );
}
