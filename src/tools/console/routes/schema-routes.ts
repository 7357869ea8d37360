import type { Context, Hono } from "hono";
import { readBody } from "../http/request.ts";
import { BadRequest, whole } from "../../changes/input/checks.ts";
import type { ConsoleSchemas } from "../schemas/console-schemas.ts";
import { registerSchema } from "../schemas/schema-changes.ts";
import { newSchema, type SubjectList } from "../shared/schema-api.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { isDryRun, treatAsDryRun } from "../http/dry-run.ts";
import { planSchemaDeletion, versionsToDelete } from "../../changes/schemas/schema-deletion.ts";
import { respond, serve } from "../http/respond.ts";
import { singleChange } from "../../changes/single-change.ts";
import type { Kafka } from "../../../libraries/client/kafka.ts";
import { RegistryRefusal, type RegistryClient } from "../../../common/schemas/registry-client.ts";
import type { Input } from "../../changes/declared/declaration.ts";
import {
  deleteSchema,
  restoreSchema,
  setCompatibility,
  setDefaultCompatibility,
} from "../../changes/declared/schemas.ts";
import { checkedName } from "../../changes/input/name.ts";
import { planCompatibility } from "../../changes/schemas/compatibility-change.ts";
import { planSchemaRestore } from "../../changes/schemas/schema-restore.ts";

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
  app.get("/api/schemas/:subject/versions/:version/outline", async (context) => {
    const { subject, version } = context.req.param();
    return context.json(await needed().outline(subject, whole(1)(version, "the version")));
  });
  app.post("/api/schemas/:subject/versions", async (context) => {
    const body = await readBody<Record<string, unknown>>(context, "type", "schema", "references");
    if (body.dryRun === undefined && !isDryRun(context))
      throw new BadRequest('The request has no "dryRun".');
    const client = needed().clientForChanges();
    const subject = checkedName(context.req.param("subject"), "the subject");
    if (body.dryRun !== false) treatAsDryRun(context);
    const { type, ...content } = newSchema(body);
    const schema = { schemaType: type, ...content };
    const change = { kind: "schema", name: subject, action: "create", differences: [] } as const;
    const plan = singleChange(change, () => registerSchema(client, subject, schema, false));
    return respond(context, kafka, plan, {
      body: () => plan.result() ?? registerSchema(client, subject, schema, true),
    });
  });
  serve(app, deleteSchema, (input, context) =>
    respondToDeletion(context, kafka, needed().clientForChanges(), input),
  );
  serve(app, restoreSchema, async ({ subject, versions }, context) =>
    respond(
      context,
      kafka,
      await planSchemaRestore(needed().clientForChanges(), subject, versions),
    ),
  );
  serve(app, setCompatibility, async ({ subject, level }, context) =>
    respond(context, kafka, await planCompatibility(needed().clientForChanges(), subject, level)),
  );
  serve(app, setDefaultCompatibility, async ({ level }, context) =>
    respond(context, kafka, await planCompatibility(needed().clientForChanges(), undefined, level)),
  );
}

async function respondToDeletion(
  context: Context,
  kafka: Kafka,
  client: RegistryClient,
  { subject, ...deletion }: Input<typeof deleteSchema.input>,
): Promise<Response> {
  const wanted = { ...deletion, subjects: [subject], softDeletesFirst: true };
  const plan = await planSchemaDeletion(kafka.cluster, client, wanted);
  return respond(context, kafka, plan, {
    reportsErrors: true,
    async body([result], isApplied) {
      const error = result?.error;
      if (error instanceof RegistryRefusal && error.status === 404 && !deletion.isPermanent)
        throw new BadRequest(`${subject} does not have that version any more.`);
      if (error !== undefined) throw error;
      if (isApplied) return { deleted: plan.deleted.get(subject) };
      const deleted = await versionsToDelete(client, subject, deletion);
      if (deleted.length > 0) return { deleted };
      throw new BadRequest(`${subject} has no version ${deletion.version}.`);
    },
  });
}
