import type { Cluster } from "../../libraries/client/cluster/cluster.ts";
import { type Change, type Plan, ownSubject } from "../changes/plan.ts";
import type { AclBinding } from "../../libraries/client/calls/acls.ts";
import { blockedWriteWarnings } from "../changes/risks/blocked-writes.ts";
import { assessCleanup } from "../changes/settings/cleanup-loss.ts";
import { assessAcls } from "../changes/risks/acl-risks.ts";
import {
  aclEditOf,
  isOpen,
  minInsyncRaisesOf,
  needsConfirmation,
  type Change as Planned,
} from "./change.ts";
import { keptImportRisks } from "../changes/risks/kept-imports.ts";

export interface Item extends Change {
  readonly planned: Planned;
}

interface Context {
  /** The changes before the cluster has validated them. */
  readonly declared: readonly Planned[];
  readonly acls: readonly AclBinding[];
}

/** The changes of a file as a plan, with the warnings and the undo that they have in every other front end. */
export async function assessChanges(
  cluster: Cluster,
  changes: readonly Planned[],
  { declared, acls }: Context,
): Promise<Omit<Plan<Item>, "apply">> {
  const edit = aclEditOf(declared);
  const topics = changes.filter(isOpen).filter((change) => change.kind === "topic");
  const losses = new Map<Planned, readonly string[]>();
  for (const topic of topics) {
    const limit = topic.action === "alter" ? topic.config.get("retention.ms") : undefined;
    const imports = await keptImportRisks(cluster, [topic.name], limit);
    losses.set(topic, [...topic.risks, ...imports.map(({ message }) => message)]);
  }
  const risky = topics.filter(({ risks }) => risks.length > 0);
  const cleanup = await assessCleanup(cluster, new Map(risky.map((one) => [one.name, one.config])));
  return {
    losingTopics: cleanup.losingTopics,
    changes: changes.map((planned) => itemOf(planned, losses.get(planned))),
    warnings: [
      ...topics.flatMap(({ warnings = [] }) => warnings),
      ...(await blockedWriteWarnings(cluster, minInsyncRaisesOf(declared))),
      ...cleanup.warnings,
      ...(await assessAcls(cluster, edit, acls)),
    ],
    ...(needsConfirmation(edit) && { question: "Change it anyway?" }),
    subjectsOf: (item) => ((losses.get(item.planned)?.length ?? 0) > 0 ? ownSubject(item) : []),
  };
}

function itemOf(planned: Planned, risks: readonly string[] | undefined): Item {
  const { kind, name, action, differences, refusal, isUnchanged } = planned;
  const loss = risks ?? (planned.kind === "topic" ? planned.risks : undefined);
  const item = { kind, name, action, differences, loss, planned };
  if (refusal !== undefined) return { ...item, settled: { result: "failed", error: refusal } };
  return isUnchanged ? { ...item, settled: { result: "unchanged" } } : item;
}
