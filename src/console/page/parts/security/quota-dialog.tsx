import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { QuotaInfo } from "../../../shared/security-api.ts";
import * as format from "../../state/format.ts";
import { ChangeDialog } from "./change-dialog.tsx";
import { quotaSnippets } from "../code/security-snippets.ts";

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
  quota,
  onClose,
  onDone,
}: {
  quota?: QuotaInfo | undefined;
  onClose: () => void;
  onDone: () => void;
}): JSX.Element {
  const [kind, setKind] = useState<Kind>("user");
  const [names, setNames] = useState<Readonly<Record<string, string>>>({});
  const [values, setValues] = useState<Readonly<Record<string, string>>>(() =>
    Object.fromEntries(
      Object.entries(quota?.quotas ?? {}).map(([name, value]) => [name, String(value)]),
    ),
  );
  const entity: QuotaInfo["entity"] =
    quota?.entity ??
    Object.fromEntries(kinds[kind].types.map((type) => [type, names[type] || null]));
  const labels: Readonly<Record<string, string>> = "ip" in entity ? ofAddresses : ofClients;
  const quotas = Object.fromEntries(
    Object.keys(labels).flatMap((name): [string, number | null][] => {
      const value = values[name] ?? "";
      if (value !== "") return [[name, Number(value)]];
      return quota !== undefined && name in quota.quotas ? [[name, null]] : [];
    }),
  );
  const change = { entity, quotas };
  const none = Object.fromEntries(Object.keys(quota?.quotas ?? {}).map((name) => [name, null]));
  const deletion = { entity, quotas: none };
  return (
    <ChangeDialog
      title={quota === undefined ? "Set quotas" : `Quotas of ${entityText(entity)}`}
      path="api/quotas"
      change={{ body: change, snippets: quotaSnippets(change) }}
      deletion={
        quota === undefined ? undefined : { body: deletion, snippets: quotaSnippets(deletion) }
      }
      onClose={onClose}
      onDone={onDone}
    >
      {quota === undefined ? (
        <div class="fields">
          <label class="field">
            <span>For</span>
            <select
              class="input"
              autofocus
              value={kind}
              onInput={(event) => setKind(event.currentTarget.value as Kind)}
            >
              {Object.entries(kinds).map(([name, { title }]) => (
                <option key={name} value={name}>
                  {title}
                </option>
              ))}
            </select>
          </label>
          {kinds[kind].types.map((type) => (
            <label class="field" key={type}>
              <span>{typeNames[type]} (empty: all others)</span>
              <input
                class="input"
                autocapitalize="none"
                value={names[type] ?? ""}
                onInput={(event) => setNames({ ...names, [type]: event.currentTarget.value })}
              />
            </label>
          ))}
        </div>
      ) : null}
      <div class="fields">
        {Object.entries(labels).map(([name, label]) => (
          <label class="field end" key={name}>
            <span>
              {label}
              {name.endsWith("_byte_rate") && Number(values[name] ?? 0) >= 1000
                ? ` (${format.bytes(Number(values[name]))})`
                : ""}
            </span>
            <input
              class="input"
              type="number"
              min={0}
              step="any"
              placeholder="no limit"
              value={values[name] ?? ""}
              onInput={(event) => setValues({ ...values, [name]: event.currentTarget.value })}
            />
          </label>
        ))}
      </div>
    </ChangeDialog>
  );
}

/** `user ada, client id app`; `user: all others` for a default. */
export function entityText(entity: QuotaInfo["entity"]): string {
  return Object.entries(entity)
    .map(([type, name]) => {
      const word = type === "client-id" ? "client id" : type === "ip" ? "address" : type;
      return name === null ? `${word}: all others` : `${word} ${name}`;
    })
    .join(", ");
}
