import { isPublicSetting, isSecretName, redactLogins, SECRET } from "../connect/secrets.ts";

const NAME_CHARS_MAX = 300;
/** Enough for most lists of names. */
const DETAILS_CHARS_MAX = 8000;
/** No route reads values that are nested deeper. */
const DETAILS_DEPTH_MAX = 8;

/** A request that changes something. */
interface RecordedChange {
  readonly method: string;
  readonly path: RegExp;
  readonly action: string;
  /** The field of the body with the name of what changes. Without it the name is in the path. */
  readonly nameIn?: string;
  /** Fields of the body for the log. Others, such as messages and passwords, are not written. */
  readonly fields: readonly string[];
}

function change(
  route: string,
  action: string,
  fields: readonly string[] = [],
  nameIn?: string,
): RecordedChange {
  const [method = "", path = ""] = route.split(" ");
  return {
    method,
    path: new RegExp(`^${path.replaceAll(/:\w+/g, "([^/]+)")}$`),
    action,
    fields,
    ...(nameIn === undefined ? {} : { nameIn }),
  };
}

const LETTER_FIELDS = ["all", "cause", "record", "topic"];

const CHANGES: readonly RecordedChange[] = [
  change("POST /api/topics", "create topic", ["partitions", "replicationFactor", "config"], "name"),
  change("DELETE /api/topics/:name", "delete topic"),
  change("POST /api/topics/:name/restore", "restore topic", ["as", "point", "groups", "replace"]),
  change("POST /api/topics/:name/partitions", "add partitions", ["count"]),
  change("POST /api/topics/:name/delete-records", "delete records", ["partition", "before"]),
  change("PATCH /api/topics/:name/config", "set topic configuration", ["changes"]),
  change("PUT /api/topics/:name/note", "describe topic", ["labels"]),
  change("POST /api/topics/:name/messages", "produce", ["partition", "repeat"]),
  change("POST /api/topics/:name/replay", "replay", [
    "target",
    "partition",
    "from",
    "to",
    "conditions",
    "offsets",
    "cause",
  ]),
  change("DELETE /api/groups/:name", "delete group"),
  change("POST /api/groups/:name/offsets", "reset offsets", ["topics", "to", "shift"]),
  change("PATCH /api/groups/:name/config", "set group configuration", ["changes"]),
  change("POST /api/groups/:name/dead-letters/rerun", "rerun dead letters", LETTER_FIELDS),
  change("POST /api/groups/:name/dead-letters/discard", "discard dead letters", LETTER_FIELDS),
  change("POST /api/bulk", "bulk action", ["names"], "action"),
  change("PATCH /api/brokers/:id/config", "set broker configuration", ["changes"]),
  change("DELETE /api/nodes/:id", "unregister node"),
  change("POST /api/moves", "move partitions", ["brokers", "topics", "bytesPerSecond"], "kind"),
  change("DELETE /api/moves", "cancel moves"),
  change("PUT /api/throttle", "limit moves", ["bytesPerSecond"]),
  change("POST /api/elections", "elect preferred leaders"),
  change("POST /api/acls", "change ACLs", ["create", "delete"]),
  change("POST /api/users", "change user", ["set", "delete"], "user"),
  change("POST /api/quotas", "change quotas", ["entity", "quotas"]),
  change("POST /api/schemas/:subject/versions", "register schema", ["type", "references"]),
  change("POST /api/schemas/:subject/delete", "delete schema", ["version", "isPermanent"]),
  change("POST /api/schemas/:subject/restore", "restore schema", ["versions"]),
  change("PUT /api/schemas/:subject/compatibility", "set compatibility", ["level"]),
  change("PUT /api/schema-compatibility", "set compatibility of all subjects", ["level"]),
  change("POST /api/connectors", "create connector", ["config"], "name"),
  change("PUT /api/connectors/:name/config", "set connector configuration", ["config"]),
  change("POST /api/connectors/:name/pause", "pause connector"),
  change("POST /api/connectors/:name/resume", "resume connector"),
  change("POST /api/connectors/:name/restart", "restart connector"),
  change("POST /api/connectors/:name/tasks/:task/restart", "restart task"),
  change("DELETE /api/connectors/:name", "delete connector"),
];
const CHECKS = new Set(["POST /api/connector-plugins/validate"]);

/** Unchanged if its encoding is invalid, as the routes read it. */
function decoded(name: string): string {
  try {
    return decodeURIComponent(name);
  } catch {
    return name;
  }
}

function isEmpty(value: unknown): boolean {
  return value === undefined || value === null || (Array.isArray(value) && value.length === 0);
}

/** A deeply nested value would overflow the stack, and the change would have no entry. */
function limitDepth(value: unknown, depth: number): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (depth === 0) return "…";
  if (Array.isArray(value)) return value.map((item) => limitDepth(item, depth - 1));
  return Object.fromEntries(
    Object.entries(value).map(([name, item]) => [name, limitDepth(item, depth - 1)]),
  );
}

/** Hides the values of secret settings, and the logins in URLs. */
function withoutSecrets(name: string, value: unknown): unknown {
  if (typeof value !== "string") return value;
  return isSecretName(name) ? SECRET : redactLogins(value);
}

/** Any setting of a connector's plugin may be a secret, so the log keeps only its name. */
function withoutPluginValues(name: string, value: unknown): unknown {
  return typeof value === "object" || isPublicSetting(name) ? value : SECRET;
}

export interface DescribedChange {
  readonly action: string;
  readonly target?: string;
  readonly details?: string;
}

/** What a request changes; `undefined` for a route that only checks its input. */
export function describeChange(
  method: string,
  path: string,
  body: Readonly<Record<string, unknown>>,
): DescribedChange | undefined {
  if (CHECKS.has(`${method} ${path}`)) return undefined;
  for (const route of CHANGES) {
    const match = route.method === method ? route.path.exec(path) : null;
    if (match === null) continue;
    const names = match.slice(1).map(decoded);
    const named = route.nameIn === undefined ? names.join(" ") : body[route.nameIn];
    const fields = route.fields.filter((field) => !isEmpty(body[field]));
    const details = JSON.stringify(
      Object.fromEntries(
        fields.map((field) => [field, limitDepth(body[field], DETAILS_DEPTH_MAX)]),
      ),
      path.startsWith("/api/connectors") ? withoutPluginValues : withoutSecrets,
    );
    return {
      action: route.action,
      ...(typeof named === "string" && named !== ""
        ? { target: named.slice(0, NAME_CHARS_MAX) }
        : {}),
      ...(fields.length === 0 ? {} : { details: details.slice(0, DETAILS_CHARS_MAX) }),
    };
  }
  // A route that is missing above.
  return { action: `${method} ${path.slice(0, NAME_CHARS_MAX)}` };
}
