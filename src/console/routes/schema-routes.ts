import type { Hono } from "hono";
import { BadRequest, readBody } from "../http/request.ts";
import type { ConsoleSchemas } from "../schemas/console-schemas.ts";
import {
  deleteSchema,
  deletionIn,
  registerSchema,
  schemaIn,
  setCompatibility,
  versionsToDelete,
} from "../schemas/schema-changes.ts";
import type { CompatibilityChange, SubjectList } from "../shared/schema-api.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { isDryRun, plannedOrDone, treatAsDryRun } from "../http/dry-run.ts";
import { registrySubjects, UNSAVED_REGISTRY } from "../../changes/undo.ts";
import { prepareRouteUndo } from "../http/undo.ts";

/** The subjects of the schema registry, and their versions. */
export function schemaRoutes(app: Hono, { schemas, kafka }: ConsoleState): void {
  const needed = (): ConsoleSchemas => {
    if (schemas === undefined) throw new BadRequest("The console has no schema registry.");
    return schemas;
  };
  app.get("/api/schemas", async (context) =>
    context.json((await schemas?.list()) ?? ({ subjects: [] } satisfies SubjectList)),
  );
  app.get("/api/topics/:name/schemas", async (context) =>
    context.json((await schemas?.ofTopic(context.req.param("name"))) ?? {}),
  );
  app.get("/api/schemas/:subject", async (context) =>
    context.json(await needed().subject(context.req.param("subject"))),
  );
  app.post("/api/schemas/:subject/versions", async (context) => {
    const body = await readBody<{
      type: unknown;
      schema: unknown;
      references: unknown;
      dryRun: unknown;
    }>(context, "type", "schema", "references");
    if (body.dryRun === undefined && !isDryRun(context))
      throw new BadRequest('The request has no "dryRun".');
    const client = needed().clientForChanges();
    const { subject } = context.req.param();
    if (body.dryRun !== false) treatAsDryRun(context);
    return plannedOrDone(
      context,
      await registerSchema(client, subject, schemaIn(body), isDryRun(context)),
    );
  });
  app.post("/api/schemas/:subject/delete", async (context) => {
    const body = await readBody<{ version?: unknown; isPermanent: unknown }>(
      context,
      "isPermanent",
    );
    const client = needed().clientForChanges();
    const act = isDryRun(context) ? versionsToDelete : deleteSchema;
    const deletion = deletionIn(body);
    const subjects = await registrySubjects(kafka.cluster, client);
    const advise = await prepareRouteUndo(
      context,
      kafka,
      subjects,
      subjects.length === 0 ? UNSAVED_REGISTRY : undefined,
    );
    const deleted = await act(client, context.req.param("subject"), deletion);
    return plannedOrDone(context, { deleted, ...advise() });
  });
  app.put("/api/schemas/:subject/compatibility", async (context) => {
    const { level } = await readBody<CompatibilityChange>(context, "level");
    await setCompatibility(
      needed().clientForChanges(),
      context.req.param("subject"),
      level,
      isDryRun(context),
    );
    return plannedOrDone(context);
  });
  app.put("/api/schema-compatibility", async (context) => {
    const { level } = await readBody<CompatibilityChange>(context, "level");
    await setCompatibility(needed().clientForChanges(), undefined, level, isDryRun(context));
    return plannedOrDone(context);
  });
}
