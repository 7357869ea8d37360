/** Reads the command line of the Stream Store. After `--help` or a mistake, the process exits. */
import { parseArgs } from "node:util";

const HELP = `Usage: npm run stream-store -- [OPTIONS]

Start three brokers and the services of a small shop. Ctrl-C stops everything.

  --port PORT             port of the shop's page (default: 8090)
  --orders-per-second N   usual traffic (default: 5)
  --data FOLDER           keep the data for the next start
  --bootstrap HOST:PORT   use this cluster instead of starting brokers

For the shop's own brokers:
  --brokers N             number of brokers (default: 3)
  --broker-port PORT      port of the first broker (default: 9092)
  --console-port PORT     port of the console (default: 8080)
  --tier BUCKET           bucket or folder for older records and the backup`;

const PORT_MAX = 65_535;
const BROKERS_MAX = 99;
export const TRAFFIC_MAX = 1000;
const FOR_OWN_BROKERS = ["brokers", "broker-port", "console-port", "tier"] as const;
const text = { type: "string" } as const;

export function readOptions(): ReturnType<typeof parse> {
  try {
    return parse();
  } catch (thrown) {
    console.error(
      `${(thrown as Error).message}\nnpm run stream-store -- --help lists the options.`,
    );
    return process.exit(2);
  }
}

function parse() {
  const { values } = parseArgs({
    options: {
      help: { type: "boolean", short: "h" },
      port: text,
      "orders-per-second": text,
      data: text,
      bootstrap: text,
      brokers: text,
      "broker-port": text,
      "console-port": text,
      tier: text,
    },
  });
  if (values.help === true) {
    console.log(HELP);
    process.exit(0);
  }
  const { bootstrap, data, tier } = values;
  const unused = FOR_OWN_BROKERS.find((name) => bootstrap !== undefined && name in values);
  if (unused !== undefined)
    throw new Error(
      `--${unused} is for the brokers of the shop, so it does not go with --bootstrap.`,
    );
  const numberOf = (name: keyof typeof values, min: number, max: number): number | undefined => {
    if (values[name] === undefined) return undefined;
    const value = /^\d+$/.test(String(values[name])) ? Number(values[name]) : Number.NaN;
    if (value >= min && value <= max) return value;
    throw new Error(`--${name} takes a whole number from ${min} to ${max}.`);
  };
  return {
    bootstrap,
    data,
    tier,
    port: numberOf("port", 0, PORT_MAX) ?? 8090,
    perSecond: numberOf("orders-per-second", 0, TRAFFIC_MAX) ?? 5,
    brokers: numberOf("brokers", 1, BROKERS_MAX) ?? 3,
    brokerPort: numberOf("broker-port", 0, PORT_MAX) ?? 9092,
    consolePort: numberOf("console-port", 0, PORT_MAX),
  };
}
