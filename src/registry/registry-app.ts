import { Hono, type Context } from "hono";
import { moldauVersion } from "../core/version.ts";
import type { SchemaType } from "../schemas/schema-format.ts";
import type { Logger } from "../logging/logger.ts";
import { RegistryError, schemaNotFound, subjectNotFound } from "./registry-error.ts";
import { isSet, pageOf, schemaRequest, subjectOf, versionOf } from "./registry-requests.ts";
import { isForbidden } from "./registry-log.ts";
import { guidOf } from "./schema-identity.ts";
import type { StoredSchema } from "./registry-records.ts";
import type { SchemaRegistry, SchemaRequest } from "./schema-registry.ts";
import { configRoutes } from "./config-routes.ts";
import { contextOf, DEFAULT_CONTEXT } from "./subjects.ts";

const CONTENT_TYPE = "application/vnd.schemaregistry.v1+json";

/** The HTTP API of Confluent's schema registry. */
export function registryApp(registry: SchemaRegistry, logger: Logger, clusterId: string): Hono {
  const app = new Hono();
  app.use(async (context, next) => {
    await next();
    const { headers } = context.res;
    if (headers.get("content-type")?.startsWith("application/json") === true) {
      headers.set("content-type", CONTENT_TYPE);
    }
  });
  app.get("/", (context) => context.json({}));
  app.get("/v1/metadata/id", (context) =>
    context.json({
      scope: {
        path: [],
        clusters: { "kafka-cluster": clusterId, "schema-registry-cluster": "schema-registry" },
      },
      id: "",
    }),
  );
  app.get("/v1/metadata/version", (context) =>
    context.json({ version: moldauVersion, commitId: "" }),
  );
  schemaRoutes(app, registry);
  subjectRoutes(app, registry);
  versionRoutes(app, registry);
  configRoutes(app, registry);
  app.notFound((context) => context.json({ error_code: 404, message: "HTTP 404 Not Found" }, 404));
  app.onError((error, context) => {
    if (error instanceof RegistryError) {
      return context.json({ error_code: error.errorCode, message: error.message }, error.status);
    }
    if (isForbidden(error)) {
      return context.json({ error_code: 40301, message: `User is denied: ${error.message}` }, 403);
    }
    logger.error("the schema registry failed", { error, path: context.req.path });
    return context.json(
      { error_code: 50001, message: `Error in the backend data store: ${error.message}` },
      500,
    );
  });
  return app;
}

function schemaRoutes(app: Hono, registry: SchemaRegistry): void {
  app.get("/schemas/types", (context) =>
    context.json(["JSON", "PROTOBUF", "AVRO"] satisfies SchemaType[]),
  );
  app.get("/schemas", async (context) => {
    const prefix = context.req.query("subjectPrefix") ?? "";
    const state = await registry.log.current();
    const found: unknown[] = [];
    for (const subject of [...state.subjects()].sort()) {
      if (!isListed(subject, prefix)) continue;
      const versions = state
        .versions(subject)
        .filter((one) => isSet(context, "deleted") || !one.deleted);
      found.push(
        ...(isSet(context, "latestOnly") ? versions.slice(-1) : versions).map(versionJson),
      );
    }
    return context.json(pageOf(context, found));
  });
  app.get("/schemas/ids/:id", async (context) => {
    const schema = await withId(context, registry);
    const maxId = isSet(context, "fetchMaxId")
      ? { maxId: (await registry.log.current()).nextId(schema.subject) - 1 }
      : {};
    return context.json({ ...(await schemaJson(context, schema, registry)), ...maxId });
  });
  app.get("/schemas/ids/:id/schema", async (context) => {
    const { schema } = await schemaJson(context, await withId(context, registry), registry);
    return context.body(schema, 200, { "content-type": CONTENT_TYPE });
  });
  app.get("/schemas/ids/:id/subjects", async (context) => {
    const versions = await versionsWithId(context, registry);
    return context.json(pageOf(context, [...new Set(versions.map(({ subject }) => subject))]));
  });
  app.get("/schemas/ids/:id/versions", async (context) => {
    const versions = await versionsWithId(context, registry);
    return context.json(
      pageOf(
        context,
        versions.map(({ subject, version }) => ({ subject, version })),
      ),
    );
  });
  app.get("/schemas/guids/:guid", async (context) => {
    const guid = context.req.param("guid");
    const found =
      registry.log.known.withGuid(guid) ?? (await registry.log.current()).withGuid(guid);
    if (found === undefined) throw schemaNotFound(guid);
    return context.json(await schemaJson(context, found, registry));
  });
  app.get("/schemas/guids/:guid/ids", async (context) => {
    const found = (await registry.log.current()).withGuid(context.req.param("guid"));
    return context.json(
      found === undefined ? [] : [{ context: contextOf(found.subject), id: found.id }],
    );
  });
  app.get("/contexts", async (context) =>
    context.json(pageOf(context, (await registry.log.current()).contexts())),
  );
}

async function withId(context: Context, registry: SchemaRegistry): Promise<StoredSchema> {
  const text = context.req.param("id") ?? "";
  if (!/^\d{1,10}$/.test(text)) throw new RegistryError(404, 404, "HTTP 404 Not Found");
  return registry.withId(Number(text), context.req.query("subject"));
}

async function versionsWithId(
  context: Context,
  registry: SchemaRegistry,
): Promise<readonly StoredSchema[]> {
  const { id } = await withId(context, registry);
  const subject = context.req.query("subject");
  const all = (await registry.log.current()).withId(id, subject);
  return all.filter((one) => !one.deleted || isSet(context, "deleted"));
}

/** Whether a list has the subject: those of other contexts only if the prefix asks for them. */
function isListed(subject: string, prefix: string): boolean {
  if (prefix === ":*:") return true;
  if (prefix.startsWith(":*:"))
    return subject.replace(/^:\.[^:]*:/, "").startsWith(prefix.slice(3));
  if (!prefix.startsWith(":.") && contextOf(subject) !== DEFAULT_CONTEXT) return false;
  return subject.startsWith(prefix);
}

function subjectRoutes(app: Hono, registry: SchemaRegistry): void {
  app.get("/subjects", async (context) => {
    const state = await registry.log.current();
    const prefix = context.req.query("subjectPrefix") ?? "";
    const names = [...state.subjects()].sort().filter((subject) => {
      if (!isListed(subject, prefix)) return false;
      const hasLive = state.versions(subject).some(({ deleted }) => !deleted);
      return isSet(context, "deletedOnly") ? !hasLive : hasLive || isSet(context, "deleted");
    });
    return context.json(pageOf(context, names));
  });
  app.post("/subjects/:subject", async (context) => {
    const subject = subjectOf(context);
    const request = await schemaRequest(context);
    const found = await registry.lookup(subject, request, isSet(context, "deleted"));
    return context.json({ ...versionJson(found), ...schemaAsAsked(found, request) });
  });
  app.get("/subjects/:subject/metadata", async (context) => {
    const values = context.req.queries("value") ?? [];
    const wanted = (context.req.queries("key") ?? []).map((key, at) => [key, values[at]] as const);
    const found = await registry.withMetadata(
      subjectOf(context),
      wanted,
      isSet(context, "deleted"),
    );
    return context.json({ ...versionJson(found), ...(await schemaJson(context, found, registry)) });
  });
  app.delete("/subjects/:subject", async (context) =>
    context.json(await registry.deleteSubject(subjectOf(context), isSet(context, "permanent"))),
  );
}

function versionRoutes(app: Hono, registry: SchemaRegistry): void {
  app.get("/subjects/:subject/versions", async (context) => {
    const subject = subjectOf(context);
    const versions = (await registry.log.current())
      .versions(subject)
      .filter(({ deleted }) =>
        isSet(context, "deletedOnly") ? deleted : !deleted || isSet(context, "deleted"),
      );
    if (versions.length === 0) throw subjectNotFound(subject);
    return context.json(
      pageOf(
        context,
        versions.map(({ version }) => version),
      ),
    );
  });
  app.post("/subjects/:subject/versions", async (context) => {
    const request = await schemaRequest(context);
    const stored = await registry.register(subjectOf(context), request);
    // Old clients refuse fields that they do not know.
    const isNew = context.req.header("confluent-accept-unknown-properties") === "true";
    const rest = isNew ? { ...versionJson(stored), ...schemaAsAsked(stored, request) } : {};
    return context.json({ ...rest, id: stored.id });
  });
  const find = (context: Context): Promise<StoredSchema> =>
    registry.version(subjectOf(context), versionOf(context), isSet(context, "deleted"));
  app.get("/subjects/:subject/versions/:version", async (context) => {
    const found = await find(context);
    return context.json({ ...versionJson(found), ...(await schemaJson(context, found, registry)) });
  });
  app.get("/subjects/:subject/versions/:version/schema", async (context) => {
    const { schema } = await schemaJson(context, await find(context), registry);
    return context.body(schema, 200, { "content-type": CONTENT_TYPE });
  });
  app.get("/subjects/:subject/versions/:version/referencedby", async (context) => {
    const { subject, version } = await find(context);
    const users = registry.log.known.referencesTo(subject, version);
    const ids = users
      .filter((one) => !one.deleted || isSet(context, "deleted"))
      .map(({ id }) => id);
    return context.json(pageOf(context, [...new Set(ids)]));
  });
  app.delete("/subjects/:subject/versions/:version", async (context) =>
    context.json(
      await registry.deleteVersion(
        subjectOf(context),
        versionOf(context),
        isSet(context, "permanent"),
      ),
    ),
  );
  const check = async (
    context: Context,
    version: number | "latest" | undefined,
  ): Promise<Response> => {
    const messages = await registry.check(
      subjectOf(context),
      await schemaRequest(context),
      version,
    );
    const verbose = isSet(context, "verbose") ? { messages } : {};
    return context.json({ is_compatible: messages.length === 0, ...verbose });
  };
  app.post("/compatibility/subjects/:subject/versions", (context) => check(context, undefined));
  app.post("/compatibility/subjects/:subject/versions/:version", (context) =>
    check(context, versionOf(context)),
  );
}

/** Clients keep the schema of the response, and expect the form that they have sent: Python's sends descriptors. */
function schemaAsAsked(
  { schema: stored, schemaType }: StoredSchema,
  { schema }: SchemaRequest,
): { readonly schema: string } {
  return { schema: schemaType === "PROTOBUF" ? schema : stored };
}

function versionJson(stored: StoredSchema): Readonly<Record<string, unknown>> {
  const { subject, version, id, deleted, ...rest } = stored;
  return { subject, version, id, guid: guidOf(stored), ...rest, ...(deleted ? { deleted } : {}) };
}

/** The schema without subject and version; in the format that `?format=` asks for. */
async function schemaJson(
  context: Context,
  stored: StoredSchema,
  registry: SchemaRegistry,
): Promise<{ readonly schema: string }> {
  const { subject: _subject, version: _version, id: _id, deleted: _deleted, ...rest } = stored;
  const schema =
    stored.schemaType === "PROTOBUF" && context.req.query("format") === "serialized"
      ? await registry.serialized(stored)
      : stored.schema;
  return { ...rest, schema };
}
