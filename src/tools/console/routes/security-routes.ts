import type { Hono } from "hono";
import { valueOf } from "../../../libraries/client/calls/outcome.ts";
import { aclKey } from "../../admin/names/acl-text.ts";
import {
  changeAcls,
  changeQuotas,
  changeUser,
  type SecurityPlan,
} from "../../changes/declared/security.ts";
import { BadRequest } from "../../changes/input/checks.ts";
import type { Change, Result } from "../../changes/plan.ts";
import { planAclChange } from "../../changes/security/acl-change.ts";
import { planQuotas } from "../../changes/security/quota-change.ts";
import { planPasswords } from "../../changes/security/user-change.ts";
import { isDryRun, requireDryRunField } from "../http/dry-run.ts";
import { CALL, planOptions, respond, serve } from "../http/respond.ts";
import type { ConsoleState } from "../state/console-state.ts";

/** ACLs, users with SCRAM credentials, and quotas. The cluster checks the permissions of the user. */
export function securityRoutes(app: Hono, { kafka }: ConsoleState): void {
  const { admin, cluster } = kafka;
  app.get("/api/acls", async (context) => context.json(await admin.describeAcls({}, CALL)));
  serve(app, changeAcls, async ({ create, delete: unwanted }, context) => {
    requireDryRunField(context);
    const present = await admin.describeAcls({}, CALL);
    const keys = new Set(unwanted.map(aclKey)).difference(new Set(create.map(aclKey)));
    const deleted = present.filter((acl) => keys.has(aclKey(acl)));
    const plan = await planAclChange(cluster, { created: create, deleted, present }, CALL);
    return respond(context, kafka, plan, { body });
  });
  app.get("/api/users", async (context) => {
    const users = await admin.describeUserScramCredentials(null, CALL);
    return context.json(users.map((one) => ({ user: one.name, credentials: valueOf(one) })));
  });
  serve(app, changeUser, async ({ password = "", ...input }, context) => {
    requireDryRunField(context);
    if (input.set.length > 0 && password === "" && !isDryRun(context))
      throw new BadRequest("The password is empty.");
    // The console keeps the plan of a dry run, which must not have the password.
    const wanted = { ...input, password: isDryRun(context) ? "" : password };
    const plan = await planPasswords(cluster, wanted, planOptions(context));
    return respond(context, kafka, plan, { body, secrets: ["password"] });
  });
  app.get("/api/quotas", async (context) =>
    context.json(await admin.describeClientQuotas(undefined, CALL)),
  );
  serve(app, changeQuotas, async (input, context) => {
    requireDryRunField(context);
    return respond(context, kafka, await planQuotas(cluster, input, planOptions(context)), {
      body,
    });
  });
}

/** A row for each difference, or for a change that has none. */
function body(results: readonly Result<Change>[], applied: boolean): SecurityPlan {
  const rows = results.flatMap(({ change, unchanged }): SecurityPlan["rows"] => {
    const { name, differences } = change;
    const action = change.action === "delete" ? "delete" : "create";
    if (differences.length === 0)
      return [{ action: unchanged === true ? "unchanged" : action, text: name }];
    return differences.map(({ field, before, after }) => ({
      action: after === null ? "delete" : before === null ? "create" : "change",
      text: `${name}, ${field}: ${[before, after].filter((one) => one !== null).join(" → ")}`,
    }));
  });
  return { applied, rows };
}
