/** Counts everything in the heap by the field that holds it, so that a new table needs no entry in any list. */
import { Session } from "node:inspector/promises";
import { types } from "node:util";
import { promisesSettled } from "../../src/common/platform/simulated/clock.ts";
import { liveMemory } from "../../src/common/core/live-memory.fixture.ts";
import { Census } from "./census.ts";
import { HeapGraph, type Edge } from "./heap-graph.ts";

type Table = ReadonlyMap<unknown, unknown> | ReadonlySet<unknown> | readonly unknown[];

/** Objects of these classes are part of the field that refers to them. */
const CONTAINERS =
  /^(Object$|Array|(Weak)?(Map|Set)$|Promise$|(Async)?Generator$|Buffer$|\w+\d+Array$|system |\{|Timeline\w|(ArrayMap|BitmapIndexed|HashArrayMap|HashCollision|Value)Node$|\w+Table$)/;
/** The compiler's data grow while it warms up. */
const COMPILER_TYPES = new Set(["code", "object shape"]);
/** The simulator stands for the machines. Its files and objects have their own census. */
const SIMULATOR = /^Sim[A-Z]|^(NameJournal|Machine|DiskFaults)\b/;
/** A plain object with more properties is a table. */
const FIELDS_MAX = 24;
/** A finalizer may release objects that have finalizers. */
const FINALIZER_ROUNDS = 3;
const BUFFER_UNIT_BYTES = 16 * 1024;

/** All maps, sets and arrays. A snapshot does not have their sizes, and omits small integers in them. */
class AllTables {
  tables: Table[] = [];

  keepTables(objects: readonly unknown[]): void {
    this.tables = objects.filter(
      (one): one is Table => Array.isArray(one) || types.isMap(one) || types.isSet(one),
    );
  }

  /** Returns the number of rows of each table. */
  async find(): Promise<Uint32Array> {
    const session = new Session();
    session.connect();
    Reflect.set(globalThis, AllTables.name, this);
    const { result } = await session.post("Runtime.evaluate", { expression: "Object.prototype" });
    const { objects } = await session.post("Runtime.queryObjects", {
      prototypeObjectId: result.objectId!,
    });
    await session.post("Runtime.callFunctionOn", {
      objectId: objects.objectId,
      functionDeclaration: `function () { ${AllTables.name}.keepTables(this); }`,
    });
    session.disconnect();
    return Uint32Array.from(this.tables, rowsOf);
  }
}

function rowsOf(table: Table): number {
  return "size" in table ? table.size : table.length;
}

type LabelOf = (text: string) => number | undefined;

export interface HeapCensus {
  /** The rows of tables and the sizes of buffers by their owners, and the objects by their classes. */
  readonly counts: Census;
  /** How many different labels the strings at each path have. */
  readonly labels: Census;
}

/** The last field of a class or variable of a closure on the shortest path to an object. */
interface Owner {
  readonly name: string;
  readonly parent?: Owner;
}

/** Nothing else may run meanwhile. */
export async function countHeap(labelOf: LabelOf): Promise<HeapCensus> {
  for (let round = 0; round < FINALIZER_ROUNDS; round++) {
    liveMemory();
    await promisesSettled();
  }
  const all = new AllTables();
  const rows = await all.find();
  const graph = await HeapGraph.take();
  all.tables = [];
  return censusOf(graph, rows, labelOf);
}

function censusOf(graph: HeapGraph, rows: Uint32Array, labelOf: LabelOf): HeapCensus {
  const { owners, tableList } = ownersOf(graph);
  const counts = new Census();
  const labels = new Census();
  const seen = new Set<string>();
  for (const { type, name, to } of graph.edgesOf(tableList)) {
    const owner = owners.get(to)?.name;
    if (type !== "element" || owner === undefined || SIMULATOR.test(owner)) continue;
    counts.add(`rows of ${owner}`, rows[Number(name)]);
  }
  for (const [node, owner] of owners) {
    const [type, name] = [graph.typeOf(node), graph.nameOf(node)];
    const hasClass = isInstance(graph, node);
    if (owner.parent === undefined || SIMULATOR.test(hasClass ? name : owner.name)) continue;
    if (hasClass) counts.add(`instances of ${name}`);
    else if (type === "closure") counts.add(`functions named "${name}"`);
    else if (name === "system / JSArrayBufferData")
      counts.add(`16 KiB of buffers in ${owner.name}`, graph.bytesOf(node) / BUFFER_UNIT_BYTES);
    else if (name === "Promise" || name === "Object") counts.add(`${name}s in ${owner.name}`);
    const edges = graph.edgesOf(node).filter((edge) => edge.type !== "weak");
    if (name === "Object" && edges.length > FIELDS_MAX)
      counts.add(`rows of ${owner.name}`, edges.length);
    for (const edge of edges) {
      const label = graph.typeOf(edge.to) === "string" ? labelOf(graph.nameOf(edge.to)) : undefined;
      if (label === undefined) continue;
      const path = pathOf(ownerBehind(graph, node, edge, owner));
      if (!seen.has(`${label} ${path}`)) labels.add(path);
      seen.add(`${label} ${path}`);
    }
  }
  return { counts, labels };
}

function isInstance(graph: HeapGraph, node: number): boolean {
  return graph.typeOf(node) === "object" && !CONTAINERS.test(graph.nameOf(node));
}

function ownersOf(graph: HeapGraph): { owners: Map<number, Owner>; tableList: number } {
  const owners = new Map<number, Owner>([[0, { name: "the process" }]]);
  let tableList = 0;
  for (const [node, owner] of owners) {
    const name = graph.nameOf(node);
    for (const edge of graph.edgesOf(node)) {
      if (name === AllTables.name && edge.name === "tables") tableList = edge.to;
      if (name === AllTables.name || name === Census.name) continue;
      if (edge.type === "weak" || edge.name === "__proto__" || owners.has(edge.to)) continue;
      // The value in a weak map belongs to its key.
      if (graph.typeOf(node) === "array" && String(edge.name).includes("in WeakMap")) continue;
      if (COMPILER_TYPES.has(graph.typeOf(edge.to))) continue;
      owners.set(edge.to, ownerBehind(graph, node, edge, owner));
    }
  }
  return { owners, tableList };
}

function ownerBehind(graph: HeapGraph, node: number, edge: Edge, parent: Owner): Owner {
  if (edge.type === "context") return { name: String(edge.name), parent };
  // Leader epochs may grow for ever, so they must not hide the growth of the rest of an inventory.
  if (edge.name === "epochs" && parent.name === "Inventory.#entries")
    return { name: "InventoryEntry.epochs", parent };
  if (!isInstance(graph, node)) return parent;
  const field = edge.type === "property" ? edge.name : "(internal)";
  const name = `${graph.nameOf(node)}.${field}`;
  // Both maps have the same topics, and the shorter path to a topic changes by chance.
  return { name: name.replace(/^(MetadataImage\.topics)By(Id|Name)$/, "$1"), parent };
}

function pathOf({ name, parent }: Owner): string {
  return parent === undefined || parent.name.startsWith("ModuleWrap")
    ? name
    : `${pathOf(parent)} > ${name}`;
}
