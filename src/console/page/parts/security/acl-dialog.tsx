import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { AclInfo } from "../../../shared/security-api.ts";
import { ChangeDialog } from "./change-dialog.tsx";
import { aclSnippets, operationText } from "../code/security-snippets.ts";
import { aclsOfRole, RoleFields, type Role } from "./acl-role.tsx";

/** The operations that Kafka checks for a type of resource. */
const operations: Readonly<Record<string, readonly string[]>> = {
  topic: [
    "read",
    "write",
    "describe",
    "create",
    "delete",
    "alter",
    "describeConfigs",
    "alterConfigs",
  ],
  group: ["read", "describe", "delete", "describeConfigs", "alterConfigs"],
  cluster: [
    "describe",
    "create",
    "alter",
    "describeConfigs",
    "alterConfigs",
    "idempotentWrite",
    "clusterAction",
  ],
  transactionalId: ["describe", "write", "twoPhaseCommit"],
  delegationToken: ["describe"],
  user: ["createTokens", "describeTokens"],
};
const typeNames: Readonly<Record<string, string>> = {
  topic: "Topic",
  group: "Group",
  cluster: "Cluster",
  transactionalId: "Transactional id",
  delegationToken: "Delegation token",
  user: "User",
};
const CLUSTER_NAME = "kafka-cluster";

const PRESETS = [
  ["producer", "Producer"],
  ["consumer", "Consumer"],
  [undefined, "Custom"],
] as const;

const fresh: AclInfo = {
  resourceType: "topic",
  resourceName: "",
  patternType: "literal",
  principal: "",
  host: "*",
  operation: "read",
  permission: "allow",
};

/** Creates ACLs, or replaces one. */
export function AclDialog({
  acl,
  onClose,
  onDone,
}: {
  /** The ACL to change. */
  acl?: AclInfo | undefined;
  onClose: () => void;
  onDone: () => void;
}): JSX.Element {
  const [form, setForm] = useState<AclInfo>(acl ?? fresh);
  const [chosen, choose] = useState<readonly string[]>([form.operation]);
  const set = (change: Partial<AclInfo>): void => setForm({ ...form, ...change });
  const known = [...(operations[form.resourceType] ?? []), "all"];
  const isCluster = form.resourceType === "cluster";
  const { principal } = form;
  const [role, setRole] = useState<Role | undefined>(undefined);
  const user = { ...form, principal: principal.includes(":") ? principal : `User:${principal}` };
  const single = known
    .filter((operation) => chosen.includes(operation))
    .map((operation) => ({
      ...user,
      operation,
      ...(isCluster ? { resourceName: CLUSTER_NAME, patternType: "literal" } : {}),
    }));
  const wanted = role === undefined ? single : aclsOfRole(role, user);
  const isKept = wanted.some((one) => JSON.stringify(one) === JSON.stringify(acl));
  const replaced = acl === undefined || isKept ? [] : [acl];
  return (
    <ChangeDialog
      title={acl === undefined ? "Create ACLs" : "Change an ACL"}
      path="api/acls"
      change={{
        body: { create: wanted, delete: replaced },
        snippets: aclSnippets(wanted, replaced),
      }}
      deletion={
        acl === undefined
          ? undefined
          : { body: { create: [], delete: [acl] }, snippets: aclSnippets([], [acl]) }
      }
      onClose={onClose}
      onDone={onDone}
    >
      {acl === undefined ? (
        <fieldset class="choices">
          <legend>Rights</legend>
          {PRESETS.map(([kind, title]) => (
            <label class="check" key={title}>
              <input
                type="radio"
                name="preset"
                checked={role?.kind === kind}
                onInput={() =>
                  setRole(kind && { topic: "", usesSchemas: false, ...role, kind, other: "" })
                }
              />
              {title}
            </label>
          ))}
        </fieldset>
      ) : null}
      <div class="fields">
        <label class="field">
          <span>User (* for all users)</span>
          <input
            class="input"
            required
            autofocus
            autocapitalize="none"
            value={principal}
            onInput={(event) => set({ principal: event.currentTarget.value.trim() })}
          />
        </label>
        <label class="field">
          <span>Address (* for all)</span>
          <input
            class="input"
            required
            value={form.host}
            onInput={(event) => set({ host: event.currentTarget.value.trim() })}
          />
        </label>
      </div>
      {role === undefined ? (
        <>
          <div class="fields">
            <label class="field">
              <span>Permission</span>
              <select
                class="input"
                value={form.permission}
                onInput={(event) => set({ permission: event.currentTarget.value })}
              >
                <option value="allow">allow</option>
                <option value="deny">deny (overrides every allow)</option>
              </select>
            </label>
            <label class="field">
              <span>Resource</span>
              <select
                class="input"
                value={form.resourceType}
                onInput={(event) => set({ resourceType: event.currentTarget.value })}
              >
                {Object.entries(typeNames).map(([type, name]) => (
                  <option key={type} value={type}>
                    {name}
                  </option>
                ))}
              </select>
            </label>
            {isCluster ? null : (
              <>
                <label class="field">
                  <span>Name (* for all)</span>
                  <input
                    class="input"
                    required
                    autocapitalize="none"
                    value={form.resourceName}
                    onInput={(event) => set({ resourceName: event.currentTarget.value })}
                  />
                </label>
                <label class="field">
                  <span>The name is</span>
                  <select
                    class="input"
                    value={form.patternType}
                    onInput={(event) => set({ patternType: event.currentTarget.value })}
                  >
                    <option value="literal">the whole name</option>
                    <option value="prefixed">a prefix</option>
                  </select>
                </label>
              </>
            )}
          </div>
          <fieldset class="choices">
            <legend>Operations</legend>
            {known.map((operation) => (
              <label class="check" key={operation}>
                <input
                  type="checkbox"
                  checked={chosen.includes(operation)}
                  onInput={(event) => {
                    const others = chosen.filter((one) => one !== operation);
                    choose(event.currentTarget.checked ? [...others, operation] : others);
                  }}
                />
                {operationText(operation)}
              </label>
            ))}
          </fieldset>
        </>
      ) : (
        <RoleFields role={role} onChange={setRole} />
      )}
    </ChangeDialog>
  );
}
