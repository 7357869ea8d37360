import type { Hono } from "hono";
import type { Kafka } from "../../../libraries/client/kafka.ts";
import { changeSettings, type SettingsOwner } from "../../changes/declared/settings.ts";
import { planSettings } from "../../changes/settings/setting-change.ts";
import { planOptions, respond, serve } from "../http/respond.ts";
import { configRows } from "./config-rows.ts";

/** Adds the routes that list and change the settings of topics, groups or brokers. */
export function configRoutes(
  app: Hono,
  kafka: Kafka,
  type: SettingsOwner,
  onChanged?: (name: string) => void,
): void {
  const declared = changeSettings[type];
  app.get(`/api/${type}s/:name/config`, async (context) => {
    const name = declared.input.name.check(context.req.param("name"), "The name");
    return context.json(await configRows(kafka, { type, name }));
  });
  serve(app, declared, async ({ name, changes }, context) => {
    const wanted = [{ resource: { type, name }, changes }];
    return respond(
      context,
      kafka,
      await planSettings(kafka.cluster, wanted, planOptions(context)),
      {
        body(_results, isApplied) {
          if (isApplied) onChanged?.(name);
          return {};
        },
      },
    );
  });
}
