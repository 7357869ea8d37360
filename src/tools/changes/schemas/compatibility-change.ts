import type {
  CompatibilityLevel,
  RegistryClient,
} from "../../../common/schemas/registry-client.ts";
import { requestOf } from "../declared/declaration.ts";
import { setCompatibility, setDefaultCompatibility } from "../declared/schemas.ts";
import { checkedName } from "../input/name.ts";
import { difference, type Plan } from "../plan.ts";
import { singleChange } from "../single-change.ts";

/** Plans the level of a subject, or without a subject that of all others. `null` removes a subject's own level. */
export async function planCompatibility(
  registry: RegistryClient,
  subject: string | undefined,
  level: CompatibilityLevel | null,
): Promise<Plan> {
  if (subject !== undefined && level !== null) checkedName(subject, "the subject");
  const before = await (subject === undefined
    ? registry.compatibility()
    : registry.ownCompatibility(subject));
  const name = subject ?? "all subjects";
  const differences = [difference("compatibility", before, level)];
  const request =
    subject === undefined
      ? requestOf(setDefaultCompatibility, { level: before })
      : requestOf(setCompatibility, { subject, level: before ?? null });
  return {
    ...singleChange({ kind: "level", name, action: "set", differences }, () =>
      level === null
        ? registry.unsetCompatibility(name)
        : registry.setCompatibility(subject, level),
    ),
    undo: (made) =>
      made.length === 0 || before === level
        ? undefined
        : {
            about: `Give ${name} the compatibility ${before ?? "of all subjects"} again.`,
            request,
          },
  };
}
