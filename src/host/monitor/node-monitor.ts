import type { HostPlatform } from "../../platform/host-platform.ts";
import type { RunningNode } from "../../server/node.ts";
import { Readiness } from "./readiness.ts";

const STARTING = "the node is starting";

/** The readiness and the metrics of one node, from before its start until after its stop. */
export class NodeMonitor {
  readonly #platform: HostPlatform;
  #readiness: Readiness | undefined;
  #hasStarted = false;

  constructor(platform: HostPlatform) {
    this.#platform = platform;
  }

  /** For `NodeOptions.onOpen`. */
  watch(node: RunningNode): void {
    this.#readiness = new Readiness(node.state);
  }

  /** The host has done its own part of the start, such as storing the first users. */
  started(): void {
    this.#hasStarted = true;
  }

  /** Why the node is not ready; `undefined` if it is. */
  whyNotReady(): string | undefined {
    return this.#readiness?.whyNot() ?? (this.#hasStarted ? undefined : STARTING);
  }

  /** The metrics in Prometheus' text format. */
  scrape(): Promise<string> {
    const ready = this.whyNotReady() === undefined ? 1 : 0;
    const started = this.#platform.processMeter.startedMs / 1000;
    return Promise.resolve(`moldau_node_ready ${ready}\nprocess_start_time_seconds ${started}\n`);
  }

  close(): void {
    this.#readiness?.close();
  }
}
