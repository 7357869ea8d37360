import { COMPATIBILITY_LEVELS } from "../../../common/schemas/registry-client.ts";
import { boolean, listOf, oneOf, optional, text, whole } from "../input/checks.ts";
import { argument, declare, flag } from "./declaration.ts";

export const deleteSchema = declare({
  route: "POST /api/schemas/:subject/delete",
  command: "schema delete",
  input: {
    subject: argument(text),
    version: flag(optional(whole(1)), {
      name: "version",
      takes: "number",
      about: "only this version",
    }),
    isPermanent: flag(boolean, {
      name: "permanent",
      about: "permanently delete what was soft-deleted, so that its ids are gone too",
    }),
  },
});

export const restoreSchema = declare({
  route: "POST /api/schemas/:subject/restore",
  command: "schema restore",
  input: {
    subject: argument(text),
    versions: flag(optional(listOf(whole(1))), {
      name: "version",
      takes: "number",
      repeatable: true,
      about: "only this version (default: all that are soft-deleted)",
    }),
  },
});

const level = oneOf(...COMPATIBILITY_LEVELS);

/** With the level `null`, a subject gets that of all subjects. */
export const setCompatibility = declare({
  route: "PUT /api/schemas/:subject/compatibility",
  command: "schema compatibility",
  input: {
    subject: argument(text),
    level: argument((value, what) => (value === null ? null : level(value, what))),
  },
});

export const setDefaultCompatibility = declare({
  route: "PUT /api/schema-compatibility",
  command: "schema compatibility -",
  input: { level: argument(level) },
});
