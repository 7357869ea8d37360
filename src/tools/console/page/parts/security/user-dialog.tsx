import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { changeUser } from "../../../../changes/declared/security.ts";
import { userText } from "../../../../admin/names/acl-text.ts";
import { ChangeDialog, type ItemDialogProps } from "./change-dialog.tsx";
import { Check, Field, toggled } from "../common/field.tsx";

/** A user with SCRAM credentials. Brokers do not send passwords. */
export interface UserInfo {
  readonly user: string;
  readonly credentials: readonly { readonly mechanism: string }[];
}

const MECHANISMS = ["SCRAM-SHA-512", "SCRAM-SHA-256"] as const;

/** Creates a user, or changes the password. */
export function UserDialog({ item: before, ...handlers }: ItemDialogProps<UserInfo>): JSX.Element {
  const had = before?.credentials.map(({ mechanism }) => mechanism) ?? [MECHANISMS[0]];
  const [user, setUser] = useState(before?.user ?? "");
  const [password, setPassword] = useState("");
  const [mechanisms, choose] = useState<readonly string[]>(had);
  const set = MECHANISMS.filter((one) => mechanisms.includes(one));
  const unwanted = before === undefined ? [] : had.filter((one) => !mechanisms.includes(one));
  return (
    <ChangeDialog
      title={before === undefined ? "Create a user" : `Change ${userText(before.user)}`}
      declared={changeUser}
      input={{ user, set, delete: unwanted, password }}
      deletion={before && { user, set: [], delete: had }}
      {...handlers}
    >
      <div class="fields">
        {before === undefined ? (
          <Field
            label="Name"
            required
            autofocus
            autocapitalize="none"
            autocomplete="off"
            value={user}
            onInput={setUser}
          />
        ) : null}
        <Field
          label="New password"
          type="password"
          required
          autocomplete="new-password"
          value={password}
          onInput={setPassword}
        />
      </div>
      <fieldset class="choices">
        <legend>Logins with</legend>
        {MECHANISMS.map((mechanism) => (
          <Check
            key={mechanism}
            checked={mechanisms.includes(mechanism)}
            onInput={() => choose(toggled(mechanisms, mechanism))}
          >
            {mechanism}
          </Check>
        ))}
      </fieldset>
    </ChangeDialog>
  );
}
