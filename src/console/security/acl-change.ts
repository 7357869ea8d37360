import { aclText, type AclBinding, type AclFilter, type NewAcl } from "../../client/admin/acls.ts";
import type { Outcome } from "../../client/admin/outcome.ts";
import type { Kafka } from "../../client/kafka.ts";
import { list, object, text } from "../http/request.ts";
import type { AclChange, AclInfo, SecurityPlan } from "../shared/security-api.ts";
import { throwFirstError } from "../audit/change-outcome.ts";
import { assessAcls } from "../../changes/risks/acl-risks.ts";
import { warned } from "../shared/warned.ts";

const CALL_MAX_MS = 15_000;
const fields = [
  "resourceType",
  "resourceName",
  "patternType",
  "principal",
  "host",
  "operation",
  "permission",
] as const satisfies readonly (keyof AclInfo)[];

/**
 * Creates and deletes ACLs. New ones come first, so that a client keeps its rights while one ACL replaces another.
 * With `dryRun` nothing changes.
 */
export async function changeAcls(
  { admin, cluster }: Kafka,
  change: AclChange,
): Promise<SecurityPlan> {
  const bounds = { timeoutMs: CALL_MAX_MS };
  const wanted = list(change.create, '"create"').map(aclOf);
  const unwanted = list(change.delete, '"delete"').map(aclOf);
  const present = await admin.describeAcls({}, bounds);
  const existing = new Set(present.map(aclText));
  const created = wanted.filter((acl) => !existing.has(aclText(acl)));
  const kept = new Set(wanted.map(aclText));
  const deleted = unwanted.filter((acl) => existing.has(aclText(acl)) && !kept.has(aclText(acl)));
  const warnings = await assessAcls(cluster, { created, deleted }, present);
  if (!change.dryRun) {
    if (created.length > 0) throwFirstError(await admin.createAcls(created, bounds));
    if (deleted.length > 0) {
      const outcomes = await admin.deleteAcls(deleted, bounds);
      throwFirstError(
        outcomes.flatMap<Outcome<unknown>>((outcome) => outcome.value ?? outcome),
        created.length,
      );
    }
  }
  return {
    applied: !change.dryRun,
    ...warned(warnings),
    rows: [
      ...wanted.map((acl) => {
        const action = created.includes(acl) ? ("create" as const) : ("unchanged" as const);
        return { action, text: aclText(acl) };
      }),
      ...deleted.map((acl) => ({ action: "delete" as const, text: aclText(acl) })),
    ],
  };
}

/** The client refuses words that it does not know. */
function aclOf(value: unknown): NewAcl & AclFilter & AclBinding {
  const given = object(value, "An ACL");
  const texts = fields.map((field) => [field, text(given[field], `"${field}"`)]);
  return Object.fromEntries(texts) as NewAcl & AclFilter & AclBinding;
}
