import { json } from "node:stream/consumers";
import { getHeapSnapshot } from "node:v8";

interface Snapshot {
  readonly snapshot: {
    readonly meta: {
      readonly node_fields: readonly string[];
      readonly node_types: readonly [readonly string[]];
      readonly edge_types: readonly [readonly string[]];
    };
  };
  readonly nodes: readonly number[];
  readonly edges: readonly number[];
  readonly strings: readonly string[];
}

export interface Edge {
  readonly type: string;
  /** A property, a variable, or the index of an element. */
  readonly name: string | number;
  readonly to: number;
}

/** An edge has a type, a name and a target. */
const EDGE_FIELDS = 3;

/** The objects of this process and their references, from a heap snapshot. A node is a number, and 0 is the root. */
export class HeapGraph {
  readonly #data: Snapshot;
  readonly #fields: readonly string[];
  readonly #firstEdges: Uint32Array;

  private constructor(data: Snapshot) {
    this.#data = data;
    this.#fields = data.snapshot.meta.node_fields;
    const count = data.nodes.length / this.#fields.length;
    this.#firstEdges = new Uint32Array(count + 1);
    for (let node = 0; node < count; node++) {
      const length = this.#field(node, "edge_count") * EDGE_FIELDS;
      this.#firstEdges[node + 1] = this.#firstEdges[node]! + length;
    }
  }

  static async take(): Promise<HeapGraph> {
    return new HeapGraph((await json(getHeapSnapshot())) as Snapshot);
  }

  typeOf(node: number): string {
    return this.#data.snapshot.meta.node_types[0][this.#field(node, "type")]!;
  }

  /** The class of an object, the name of a function, or the content of a string. */
  nameOf(node: number): string {
    return this.#data.strings[this.#field(node, "name")]!;
  }

  bytesOf(node: number): number {
    return this.#field(node, "self_size");
  }

  edgesOf(node: number): Edge[] {
    const { edges, strings, snapshot } = this.#data;
    const found: Edge[] = [];
    for (let at = this.#firstEdges[node]!; at < this.#firstEdges[node + 1]!; at += EDGE_FIELDS) {
      const type = snapshot.meta.edge_types[0][edges[at]!]!;
      const label = edges[at + 1]!;
      const name = type === "element" || type === "hidden" ? label : strings[label]!;
      found.push({ type, name, to: edges[at + 2]! / this.#fields.length });
    }
    return found;
  }

  #field(node: number, name: string): number {
    return this.#data.nodes[node * this.#fields.length + this.#fields.indexOf(name)]!;
  }
}
