import { createHash } from "node:crypto";
import { readFileSync, readlinkSync } from "node:fs";
import { createServer } from "node:net";
import { hostname } from "node:os";
import process from "node:process";
import type { MachineLocks } from "../../machine-locks.ts";

/** Some versions of Node pad a shorter address with zeros and others do not, which would give one name two locks. */
const ADDRESS_BYTES = 108;

/**
 * Linux's abstract sockets. They need no file, and belong to a network namespace, which a pod keeps when its container restarts.
 * Child processes do not inherit them.
 */
export const nodeMachineLocks: MachineLocks = {
  scope() {
    // Other runtimes bind sockets in their own ways, and Deno would ask for permissions.
    const isNode = !("bun" in process.versions || "deno" in process.versions);
    if (process.platform !== "linux" || !isNode) return undefined;
    try {
      const boot = readFileSync("/proc/sys/kernel/random/boot_id", "utf8");
      const place = `${boot} ${readlinkSync("/proc/self/ns/net")} ${hostname()}`;
      return createHash("sha256").update(place).digest("base64url");
    } catch {
      return undefined;
    }
  },

  take(name) {
    const path = `\0moldau/${name}`.padEnd(ADDRESS_BYTES, ".");
    const server = createServer({ pauseOnConnect: true }, (socket) => socket.destroy());
    server.on("error", () => undefined);
    try {
      // Without `exclusive`, the primary process of `node:cluster` would hold the lock.
      server.listen({ path, exclusive: true }).unref();
    } catch {
      return undefined;
    }
    return server.listening ? () => void server.close() : undefined;
  },
};
