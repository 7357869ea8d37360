import { valuesOf } from "../../client/admin/outcome.ts";
import { quotaEntityText } from "../../client/admin/quotas.ts";
import type { Kafka } from "../../client/kafka.ts";
import { object } from "../http/request.ts";
import type { QuotaChange, SecurityPlan } from "../shared/security-api.ts";
import { quotaRisks } from "../../changes/risks/client-limits.ts";
import { warned } from "../shared/warned.ts";

const CALL_MAX_MS = 15_000;

/** Sets and deletes quotas of an entity. With `dryRun` the controller only checks them. */
export async function changeQuotas({ admin }: Kafka, change: QuotaChange): Promise<SecurityPlan> {
  const { entity, quotas, dryRun } = change;
  object(entity, '"entity"');
  object(quotas, '"quotas"');
  const bounds = { timeoutMs: CALL_MAX_MS };
  const [found] = await admin.describeClientQuotas(entity, { ...bounds, strict: true });
  const before = found?.quotas ?? {};
  valuesOf(
    await admin.alterClientQuotas([{ entity, quotas }], { ...bounds, validateOnly: dryRun }),
  );
  const rows = Object.entries(quotas).flatMap(([name, value]): SecurityPlan["rows"][number][] => {
    const old = before[name];
    if (value === null && old === undefined) return [];
    const head = `${quotaEntityText(entity)}, ${name}:`;
    if (value === null) return [{ action: "delete", text: `${head} ${old}` }];
    if (old === undefined) return [{ action: "create", text: `${head} ${value}` }];
    if (old === value) return [{ action: "unchanged", text: `${head} ${value}` }];
    return [{ action: "change", text: `${head} ${old} → ${value}` }];
  });
  return { applied: !dryRun, ...warned(quotaRisks({ entity, quotas })), rows };
}
