/**
 * The cordon of a broker that is being emptied. It is `*`, unless the operator has cordoned single directories at run
 * time. Then it lists those, followed by all directories: brokers ignore the duplicates, and a later command can
 * restore the operator's list from them.
 */
import { listOf, storedValueOf, type BrokerState } from "./observation.ts";

export const CORDONED_LOG_DIRS = "cordoned.log.dirs";
export const CORDON_SETTINGS: readonly string[] = [CORDONED_LOG_DIRS, "log.dirs", "log.dir"];

type Settings = Pick<BrokerState, "settings">;

export function isWhollyCordoned(broker: Settings): boolean {
  const cordoned = listOf(broker.settings?.get(CORDONED_LOG_DIRS)?.value);
  const paths = pathsOf(broker);
  return (
    cordoned.includes("*") || (paths.length > 0 && paths.every((path) => cordoned.includes(path)))
  );
}

/** Whether the broker has the cordon that a removal sets. */
export function hasRemovalCordon(broker: Settings): boolean {
  return storedEntries(broker).includes("*") || uncordonedValue(broker) !== null;
}

/** The value that cordons the whole broker. */
export function cordonedValue(broker: Settings): string {
  const own = storedEntries(broker);
  return own.length === 0 ? "*" : [...own, ...pathsOf(broker)].join();
}

/** The value from before the removal; null if the broker had none. */
export function uncordonedValue(broker: Settings): string | null {
  const entries = storedEntries(broker);
  const paths = pathsOf(broker);
  const own = entries.slice(0, -paths.length);
  return own.length > 0 && entries.slice(own.length).join() === paths.join() ? own.join() : null;
}

/** The broker after the cordon of its removal is lifted. */
export function withoutRemovalCordon(broker: BrokerState): BrokerState {
  const inFile = broker.settings
    ?.get(CORDONED_LOG_DIRS)
    ?.synonyms.find(({ source }) => source === "static");
  const kept = listOf(uncordonedValue(broker) ?? inFile?.value);
  const logDirs = broker.logDirs?.map((dir) => ({ ...dir, isCordoned: kept.includes(dir.path) }));
  return { ...broker, isCordoned: kept.includes("*"), logDirs: logDirs ?? null };
}

function storedEntries({ settings }: Settings): string[] {
  return listOf(storedValueOf(settings?.get(CORDONED_LOG_DIRS)));
}

function pathsOf({ settings }: Settings): string[] {
  return listOf(settings?.get("log.dirs")?.value ?? settings?.get("log.dir")?.value);
}
