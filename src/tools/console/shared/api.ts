/**
 * The API between the console's page and its server: JSON over HTTP below `/api`, and live metrics as server-sent
 * events. This file and the files `*-api.ts` have its types and checks; the page imports only the types. Times are
 * milliseconds since 1970, rates are per second, offsets are numbers, and the bytes of records are a `Payload`. An
 * unknown value is missing, never 0.
 *
 * Mutating routes take POST, PUT, PATCH or DELETE with `content-type: application/json`; a request whose
 * `Origin` is not the console's own is refused (403). Errors have {@link Problem} as their body.
 */

import type { UndoAdvice } from "./backup-api.ts";

/** Body of every error response. */
export interface Problem extends UndoAdvice {
  /** Kafka's name, such as `TOPIC_ALREADY_EXISTS`, or one of the console's: `BAD_REQUEST`, `NOT_FOUND`. */
  readonly code: string;
  readonly message: string;
  readonly remedy?: string;
  /** If a change has failed midway: what is done, and how to continue. */
  readonly progress?: string;
  /** The condition of a search that was refused. */
  readonly condition?: { readonly name: string; readonly value: string };
}

/**
 * `GET /api/session`. `POST` logs in with `{ "user": …, "password": … }` and sets a cookie, `DELETE` logs out. Without
 * a login, other requests get 401 where one is required.
 */
export interface SessionInfo {
  /** `off`: everyone who reaches the console may use it. */
  readonly login: "off" | "required";
  /** Missing before the login. */
  readonly user?: string;
  /** The host of the identity provider where users can log in. */
  readonly provider?: string;
  /** Users can log in with a password. */
  readonly hasPasswords?: boolean;
  /** The server refuses all changes. */
  readonly isReadOnly: boolean;
}

/** `POST /api/session/provider`: where the user logs in. The page sends the query with which it comes back as `PUT`. */
export interface ProviderAddress {
  readonly url: string;
}

/** `GET /api/clusters`: the clusters of this console. Each has its page at `/clusters/NAME/`. */
export interface ClusterNames {
  /** The cluster of this address. */
  readonly current: string;
  /** Empty in a console for one cluster without a name. */
  readonly names: readonly string[];
}

/** `GET /api/topics/:name/config` (and `/api/brokers/:id/config`, `/api/groups/:name/config`). */
export interface ConfigRow {
  readonly name: string;
  readonly value: string | null;
  readonly source: "topic" | "group" | "broker" | "cluster" | "file" | "default";
  readonly isDefault: boolean;
  readonly isSensitive: boolean;
  readonly isReadOnly: boolean;
  /** The value that applies without this resource's own setting; null if the broker does not report it. */
  readonly defaultValue: string | null;
  readonly type: string;
  readonly doc: string;
}
