/** A thread that runs the seeds of `seed-tests.ts`, and answers each with its result. */
import { parentPort } from "node:worker_threads";
import { runSeed } from "./simulation.ts";

/** A message to this thread. */
export interface SeedOrder {
  readonly seed: number;
  readonly nodes: number;
  readonly steps: number;
}

parentPort?.on("message", ({ seed, nodes, steps }: SeedOrder) => {
  void runSeed(seed, { nodes, steps }).then((result) => parentPort?.postMessage(result));
});
