/** Types of the console's API for connectors and their settings. */
import { BadRequest, fields, mapOf, text } from "../../changes/input/checks.ts";

/** A connector of Kafka Connect, or one of its tasks. */
interface ConnectorPart {
  /** `RUNNING`, `PAUSED`, `STOPPED`, `FAILED`, `UNASSIGNED`, `RESTARTING`. */
  readonly state: string;
  /** The worker that runs it. */
  readonly worker?: string;
  /** The stack trace of the error that ended it. */
  readonly trace?: string;
}
export interface ConnectorTask extends ConnectorPart {
  readonly id: number;
}
export interface ConnectorRow extends ConnectorPart {
  readonly name: string;
  readonly type: string;
  readonly tasks: readonly ConnectorTask[];
}
/** `GET /api/connectors` */
export interface ConnectorList {
  /** The host of a worker; missing without a Connect cluster. */
  readonly worker?: string;
  readonly connectors: readonly ConnectorRow[];
}
/**
 * `GET /api/connectors/:name`. `POST …/pause`, `…/resume`, `…/restart` and `…/tasks/:task/restart` take `{}`, `DELETE`
 * deletes it, and `PUT …/config` takes `{ "config": { … } }`.
 */
export interface ConnectorDetail extends ConnectorRow {
  /** With `***` for secrets. */
  readonly config: Readonly<Record<string, string | null>>;
  /** Topics that it has used. */
  readonly topics: readonly string[];
}

/** `GET /api/connector-plugins` */
export interface ConnectorPlugin {
  readonly class: string;
  /** `source` or `sink`. */
  readonly type: string;
  readonly version: string;
}

/** `POST /api/connectors` creates a connector, `POST /api/connector-plugins/validate` only checks its settings. */
export type NewConnector = ReturnType<typeof newConnector>;
export const newConnector = fields({
  name: text,
  config: mapOf(settingText),
});

/** With `***` for secrets that stay as they are. */
export type ConnectorConfig = Readonly<Record<string, string | null>>;

/** The settings of a plugin, and what is wrong with those of the request. */
export interface ConnectorCheck {
  readonly settings: readonly ConnectorSetting[];
  /** Errors of settings that the plugin does not describe. */
  readonly otherErrors: readonly string[];
}

export interface ConnectorSetting {
  readonly name: string;
  /** `STRING`, `BOOLEAN`, `INT`, `PASSWORD`, `CLASS` … */
  readonly type: string;
  readonly isRequired: boolean;
  readonly defaultValue: string | null;
  /** `HIGH`, `MEDIUM` or `LOW`. */
  readonly importance: string;
  readonly group: string;
  readonly doc: string;
  /** Values that the plugin recommends. */
  readonly choices: readonly string[];
  readonly errors: readonly string[];
}

/** Connect takes numbers and booleans of JSON too. */
function settingText(value: unknown, what: string): string | null {
  if (value === null) return null;
  if (typeof value !== "object") return String(value);
  throw new BadRequest(`${what} must be a string, a number, a boolean or null.`);
}
