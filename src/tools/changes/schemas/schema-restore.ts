/** Brings back soft-deleted versions with their numbers and ids. Every registry with Confluent's API does that by an import. */
import { orMissing, type RegistryClient } from "../../../common/schemas/registry-client.ts";
import { BadRequest } from "../input/checks.ts";
import { applyInTurn, UNCHANGED, type Change, type Outcome, type Plan } from "../plan.ts";

type VersionRestore = Change & { readonly version: number };

/** Without `versions`, all versions that are soft-deleted return. */
export async function planSchemaRestore(
  registry: RegistryClient,
  subject: string,
  versions: readonly number[] = [],
): Promise<Plan<VersionRestore>> {
  const stored = await registry.versions(subject, { withDeleted: true });
  const live = (await orMissing(() => registry.versions(subject))) ?? [];
  const lost = versions.find((version) => !stored.includes(version));
  if (lost !== undefined)
    throw new BadRequest(`${subject} has no version ${lost}, or it was deleted permanently`);
  const mode = await registry.mode(subject);
  if (mode.startsWith("READONLY")) throw new BadRequest(`${subject} has the mode ${mode}`);
  const path = (section: string): string => `${section}/${encodeURIComponent(subject)}`;
  const restore = async ({ version }: VersionRestore): Promise<Outcome> => {
    const versionsPath = `${path("subjects")}/versions`;
    // The registry's own form has the id, the number, the metadata and the rules.
    const body = await registry.call({
      method: "GET",
      path: `${versionsPath}/${version}?deleted=true`,
    });
    return { value: await registry.call({ method: "POST", path: versionsPath, body }) };
  };
  return {
    changes: (versions.length > 0 ? versions : stored).map((version) => ({
      kind: "schema",
      name: `${subject} version ${version}`,
      action: "restore",
      differences: [],
      version,
      ...(live.includes(version) && UNCHANGED),
    })),
    async apply(open) {
      const own = await orMissing(() => registry.call({ method: "GET", path: path("mode") }));
      const body = { mode: "IMPORT" };
      await registry.call({ method: "PUT", path: `${path("mode")}?force=true`, body });
      const outcomes = await applyInTurn(open, restore);
      await registry.call({ method: own ? "PUT" : "DELETE", path: path("mode"), body: own });
      return outcomes;
    },
  };
}
