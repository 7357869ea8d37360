import { join } from "node:path";
import { compiled, here } from "../../test/interop/cache.ts";

/** The arguments of `java` that run a program of `programs/`, which is compiled into its own folder of the cache. */
export async function javaArgs(mainClass: string): Promise<string[]> {
  const source = join(import.meta.dirname, "programs", `${mainClass}.java`);
  const logging = `-Dlog4j2.configurationFile=${join(here, "java", "tools", "log4j2.properties")}`;
  return [logging, "-cp", await compiled(`java-pauses-${mainClass}`, source), mainClass];
}
