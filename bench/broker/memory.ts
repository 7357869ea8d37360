import { spawn } from "node:child_process";
import { once } from "node:events";
import { totalmem } from "node:os";

/** Fills its memory, says so, and exits with its parent. */
const PROGRAM = `
globalThis.parts = Array.from({ length: Number(process.argv[1]) / 1e8 }, () => Buffer.alloc(1e8, 1));
console.log("full");
process.stdin.resume();
`;

/** Leaves only so much of the machine's memory to all other programs and the page cache. The machine must have no swap. */
export async function occupyMemory(leftBytes: number): Promise<Disposable> {
  const child = spawn(process.execPath, ["-e", PROGRAM, String(totalmem() - leftBytes)], {
    stdio: ["pipe", "pipe", "inherit"],
    // Huge pages need fewer page faults.
    env: { ...process.env, GLIBC_TUNABLES: "glibc.malloc.hugetlb=1" },
  });
  await Promise.race([once(child.stdout, "data"), once(child, "exit")]);
  if (child.exitCode !== null || child.signalCode !== null)
    throw new Error("the memory could not be occupied");
  return { [Symbol.dispose]: () => void child.kill() };
}

/**
 * Fills and frees memory. A virtual machine may return free pages to its host after two seconds, and whoever uses one of them
 * first then pays for it.
 */
export function useFreeMemory(bytes: number): void {
  Buffer.allocUnsafeSlow(bytes).fill(1).buffer.transfer(0);
}
