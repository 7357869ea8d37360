import {
  alterClientQuotas,
  describeClientQuotas,
  type ClientQuotas,
  type QuotaAlteration,
  type QuotaEntity,
} from "../../../libraries/client/calls/quotas.ts";
import type { CallOptions, Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { difference, type Change, type Plan, type PlanOptions } from "../plan.ts";
import { quotaRisks } from "../risks/client-limits.ts";
import { requestOf } from "../declared/declaration.ts";
import { changeQuotas } from "../declared/security.ts";
import { checkedLogin } from "../input/name.ts";
import { entityWords } from "../input/quota.ts";

export async function readQuotas(
  cluster: Cluster,
  entity: QuotaEntity,
  call: CallOptions = {},
): Promise<ClientQuotas["quotas"]> {
  const [found] = await describeClientQuotas(cluster, entity, { ...call, strict: true });
  return found?.quotas ?? {};
}

/** Unlike `kafka-configs`, it refuses a quota that no client can have. */
export async function planQuotas(
  cluster: Cluster,
  { entity, quotas }: QuotaAlteration,
  options: PlanOptions,
): Promise<Plan> {
  if (Object.values(quotas).some((value) => value !== null))
    for (const [type, name] of Object.entries(entity))
      if (type !== "ip" && typeof name === "string") checkedLogin(name, `the ${type}`);
  const present = await readQuotas(cluster, entity, { timeoutMs: options.timeoutMs });
  return {
    ...(await planQuotaChange(cluster, { entity, quotas }, options, present)),
    undo([made]) {
      if (made === undefined) return undefined;
      const before = made.differences.map(({ field }) => [field, present[field] ?? null]);
      const request = requestOf(changeQuotas, { entity, quotas: Object.fromEntries(before) });
      return { about: `Give ${made.name} its former quotas.`, request };
    },
  };
}

/** The plan has one change, with a difference for each quota that gets another value than in `present`. */
export async function planQuotaChange(
  cluster: Cluster,
  alteration: QuotaAlteration,
  { validates = false, timeoutMs }: PlanOptions,
  present?: ClientQuotas["quotas"],
): Promise<Plan> {
  const { entity, quotas } = alteration;
  const call = { timeoutMs };
  const differences = Object.entries(quotas)
    .map(([name, value]) =>
      difference(name, present === undefined ? "unknown" : present[name], value),
    )
    .filter(({ before, after }) => before !== after);
  const [checked] =
    validates && differences.length > 0
      ? await alterClientQuotas(cluster, [alteration], { ...call, validateOnly: true })
      : [];
  const change: Change = {
    kind: "quota",
    name: entityWords(entity).join(" "),
    action: Object.values(quotas).every((value) => value === null) ? "unset" : "set",
    differences,
    ...(differences.length === 0 && { settled: { result: "unchanged" } }),
    ...(checked?.error !== undefined && { settled: { result: "failed", error: checked.error } }),
  };
  return {
    changes: [change],
    warnings: quotaRisks(alteration),
    apply: () => alterClientQuotas(cluster, [alteration], call),
  };
}
