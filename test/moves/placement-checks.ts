import { storedBytes } from "./data-checks.ts";
import { RECORD_BYTES } from "./model.ts";
import type { Partition, Site } from "./site.ts";
import { check } from "./violation.ts";

const TOLERANCE = 0.1;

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

/**
 * Tries every single move to one of the receivers. None may help a broker that is over 10 % from the mean, unless it
 * costs a rack or takes one of its two brokers across the mean.
 */
export function checkEven(site: Site, receivers: readonly number[]): void {
  const loads = new Map(site.brokers.map((id) => [id, bytesOn(site, id)]));
  const mean = [...loads.values()].reduce((sum, bytes) => sum + bytes, 0) / loads.size;
  const shown = Array.from(loads, ([id, bytes]) => `${id}: ${bytes}`).join(", ");
  site.note("checks of evenness", shown);
  for (const { name, replicas } of site.partitions()) {
    for (const from of replicas) {
      const bytes = storedBytes(site, from, name).length;
      for (const to of receivers.filter((id) => !replicas.includes(id))) {
        const [excess, lack] = [loads.get(from)! - mean, mean - loads.get(to)!];
        const distance = receivers.includes(from) ? Math.max(excess, lack) : lack;
        const moved = replicas.map((id) => (id === from ? to : id));
        const helps =
          distance > TOLERANCE * mean &&
          bytes >= RECORD_BYTES &&
          bytes <= Math.min(excess, lack) &&
          countRacks(site, moved) >= countRacks(site, replicas);
        check(
          "even",
          !helps,
          `${name} (${bytes} bytes) could move from ${from} to ${to}: ${shown}`,
        );
      }
    }
  }
}
