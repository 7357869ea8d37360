import { withCode, type CommandSpec } from "../specs/command-spec.ts";
import * as specs from "../specs/schema.ts";

export const schemaCommands: readonly CommandSpec[] = [
  withCode(specs.schemaList, async () => (await import("../commands/records/schema.ts")).runList),
  withCode(specs.schemaShow, async () => (await import("../commands/records/schema.ts")).runShow),
  withCode(
    specs.schemaRegister,
    async () => (await import("../commands/records/schema-register.ts")).runRegister,
  ),
  withCode(
    specs.schemaCheck,
    async () => (await import("../commands/records/schema-register.ts")).runCheck,
  ),
  withCode(
    specs.schemaDelete,
    async () => (await import("../commands/records/schema.ts")).runDelete,
  ),
  withCode(
    specs.schemaCompatibility,
    async () => (await import("../commands/records/schema.ts")).runCompatibility,
  ),
  withCode(
    specs.schemaTypes,
    async () => (await import("../commands/records/schema-types.ts")).runTypes,
  ),
];
