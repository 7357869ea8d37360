import { assert } from "../core/assert.ts";
import { apiOf, type Api } from "../protocol/apis.ts";
import type { Fields, Message, Struct } from "../protocol/schema.ts";

/** An API with its messages and the versions in which this side calls it. */
export interface ApiCall<Request extends Fields, Response extends Fields> {
  readonly api: Api;
  readonly request: Message<Request>;
  readonly response: Message<Response>;
  readonly minVersion: number;
  readonly maxVersion: number;
  /** Whether a decoded response holds views of the received bytes. */
  readonly responseHoldsViews: boolean;
}

/** The stable versions of an API, up to `maxVersion`. */
export function apiCall<Request extends Fields, Response extends Fields>(
  request: Message<Request>,
  response: Message<Response>,
  maxVersion = Infinity,
): ApiCall<Request, Response> {
  const api = apiOf(request.traits.apiKey ?? -1);
  assert(api !== undefined, "a call must be for a known API", { name: request.name });
  return {
    api,
    request,
    response,
    minVersion: api.minVersion,
    maxVersion: Math.min(maxVersion, api.maxStableVersion),
    responseHoldsViews: holdsViews(response),
  };
}

/** Whether a value of the struct holds views of the bytes that it was decoded from. */
function holdsViews(struct: Struct<Fields>): boolean {
  return Object.values(struct.fields).some(({ kind, struct: inner, element }) => {
    if (kind === "bytes" || kind === "records" || element === "bytes") return true;
    if (inner !== undefined) return holdsViews(inner);
    return typeof element === "object" && holdsViews(element);
  });
}
