import type { Context, Hono } from "hono";
import type { ConfigResource } from "../../client/admin/configs.ts";
import type { Kafka } from "../../client/kafka.ts";
import { readBody } from "../http/request.ts";
import type { ConfigPatch } from "../shared/api.ts";
import { CALL_MAX_MS, checkChanges, configRows } from "./config-rows.ts";
import { isDryRun, planned } from "../http/dry-run.ts";
import { prepareRouteUndo } from "../http/undo.ts";
import { assessSettings } from "../../changes/risks/assess-settings.ts";
import { warned } from "../shared/warned.ts";

export interface ConfigRoutesOptions {
  readonly path: string;
  /** The topic, group or broker of a request. */
  readonly resourceOf: (context: Context) => ConfigResource;
  readonly onChanged?: (resource: ConfigResource) => void;
}

/** Adds the routes that list and change the settings of a resource. */
export function configRoutes(
  app: Hono,
  kafka: Kafka,
  { path, resourceOf, onChanged }: ConfigRoutesOptions,
): void {
  app.get(path, async (context) => context.json(await configRows(kafka, resourceOf(context))));
  app.patch(path, async (context) => {
    const resource = resourceOf(context);
    const changes = checkChanges(await readBody<ConfigPatch>(context, "changes"));
    const dryRun = isDryRun(context);
    const list = Object.entries(changes).map(([name, value]) => ({ name, value }));
    const { warnings, subjects } = await assessSettings(kafka.cluster, resource, list);
    const advise = await prepareRouteUndo(context, kafka, dryRun ? [] : subjects);
    await kafka.admin.alterConfigs(resource, changes, {
      validateOnly: dryRun,
      timeoutMs: CALL_MAX_MS,
    });
    if (dryRun) return planned(context, warned(warnings));
    onChanged?.(resource);
    return context.json({ ...advise(), ...warned(warnings) });
  });
}
