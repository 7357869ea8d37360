/** The retention of the old cluster may have been in a file that is lost. The new one must not delete its records for that. */
import type { LogDefaults } from "../format/log-defaults.ts";
import { restoreRefused } from "./refusal.ts";

interface Defaults {
  readonly saved: LogDefaults;
  /** Those of a node without settings. */
  readonly builtIn: LogDefaults;
  /** Those of a broker that is being restored; none on a controller. */
  readonly node: LogDefaults;
  /** The dynamic defaults of the old cluster, which return anyway. */
  readonly dynamic: ReadonlyMap<string, string>;
  /** All machines must write the same metadata, so the result cannot depend on `node` then. */
  readonly hasOtherMachines: boolean;
}

/**
 * The saved defaults that become dynamic defaults of the new cluster. These override the files of
 * the nodes from then on, so there are as few as possible.
 * @throws MoldauError RESTORE_REFUSED
 */
export function decideKeptDefaults({
  saved,
  builtIn,
  node,
  dynamic,
  hasOtherMachines,
}: Defaults): LogDefaults {
  return saved.filter(({ name, value }) => {
    const usual = builtIn.find((setting) => setting.name === name)?.value;
    if (usual === undefined || dynamic.has(name)) return false;
    const own = node.find((setting) => setting.name === name)?.value ?? usual;
    const keepsEnough = keepsAsMuch(name, { own, old: value });
    if (value !== usual) return hasOtherMachines || own === usual || !keepsEnough;
    if (keepsEnough) return false;
    throw restoreRefused(
      `this node has ${name}=${own}, so it would delete records that the old cluster kept with ${value}`,
      `Restore and start with --set ${name}=${value}. Change it when you have checked the records.`,
    );
  });
}

function keepsAsMuch(
  name: string,
  { own, old }: { readonly own: string; readonly old: string },
): boolean {
  if (name === "log.cleanup.policy") return old.includes(own);
  return own === "-1" || (old !== "-1" && Number(own) >= Number(old));
}
