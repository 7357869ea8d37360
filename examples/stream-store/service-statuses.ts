/** The status of each service, and since when it has it. The supervisor tells it to the page. */
import type { ServiceStatus, Status } from "./messages.ts";

/** Names of instances, such as `payments-2`. */
export interface Instances {
  /** Those that should run. */
  readonly wanted: Iterable<string>;
  /** Those that have a process. */
  readonly running: Iterable<string>;
  /** Those whose process has reported that it works. */
  readonly ready: ReadonlySet<string>;
}

/** `payments-2` is an instance of `payments`. */
export function serviceOf(instance: string): string {
  return instance.replace(/-\d+$/, "");
}

export function nextStatuses(
  before: Readonly<Record<string, ServiceStatus>>,
  instances: Instances,
): Record<string, ServiceStatus> {
  const [wanted, running] = [[...instances.wanted], [...instances.running]];
  const statusOf = (service: string): Status => {
    const isOwn = (instance: string): boolean => serviceOf(instance) === service;
    const live = running.filter((one) => isOwn(one) && wanted.includes(one));
    if (live.some((one) => instances.ready.has(one))) return "running";
    if (live.length > 0 && before[service]?.status !== "restarting") return "starting";
    if (wanted.some(isOwn)) return "restarting";
    return running.some(isOwn) ? "stopping" : "stopped";
  };
  const statuses = { ...before };
  for (const service of [...Object.keys(before), ...wanted.map(serviceOf)]) {
    const status = statusOf(service);
    if (status !== before[service]?.status) statuses[service] = { status, sinceMs: Date.now() };
  }
  return statuses;
}
