import type { JSX } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { go } from "../../state/router.ts";
import { Dialog } from "../common/dialog.tsx";
import { Table } from "../common/table.tsx";
import { FIND_BOX_ID } from "./find-box.tsx";
import { toggleTheme } from "./theme.ts";

const shortcuts: Readonly<Record<string, string>> = {
  o: "#/",
  f: "#/flow",
  t: "#/topics",
  g: "#/groups",
  s: "#/schemas",
  c: "#/connectors",
  n: "#/nodes",
  u: "#/security/users",
  a: "#/security",
  // The page had this name.
  b: "#/nodes",
};
const descriptions = [
  ["g o", "Overview"],
  ["g f", "Flow"],
  ["g t", "Topics"],
  ["g g", "Groups"],
  ["g s", "Schemas"],
  ["g c", "Connectors"],
  ["g n", "Nodes"],
  ["g a", "Security: ACLs"],
  ["g u", "Security: users"],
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
      const link = shortcuts[event.key];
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
