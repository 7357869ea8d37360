import type { Kafka } from "../../client/kafka.ts";
import { createLogger } from "../../client/logger.ts";
import { isObject } from "../../client/options/kinds.ts";
import { invalidArgument } from "../../client/options/options.ts";
import { silentLogger } from "../../logging/logger.ts";
import { prepareProgram } from "../manifest/prepare.ts";
import { openEndpoint, type Endpoint } from "../queries/endpoint.ts";
import { Queries, type TableQueries } from "../queries/queries.ts";
import { instanceState } from "../state/instance-state.ts";
import { openMemoryState, openStateFolder } from "../state/sqlite-folder.ts";
import type { InstanceState } from "../state/state.ts";
import { StatusPublisher } from "../status/status-publisher.ts";
import type { Plan } from "../topology/plan.ts";
import { Instance, type InstanceParts } from "./instance.ts";
import { startOptions, type Settings, type StartOptions } from "./options.ts";
import { findGlobalSources } from "./tasks/global-sources.ts";

export type { StartOptions };

/** A running instance of a stream program. It waits indefinitely for unavailable brokers. */
export interface Running extends TableQueries, AsyncDisposable {
  /** Resolves when the instance is closed. Rejects with the error that has stopped it, which also goes to the client's logger. */
  readonly ended: Promise<void>;
  /** The tasks of this instance, with their lag and state, and the counters of its steps. */
  status(): ReturnType<StatusPublisher["status"]>;
  /**
   * Commits what has been processed, and hands the tasks over to the other instances. Closing the client does
   * this too.
   */
  close(): Promise<void>;
}

/** Starts an instance. Resolves when its global tables are loaded and its first tasks are restored. */
export async function startStreams(
  plan: Plan,
  kafka: Kafka,
  options?: StartOptions,
): Promise<Running> {
  const settings = startOptions.read(options);
  const { signal } = settings;
  const state = await openState(plan, kafka, settings);
  let endpoint: Endpoint | undefined;
  try {
    if (settings.endpoint !== undefined)
      endpoint = await openEndpoint(kafka.cluster, plan.name, settings.endpoint);
    const program =
      plan.stages.length === 0 ? undefined : await prepareProgram(kafka, plan, settings);
    const globals = await findGlobalSources(kafka, plan, signal);
    return await run({ kafka, plan, settings, state, program, globals }, endpoint);
  } catch (thrown) {
    await Promise.allSettled([endpoint?.close(), state.close()]);
    throw thrown;
  }
}

async function run(
  parts: Omit<InstanceParts, "endpoint" | "onStopped">,
  endpoint: Endpoint | undefined,
): Promise<Running> {
  const instance: Instance = new Instance({
    ...parts,
    endpoint: endpoint?.address,
    onStopped: (cause) => Promise.allSettled([queries.close(cause), publisher.close(cause)]),
  });
  const queries = new Queries(instance, endpoint);
  const publisher = new StatusPublisher(instance, parts.settings.commitMs);
  await instance.start();
  let isReported = parts.kafka.cluster.logger !== silentLogger;
  // Otherwise a program that has no logger and does not await `ended` would stop silently.
  instance.ended.catch((error: unknown) => {
    if (isReported) return;
    const fields = { program: parts.plan.name, error };
    createLogger({ level: "error" }).error("a stream program has stopped", fields);
  });
  return {
    get ended() {
      isReported = true;
      return instance.ended;
    },
    get: queries.get.bind(queries),
    all: queries.all.bind(queries),
    windows: queries.windows.bind(queries),
    watch: queries.watch.bind(queries),
    status: () => publisher.status(),
    close: () => instance.close(),
    [Symbol.asyncDispose]: () => instance.close(),
  };
}

async function openState(
  { name: program }: Plan,
  { cluster }: Kafka,
  settings: Settings,
): Promise<InstanceState> {
  const { clock, random } = cluster.platform;
  const { folder: given = await openMemoryState(random.bytes(12).toString("hex")), cacheBytes } =
    settings;
  if (typeof given === "string" ? given === "" : !(isObject(given) && "instanceId" in given)) {
    throw invalidArgument({
      message: "folder must be a path",
      remedy: "Give the path as a string, or leave it out to keep the state in memory.",
    });
  }
  const onDiscard = (message: string): void => cluster.logger.warn(message, { program });
  const folder =
    typeof given === "string" ? await openStateFolder({ path: given, program, onDiscard }) : given;
  return instanceState({ folder, clock, cacheBytes, onDiscard });
}
