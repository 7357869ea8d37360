import { storedBytes } from "./data-checks.ts";
import type { Partition, Site } from "./site.ts";
import { check } from "./violation.ts";

export function countRacks(site: Site, brokers: readonly number[]): number {
  return new Set(brokers.map((id) => site.rackOf(id))).size;
}

export function bytesOn(site: Site, id: number): number {
  return site
    .partitions()
    .filter(({ replicas }) => replicas.includes(id))
    .reduce((sum, { name }) => sum + storedBytes(site, id, name).length, 0);
}

export function checkEmpty(site: Site, id: number): void {
  const left = site.partitions().filter(({ replicas }) => replicas.includes(id));
  const names = left.map(({ name }) => name).join(", ");
  check("true-report", left.length === 0, `broker ${id} still has ${names}`);
}

export function checkArrived(partitions: readonly Partition[]): void {
  const moving = partitions.find(({ isMoving }) => isMoving);
  check("true-report", moving === undefined, `${moving?.name} still moves`);
}

/** No partition has given up a rack that it could keep, and each further replica is in a further rack if there is one. */
export function checkRacks(
  site: Site,
  before: readonly Partition[],
  usable: readonly number[],
): void {
  for (const { name, replicas } of site.partitions()) {
    const old = before.find((partition) => partition.name === name);
    if (old === undefined || old.isMoving) continue;
    const added = Math.max(0, replicas.length - old.replicas.length);
    const wanted =
      countRacks(site, replicas.length < old.replicas.length ? old.isr : old.replicas) + added;
    const possible = Math.min(wanted, replicas.length, countRacks(site, usable));
    const finding = `${name} went from ${old.replicas.join()} to ${replicas.join()}, but can have ${possible} racks`;
    check("racks", countRacks(site, replicas) >= possible, finding);
  }
}
