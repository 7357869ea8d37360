import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { ClientQuotas, QuotaEntity } from "../../../../../libraries/client/calls/quotas.ts";
import { userText } from "../../../../admin/names/acl-text.ts";
import { changeQuotas } from "../../../../changes/declared/security.ts";
import { ChangeDialog, type ItemDialogProps } from "./change-dialog.tsx";
import { Field } from "../common/field.tsx";

const ofClients = {
  producer_byte_rate: "Produced bytes per second",
  consumer_byte_rate: "Fetched bytes per second",
  request_percentage: "Time of requests, % of a thread",
  controller_mutation_rate: "Partitions created and deleted per second",
} as const;
const ofAddresses = { connection_creation_rate: "New connections per second" } as const;

const kinds = {
  user: { title: "User", types: ["user"] },
  client: { title: "Client id", types: ["client-id"] },
  both: { title: "User and client id", types: ["user", "client-id"] },
  ip: { title: "Address", types: ["ip"] },
} as const;
type Kind = keyof typeof kinds;
const typeNames = { user: "User", "client-id": "Client id", ip: "Address" } as const;

/** Sets the quotas of an entity. */
export function QuotaDialog({
  item: quota,
  ...handlers
}: ItemDialogProps<ClientQuotas>): JSX.Element {
  const [kind, setKind] = useState<Kind>("user");
  const [names, setNames] = useState<Readonly<Record<string, string>>>({});
  const [values, setValues] = useState<Readonly<Record<string, string>>>(() =>
    Object.fromEntries(
      Object.entries(quota?.quotas ?? {}).map(([name, value]) => [name, String(value)]),
    ),
  );
  const entity: QuotaEntity =
    quota?.entity ??
    Object.fromEntries(kinds[kind].types.map((type) => [type, names[type] || null]));
  const labels: Readonly<Record<string, string>> = "ip" in entity ? ofAddresses : ofClients;
  const quotas = Object.fromEntries(
    Object.keys(labels).flatMap((name): [string, string | null][] => {
      const value = values[name] ?? "";
      if (value !== "") return [[name, value]];
      return quota !== undefined && name in quota.quotas ? [[name, null]] : [];
    }),
  );
  const none = Object.fromEntries(Object.keys(quota?.quotas ?? {}).map((name) => [name, null]));
  return (
    <ChangeDialog
      title={quota === undefined ? "Set quotas" : `Quotas of ${entityText(entity)}`}
      declared={changeQuotas}
      input={{ entity, quotas }}
      deletion={quota && { entity, quotas: none }}
      {...handlers}
    >
      {quota === undefined ? (
        <div class="fields end">
          <Field
            label="For"
            autofocus
            options={Object.entries(kinds).map(([name, { title }]) => [name, title])}
            value={kind}
            onInput={setKind}
          />
          {kinds[kind].types.map((type) => (
            <Field
              key={type}
              label={`${typeNames[type]} (empty: all others)`}
              autocapitalize="none"
              value={names[type] ?? ""}
              onInput={(text) => setNames({ ...names, [type]: text })}
            />
          ))}
        </div>
      ) : null}
      <div class="fields end">
        {Object.entries(labels).map(([name, label]) => (
          <Field
            key={name}
            label={label}
            placeholder={name.endsWith("_byte_rate") ? "no limit, or 10MiB" : "no limit"}
            value={values[name] ?? ""}
            onInput={(text) => setValues({ ...values, [name]: text })}
          />
        ))}
      </div>
    </ChangeDialog>
  );
}

/** `user ada, client id app`; `user: all others` for a default. */
export function entityText(entity: QuotaEntity): string {
  return Object.entries(entity)
    .map(([type, name]) => {
      const word = type === "client-id" ? "client id" : type === "ip" ? "address" : type;
      return typeof name === "string" ? `${word} ${userText(name)}` : `${word}: all others`;
    })
    .join(", ");
}
