import { followRecipe } from "../docs/recipes.fixture.ts";
import type { Machines } from "./machines.fixture.ts";
import { jsonLines } from "./moldau.fixture.ts";

export const SEGMENT = "/data/orders-0/00000000000000000000.log";
export const ACCEPT = "topic accept-loss orders --partition 0";
export const ALONE = [
  "controller.quorum.voters=1@one:9093",
  "default.replication.factor=1",
  "min.insync.replicas=1",
];

export async function fill(machines: Machines): Promise<void> {
  await machines.ok("topic create orders -p 1 -c flush.messages=1");
  for (const value of ["first", "second", "third", "fourth"])
    await machines.ok(`produce orders ${value}`);
}

export function flip(machines: Machines, id: number, text: string, path = SEGMENT): void {
  const disk = machines.diskOf(id);
  disk.flipBits(path, disk.readWritten(path).indexOf(text), 1);
}

export async function values(machines: Machines): Promise<string> {
  const records = await machines.lines("consume orders --from earliest -e -o ndjson");
  return records.map(({ offset, value }) => `${String(offset)}:${String(value)}`).join(" ");
}

export async function health(machines: Machines, ...flags: string[]): Promise<string> {
  const checks = jsonLines((await machines.run(["cluster", "health", ...flags])).stdout);
  const { status, detail, problems } = checks.find(({ check }) => check === "damage")!;
  return [status, detail, problems].flat().join(": ");
}

export function follow(machines: Machines, recipe: string): Promise<string> {
  return followRecipe(recipe, 0, (command) => machines.ok(command.split(" ").slice(1)));
}
