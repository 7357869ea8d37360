import { join } from "node:path";
import { compiled, here, must } from "../interop/cache.ts";
import { QUICK_JVM } from "../interop/jvm.ts";

/** The programs in `java/`, with the pom of their jars and their other classes. */
const programs = {
  AdminAnswers: { pom: "broker", uses: [] },
  Assignments: { pom: "broker", uses: [] },
  AwkwardTopics: { pom: "broker", uses: [] },
  ConfigDefinitions: { pom: "broker", uses: [] },
  Corpus: { pom: "broker", uses: ["Batches", "Filler"] },
  DirectoryContents: { pom: "broker", uses: [] },
  DirectoryWorkload: { pom: "broker", uses: [] },
  DynamicConfigs: { pom: "broker", uses: [] },
  StaticConfigs: { pom: "broker", uses: [] },
  StreamsResults: { pom: "streams", uses: [] },
} as const;

export type JavaProgram = keyof typeof programs;

export const JVM_OPTIONS: readonly string[] = [
  ...QUICK_JVM,
  `-Dlog4j2.configurationFile=${join(here, "java", "tools", "log4j2.properties")}`,
];

/** Compiles and runs a program. Each is compiled alone, so that a change in Kafka's classes breaks only their users. */
export async function runJava(program: JavaProgram, args: readonly string[]): Promise<void> {
  const { pom, uses } = programs[program];
  const sources = [program, ...uses].map((name) =>
    join(import.meta.dirname, "java", `${name}.java`),
  );
  const classPath = await compiled(`fixtures-${program}`, sources, pom);
  await must("java", [...JVM_OPTIONS, "-cp", classPath, program, ...args], {});
}
