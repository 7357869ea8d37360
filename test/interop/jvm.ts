/**
 * Options for Java programs that run for seconds or minutes. The optimizing compiler, a parallel collector and the
 * verification of classes would take more processor time than the program itself. Benchmarks do not use them.
 */
export const QUICK_JVM: readonly string[] = [
  "-XX:+UseSerialGC",
  "-XX:TieredStopAtLevel=1",
  "-XX:+UnlockDiagnosticVMOptions",
  "-XX:-BytecodeVerificationRemote",
];
