import type { Context, Hono } from "hono";
import type { ConfigResource } from "../../client/admin/configs.ts";
import type { Kafka } from "../../client/kafka.ts";
import { readBody } from "../http/request.ts";
import type { ConfigPatch } from "../shared/api.ts";
import { configRows, patchConfig } from "./config-rows.ts";
import { isDryRun, planned } from "../http/dry-run.ts";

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
    const { changes } = await readBody<ConfigPatch>(context, "changes");
    const dryRun = isDryRun(context);
    await patchConfig(kafka, resource, { changes, dryRun });
    if (dryRun) return planned(context);
    onChanged?.(resource);
    return context.json({});
  });
}
