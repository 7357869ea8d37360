import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { AclBinding } from "../../../../../libraries/client/calls/acls.ts";
import { ACL_ROLES } from "../../../../admin/names/acl-roles.ts";
import { aclKey, operationText, resourceText } from "../../../../admin/names/acl-text.ts";
import { RESOURCE_OPERATIONS } from "../../../../admin/names/resource-operations.ts";
import { changeAcls } from "../../../../changes/declared/security.ts";
import { aclPattern, aclPrincipal, principalWord } from "../../../../changes/input/acl.ts";
import { Check, Field, toggled } from "../common/field.tsx";
import { ChangeDialog, type ItemDialogProps } from "./change-dialog.tsx";

type ResourceType = AclBinding["resourceType"];
type Operation = AclBinding["operation"];

const TYPES = [
  ["topic", "Topic"],
  ["group", "Group"],
  ["cluster", "Cluster"],
  ["transactionalId", "Transactional id"],
  ["delegationToken", "Delegation token"],
  ["user", "User"],
] as const;

const PRESETS = [
  ["producer", "Producer"],
  ["consumer", "Consumer"],
  [undefined, "Custom"],
] as const;

const PATTERNS = "orders, orders-* or *";

/** The fields, with names as the command line writes them. */
function formOf(acl: AclBinding | undefined) {
  return {
    role: undefined as keyof typeof ACL_ROLES | undefined,
    principal: acl === undefined ? "" : principalWord(acl.principal),
    host: acl?.host ?? "*",
    permission: acl?.permission ?? "allow",
    type: acl?.resourceType ?? "topic",
    name: acl === undefined ? "" : resourceText(acl).replace(/^\w+:?/, ""),
    operations: [acl?.operation ?? "read"] as readonly Operation[],
    /** The group of a consumer, or the transactional id of a producer. */
    other: "",
    usesSchemas: false,
  };
}

type Form = ReturnType<typeof formOf>;

interface FieldsProps {
  readonly form: Form;
  readonly set: (change: Partial<Form>) => void;
}

function operationsOf(type: ResourceType): Operation[] {
  return [...(RESOURCE_OPERATIONS.get(type) ?? []), "all"];
}

function aclsOf({ role, type, name, other, host, ...form }: Form): AclBinding[] {
  const permission = role === undefined ? form.permission : "allow";
  const rule = { ...aclPrincipal(form.principal), host, permission };
  const acls = (type: ResourceType, name: string, operations: readonly Operation[]): AclBinding[] =>
    operations.map((operation) => ({ ...rule, ...aclPattern(type, name), operation }));
  if (role === undefined)
    return acls(
      type,
      name,
      operationsOf(type).filter((one) => form.operations.includes(one)),
    );
  const others =
    role === "consumer"
      ? acls("group", other, ACL_ROLES.consumer.group)
      : acls("transactionalId", other, ACL_ROLES.producer.transactionalId);
  return [
    ...acls("topic", name, ACL_ROLES[role].topic),
    ...(other === "" ? [] : others),
    ...acls("topic", "_schemas", form.usesSchemas ? ["read"] : []),
  ];
}

/** Creates ACLs, or replaces one. */
export function AclDialog({ item: acl, ...handlers }: ItemDialogProps<AclBinding>): JSX.Element {
  const [form, setForm] = useState(formOf(acl));
  const set = (change: Partial<Form>): void => setForm({ ...form, ...change });
  const create = aclsOf(form);
  const isReplaced = acl !== undefined && !create.map(aclKey).includes(aclKey(acl));
  return (
    <ChangeDialog
      title={acl === undefined ? "Create ACLs" : "Change an ACL"}
      declared={changeAcls}
      input={{ create, delete: isReplaced ? [acl] : [] }}
      deletion={acl && { create: [], delete: [acl] }}
      {...handlers}
    >
      {acl === undefined ? (
        <fieldset class="choices">
          <legend>Permissions</legend>
          {PRESETS.map(([role, title]) => (
            <label class="check" key={title}>
              <input
                type="radio"
                name="preset"
                checked={form.role === role}
                onInput={() => set({ role, other: "" })}
              />
              {title}
            </label>
          ))}
        </fieldset>
      ) : null}
      <div class="fields">
        <Field
          label="User (* for all users)"
          required
          autofocus
          autocapitalize="none"
          value={form.principal}
          onInput={(principal) => set({ principal })}
        />
        <Field
          label="Address (* for all)"
          required
          value={form.host}
          onInput={(host) => set({ host })}
        />
      </div>
      {form.role === undefined ? (
        <CustomFields form={form} set={set} />
      ) : (
        <RoleFields form={form} set={set} />
      )}
    </ChangeDialog>
  );
}

function NameField({ label, form, set }: FieldsProps & { label: string }): JSX.Element {
  return (
    <Field
      label={label}
      required
      autocapitalize="none"
      placeholder={PATTERNS}
      value={form.name}
      onInput={(name) => set({ name })}
    />
  );
}

function CustomFields({ form, set }: FieldsProps): JSX.Element {
  return (
    <>
      <div class="fields">
        <Field
          label="Permission"
          options={["allow", "deny"]}
          value={form.permission}
          onInput={(permission) => set({ permission })}
        />
        <Field
          label="Resource"
          options={TYPES}
          value={form.type}
          onInput={(type) => set({ type })}
        />
        {form.type === "cluster" ? null : (
          <NameField label="Name or prefix" form={form} set={set} />
        )}
      </div>
      <fieldset class="choices">
        <legend>Operations</legend>
        {operationsOf(form.type).map((operation) => (
          <Check
            key={operation}
            checked={form.operations.includes(operation)}
            onInput={() => set({ operations: toggled(form.operations, operation) })}
          >
            {operationText(operation)}
          </Check>
        ))}
      </fieldset>
    </>
  );
}

function RoleFields({ form, set }: FieldsProps): JSX.Element {
  const isConsumer = form.role === "consumer";
  return (
    <>
      <div class="fields">
        <NameField label="Topic" form={form} set={set} />
        <Field
          label={isConsumer ? "Group" : "Transactional id"}
          autocapitalize="none"
          placeholder={isConsumer ? "empty: reads without a group" : "empty: no transactions"}
          value={form.other}
          onInput={(other) => set({ other })}
        />
      </div>
      <Check checked={form.usesSchemas} onInput={(usesSchemas) => set({ usesSchemas })}>
        May read the schemas of Moldau's registry
      </Check>
    </>
  );
}
