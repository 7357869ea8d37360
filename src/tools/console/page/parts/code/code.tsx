import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { cluster } from "../../state/live.ts";
import { isNarrow } from "../../state/narrow.ts";
import { Dialog } from "../common/dialog.tsx";
import { Button } from "../common/button.tsx";
import { Icon } from "../common/icons.tsx";
import { Waiting } from "../common/page.tsx";
import type { ShownCode } from "./snippets.ts";
import { showToast } from "../common/toast.tsx";

export async function copy(text: string): Promise<void> {
  try {
    await navigator.clipboard.writeText(text);
    showToast("Copied");
  } catch {
    showToast("The browser did not allow copying", "Select the text and copy it yourself.", true);
  }
}

/** Code with a button to copy it. `children` are the text with colours. */
export function Code({
  text,
  label,
  children,
}: {
  text: string;
  label: string;
  children?: ComponentChildren;
}): JSX.Element {
  return (
    <div class="code">
      <pre tabIndex={0} aria-label={label}>
        <code>{children ?? text}</code>
      </pre>
      <Button kind="copy" onClick={() => copy(text)}>
        Copy<span class="visually-hidden"> {label}</span>
      </Button>
    </div>
  );
}

/** Holds back code until the address of the cluster is known, because with the default address it could change another cluster. */
export function WithAddress({ children }: { children: ComponentChildren }): ComponentChildren {
  return cluster.value === undefined ? <Waiting what="the address of the cluster" /> : children;
}

/** Buttons that show what the page does as commands and as a TypeScript program. */
export function AsCode({ of }: { of: ShownCode }): JSX.Element {
  const [shown, show] = useState<"cli" | "typescript" | undefined>(undefined);
  return (
    <>
      <span class="joined" role="group" aria-label="Show as code">
        <Button onClick={() => show("cli")}>
          <Icon name="code" size={16} /> As CLI
        </Button>
        {isNarrow.value || of.typescript === undefined ? null : (
          <Button onClick={() => show("typescript")}>As TypeScript</Button>
        )}
      </span>
      {shown && <CodeDialog of={of} first={shown} onClose={() => show(undefined)} />}
    </>
  );
}

export function CodeDialog({
  of: { cli, typescript },
  first = "cli",
  onClose,
}: {
  of: ShownCode;
  first?: "cli" | "typescript";
  onClose: () => void;
}): JSX.Element {
  const parts = [
    <section key="cli" class="page" style={{ gap: "8px" }}>
      <h3>On the command line</h3>
      <Code text={cli} label="commands" />
    </section>,
    typescript !== undefined && (
      <section key="typescript" class="page" style={{ gap: "8px" }}>
        <h3>In TypeScript</h3>
        <Code text={typescript} label="program" />
      </section>
    ),
  ];
  return (
    <Dialog title="Show as code" onClose={onClose} wide isViewer>
      <WithAddress>{first === "cli" ? parts : parts.reverse()}</WithAddress>
    </Dialog>
  );
}
