import { addressText } from "../../../common/wire/address.ts";
import { paintFor, type Streams } from "../terminal/terminal.ts";

/** Facts about a running node, for the banner, the log and the ready file. */
export interface NodeFacts {
  readonly version: string;
  readonly pid: number;
  readonly clusterId: string;
  readonly nodeId: number;
  readonly dataDirectories: readonly string[];
  /** The bucket or folder of tiered storage; absent without one. */
  readonly tier?: string;
  /** The data is deleted when the node stops. */
  readonly isTemporary: boolean;
  /** Addresses for clients; none on a node that is only a controller. */
  readonly bootstrap: readonly { readonly host: string; readonly port: number }[];
  /** All nodes with their processes, if this one has started several. */
  readonly nodes?: readonly {
    readonly id: number;
    readonly pid: number;
    readonly monitor?: string;
  }[];
  /** Addresses for the other nodes of its quorum, for a node that is only a controller. */
  readonly controllers?: readonly { readonly host: string; readonly port: number }[];
  /** Properties of a client that may log in, for the commands to try next. */
  readonly clientConfig?: string | undefined;
  /** Address of its console; undefined without one. */
  readonly console?: string | undefined;
  /** Address of its schema registry; undefined without one. */
  readonly schemaRegistry?: string | undefined;
  /** Address of its probes and metrics; undefined without them. */
  readonly monitor?: string | undefined;
  /** Time from the start of the process until the broker was ready. */
  readonly readyMs: number;
}

/** The text on the terminal when the broker is ready: its addresses, what to try next, how to stop it. */
export function banner(terminal: Streams, facts: NodeFacts): string {
  const paint = paintFor(terminal, terminal.stdout);
  const line = (title: string, text: string, note = ""): string =>
    `  ${paint.dim(title.padEnd(9))} ${text}${note === "" ? "" : `  ${paint.dim(note)}`}\n`;
  const [first = { host: "localhost", port: 9092 }] = facts.bootstrap;
  // A client file has an address too, which may be that of the original if this node is a copy.
  const usual = isLocal(first.host) && first.port === 9092 && facts.clientConfig === undefined;
  const login = facts.clientConfig === undefined ? "" : ` --command-config ${facts.clientConfig}`;
  const where = `${usual ? "" : ` -b ${addressText(first)}`}${login}`;
  const command = commandOf(terminal);
  const data = facts.isTemporary ? "deleted when it stops" : facts.dataDirectories.join(", ");
  const addresses = facts.bootstrap.map((address, index) =>
    line(index === 0 ? "clients" : "", paint.cyan(addressText(address)), reachNote(address.host)),
  );
  const nodes =
    facts.nodes === undefined
      ? `node ${facts.nodeId}`
      : `nodes ${facts.nodes.map(({ id }) => id).join(", ")}`;
  const quorum = (facts.controllers ?? []).map((address) =>
    line("listens", paint.cyan(addressText(address)), "for brokers and other controllers"),
  );
  const next = [
    line("try", `echo hello | ${command} produce greetings${where} --create`),
    line("", `${command} consume greetings${where}`),
  ];
  return [
    "\n",
    `  ${paint.bold("Moldau")} ${facts.version} is ${paint.green(`ready in ${facts.readyMs} ms`)}` +
      ` ${paint.dim("(process start → first request)")}\n`,
    "\n",
    ...addresses,
    ...quorum,
    ...(facts.console === undefined
      ? []
      : [line("console", paint.cyan(facts.console), "topics, records, groups in a browser")]),
    ...(facts.schemaRegistry === undefined
      ? []
      : [line("schemas", paint.cyan(facts.schemaRegistry), "Avro, Protobuf and JSON Schema")]),
    ...(facts.nodes ?? [facts]).flatMap(({ monitor }) =>
      monitor === undefined
        ? []
        : [line("monitor", paint.cyan(monitor), "/livez, /readyz, /metrics")],
    ),
    line("cluster", facts.clusterId, nodes),
    line("data", data),
    ...(facts.tier === undefined ? [] : [line("tier", facts.tier)]),
    ...(quorum.length > 0 ? [] : next),
    line("stop", "Ctrl-C"),
    "\n",
  ].join("");
}

/** The command that starts this program: it depends on how npm was used. */
export function commandOf({ env }: Streams): string {
  // In a clone, `npm start` and `npm run moldau`.
  const script = env["npm_lifecycle_event"];
  if (script === "start" || script === "moldau") return "npm run -s moldau --";
  return env["npm_command"] === "exec" ? "npx moldau" : "moldau";
}

function isLocal(host: string): boolean {
  return host === "localhost" || host === "::1" || host.startsWith("127.");
}

function reachNote(host: string): string {
  return isLocal(host) ? "from this machine" : "from machines that resolve this name";
}
