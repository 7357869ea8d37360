/** The topics, schemas and ACLs that a start creates. A start without any loads none of the code for that. */
import type { Declaration } from "../../apply/declaration.ts";
import type { BrokerConfig } from "../../../server/config/broker-config.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import { usageProblem } from "../terminal/problem.ts";
import type { Terminal } from "../terminal/terminal.ts";
import type { StartOptions } from "./start-options.ts";

export const BROKERS_VARIABLE = "MOLDAU_APPLY_BROKERS";
/** With these variables and without `--apply`, a node creates nothing. */
export const NO_DECLARATION = { MOLDAU_APPLY: "", KAFKA_CREATE_TOPICS: "" } as const;

export interface StartDeclaration {
  readonly declaration: Declaration;
  /** The number of brokers in the whole cluster, if it is given. */
  readonly brokers: number | undefined;
  /** Whether the node is one of `moldau dev`. */
  readonly isDevelopment: boolean;
  /** A mistake in `KAFKA_CREATE_TOPICS` without a file, which stops only a new cluster. The declaration is then empty. */
  readonly mistake?: MoldauError;
}

/**
 * Reads the file of `--apply` or `MOLDAU_APPLY`, and `KAFKA_CREATE_TOPICS`; `undefined` without them. Throws for a
 * mistake in them if there is a file, and for ACLs that the node would not enforce.
 */
export async function readStartDeclaration(
  { env }: Terminal,
  options: StartOptions,
  config: BrokerConfig,
): Promise<StartDeclaration | undefined> {
  const file = options.apply ?? (env["MOLDAU_APPLY"]?.trim() || undefined);
  if (file === undefined && !env["KAFKA_CREATE_TOPICS"]?.trim()) return undefined;
  const [{ topicsOfVariable }, { checkTopicNames }] = await Promise.all([
    import("./create-topics-variable.ts"),
    import("../../apply/topic-names.ts"),
  ]);
  const inFile = file === undefined ? undefined : await readFile(file);
  const context = { brokers: brokersOf(env), isDevelopment: options.development };
  let declaration = inFile ?? { topics: [], subjects: [], principals: [] };
  try {
    const topics = [...declaration.topics, ...topicsOfVariable(env)];
    checkTopicNames(topics);
    declaration = { ...declaration, topics };
  } catch (thrown) {
    if (inFile !== undefined || !(thrown instanceof MoldauError)) throw thrown;
    return { ...context, declaration, mistake: thrown };
  }
  const [principal] = declaration.principals;
  const hasAuthorizer = config.get("authorizer.class.name") !== "";
  if (principal !== undefined && !options.development && !hasAuthorizer) {
    throw usageProblem(
      `${principal.where}: the file has ACLs, but the node has no authorizer that would enforce them`,
      "run moldau secure, set authorizer.class.name, or remove the ACLs from the file",
    );
  }
  return { ...context, declaration };
}

async function readFile(file: string): Promise<Declaration> {
  const [{ readDeclarationForStart }, { userFiles }] = await Promise.all([
    import("../../apply/read-declaration.ts"),
    import("../files/read-file.ts"),
  ]);
  return readDeclarationForStart(file, userFiles);
}

function brokersOf(env: Terminal["env"]): number | undefined {
  const text = env[BROKERS_VARIABLE]?.trim() ?? "";
  if (text === "") return undefined;
  if (/^[1-9]\d{0,5}$/.test(text)) return Number(text);
  throw usageProblem(`${BROKERS_VARIABLE} takes a number of brokers, not "${text}"`);
}

/** The options with the registry that declared schemas need. `moldau dev` turns it on, and `moldau start` asks for it. */
export function withNeededRegistry(
  options: StartOptions,
  declared: StartDeclaration | undefined,
  config: BrokerConfig,
): StartOptions {
  const subject = declared?.declaration.subjects[0];
  const address = options["schema-registry"];
  if (subject === undefined || (address ?? "off") !== "off") return options;
  if (!config.get("process.roles").includes("broker")) return options;
  if (options.development && address === undefined) {
    return { ...options, "schema-registry": options.port === 0 ? "0" : "on" };
  }
  throw usageProblem(
    `${subject.where}: the file has schemas, but the node has no schema registry`,
    "add --schema-registry on, or set MOLDAU_SCHEMA_REGISTRY to its address",
  );
}
