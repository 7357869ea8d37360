import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { isNarrow } from "../../state/narrow.ts";
import { Button } from "./button.tsx";

/** On a phone, less common controls are behind a button. A wide window shows them, and has no button. */
export function useCollapse(label: string): { isOpen: boolean; button: JSX.Element | null } {
  const [isOpen, setOpen] = useState(false);
  if (!isNarrow.value) return { isOpen: true, button: null };
  const button = (
    <Button aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
      {label}
    </Button>
  );
  return { isOpen, button };
}
