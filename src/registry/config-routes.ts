import type { Hono } from "hono";
import { COMPATIBILITY_LEVELS } from "../schemas/registry-client.ts";
import { notPermitted, RegistryError, subjectNotFound } from "./registry-error.ts";
import { MODES, type StoredConfig } from "./registry-records.ts";
import { bodyOf, isSet, subjectOf } from "./registry-requests.ts";
import { checkWritable, type SchemaRegistry } from "./schema-registry.ts";

/** The settings that hold without others. */
const DEFAULT_CONFIG: StoredConfig = { compatibilityLevel: "BACKWARD" };

/** Compatibility levels and modes, of a subject or of all. */
export function configRoutes(app: Hono, registry: SchemaRegistry): void {
  for (const path of ["/config", "/config/:subject"]) {
    app.get(path, async (context) => {
      const subject = context.req.param("subject") === undefined ? null : subjectOf(context);
      const state = await registry.log.current();
      const own = state.config(subject);
      const global = { ...DEFAULT_CONFIG, ...state.config(null) };
      if (own === undefined && subject !== null && !isSet(context, "defaultToGlobal")) {
        const message = `Subject '${subject}' does not have subject-level compatibility configured`;
        throw new RegistryError(404, 40408, message);
      }
      return context.json(configJson({ ...(subject === null ? global : (own ?? global)) }));
    });
    app.put(path, async (context) => {
      const subject = context.req.param("subject") === undefined ? null : subjectOf(context);
      const { compatibility, compatibilityLevel = compatibility, ...rest } = await bodyOf(context);
      const asked = String(compatibilityLevel ?? "").toUpperCase();
      const level = COMPATIBILITY_LEVELS.find((one) => one === asked);
      if (level === undefined && compatibilityLevel !== undefined) {
        const message =
          "Invalid compatibility level. Valid values are none, backward, forward, full, backward_transitive, forward_transitive, and full_transitive";
        throw new RegistryError(422, 42203, message);
      }
      await registry.log.change((state) => {
        checkWritable(state, subject ?? "");
        const { subject: _old, ...before } = state.config(subject) ?? {};
        const value = {
          ...(subject === null ? {} : { subject }),
          ...before,
          ...rest,
          ...(level === undefined ? {} : { compatibilityLevel: level }),
        };
        return { records: [{ key: { keytype: "CONFIG", subject }, value }], result: undefined };
      });
      return context.json({ ...rest, ...(level === undefined ? {} : { compatibility: level }) });
    });
    app.delete(path, async (context) => {
      const subject = context.req.param("subject") === undefined ? null : subjectOf(context);
      const deleted = await registry.log.change((state) => {
        const before = state.config(subject);
        if (before === undefined && subject !== null) throw subjectNotFound(subject);
        checkWritable(state, subject ?? "");
        return { records: [{ key: { keytype: "CONFIG", subject }, value: null }], result: before };
      });
      return context.json(configJson(deleted ?? DEFAULT_CONFIG));
    });
  }
  modeRoutes(app, registry);
}

function configJson({ subject: _subject, ...config }: StoredConfig): unknown {
  return config;
}

function modeRoutes(app: Hono, registry: SchemaRegistry): void {
  for (const path of ["/mode", "/mode/:subject"]) {
    app.get(path, async (context) => {
      const subject = context.req.param("subject") === undefined ? null : subjectOf(context);
      const state = await registry.log.current();
      const own = state.mode(subject);
      if (own === undefined && subject !== null && !isSet(context, "defaultToGlobal")) {
        const message = `Subject '${subject}' does not have subject-level mode configured`;
        throw new RegistryError(404, 40409, message);
      }
      return context.json({ mode: own ?? state.mode(null) ?? "READWRITE" });
    });
    app.put(path, async (context) => {
      const subject = context.req.param("subject") === undefined ? null : subjectOf(context);
      const asked = String((await bodyOf(context))["mode"]).toUpperCase();
      const mode = MODES.find((one) => one === asked);
      if (mode === undefined) {
        const message = "Invalid mode. Valid values are READWRITE, READONLY, IMPORT and FORWARD.";
        throw new RegistryError(422, 42204, message);
      }
      await registry.log.change((state) => {
        const subjects = subject === null ? [...state.subjects()] : [subject];
        const isUsed = subjects.some((one) => state.versions(one).some(({ deleted }) => !deleted));
        const beginsImport = mode === "IMPORT" && state.modeFor(subject ?? "") !== "IMPORT";
        if (beginsImport && isUsed && !isSet(context, "force")) {
          throw notPermitted("Cannot import since found existing subjects");
        }
        const value = { ...(subject === null ? {} : { subject }), mode };
        return { records: [{ key: { keytype: "MODE", subject }, value }], result: undefined };
      });
      return context.json({ mode });
    });
    app.delete(path, async (context) => {
      const subject = context.req.param("subject") === undefined ? null : subjectOf(context);
      const mode = await registry.log.change((state) => {
        const before = state.mode(subject);
        if (before === undefined && subject !== null) throw subjectNotFound(subject);
        return { records: [{ key: { keytype: "MODE", subject }, value: null }], result: before };
      });
      return context.json({ mode: mode ?? "READWRITE" });
    });
  }
}
