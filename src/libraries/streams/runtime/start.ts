import { withGrant } from "../../client/errors/errors.ts";
import type { Kafka } from "../../client/kafka.ts";
import { isObject } from "../../client/options/kinds.ts";
import { invalidArgument } from "../../client/options/options.ts";
import { prepareProgram, type PrepareOptions } from "../manifest/prepare.ts";
import { permissionsOf } from "../manifest/program-permissions.ts";
import { TakeoverDeferred } from "../manifest/takeover.ts";
import { openEndpoint, type Endpoint } from "../queries/endpoint.ts";
import type { TableQueries } from "../queries/queries.ts";
import { GroupHandover } from "../starts/handover.ts";
import { instanceState } from "../state/instance-state.ts";
import { openMemoryState, openStateFolder } from "../state/sqlite-folder.ts";
import type { InstanceState } from "../state/state.ts";
import { StatusPublisher } from "../status/status-publisher.ts";
import type { Plan } from "../topology/plan.ts";
import { transactionalIdOf } from "./committer.ts";
import { ASSIGNOR } from "./group/assign-tasks.ts";
import { Instance } from "./instance.ts";
import { keptTasks } from "./layout.ts";
import { startOptions, type Settings, type StartOptions } from "./options.ts";
import { Readiness } from "./readiness.ts";
import { Supervisor, type OpenedParts } from "./supervisor.ts";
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
  /**
   * Whether the instance has the state to take over from the others, for a readiness probe. The first call begins to
   * load that state. Once it is true, it stays true until the instance closes or fails.
   */
  isReady(): boolean;
  /** Resolves when `isReady()` is true. Rejects with the instance's error, or with `CANCELLED` if it is closed. */
  ready(): Promise<void>;
}

/** Starts an instance. Resolves when its global tables are loaded and its first tasks are restored. */
export async function startStreams(
  plan: Plan,
  kafka: Kafka,
  options?: StartOptions,
): Promise<Running> {
  const settings = startOptions.read(options);
  if (settings.loadFirst && settings.folder === undefined) {
    throw invalidArgument({
      message: "loadFirst needs a folder",
      remedy: "Set folder. It may be a temporary directory.",
    });
  }
  let state = await openState(plan, kafka, settings);
  const handover = new GroupHandover(settings.sessionTimeoutMs);
  let endpoint: Endpoint | undefined;
  try {
    if (settings.endpoint !== undefined)
      endpoint = await openEndpoint(kafka.cluster, plan.name, settings.endpoint);
    const open = async (opened: InstanceState, more?: PrepareOptions): Promise<OpenedParts> => {
      const transactionalId = transactionalIdOf(plan.name, opened);
      const instance = { ...settings, assignor: ASSIGNOR, transactionalId };
      const call = { ...settings, instance, ...more };
      const program =
        plan.stages.length === 0 ? undefined : await prepareProgram(kafka, plan, call);
      const placed = program?.plan ?? plan;
      const globals = await findGlobalSources(kafka, placed, call.signal, (store) =>
        program?.changelogOf(store),
      );
      return { kafka, plan: placed, settings, state: opened, program, globals };
    };
    const parts = await open(state, { handover, defersTakeover: settings.loadFirst }).catch(
      async (thrown: unknown) => {
        if (!(thrown instanceof TakeoverDeferred)) throw thrown;
        await loadKeptState({ kafka, settings, state }, thrown);
        state = await openState(plan, kafka, settings);
        return open(state, { handover });
      },
    );
    const supervisor = new Supervisor(parts, endpoint, async ({ source }, signal) => {
      const reopened = await openState(plan, kafka, settings);
      return open(reopened, { signal, misplacedSource: source }).catch(async (thrown: unknown) => {
        await reopened.close();
        throw thrown;
      });
    });
    return await run(supervisor);
  } catch (thrown) {
    await Promise.allSettled([handover.end(), endpoint?.close(), state.close()]);
    throw withGrant(thrown, permissionsOf(plan));
  }
}

/** Fills the folder and closes it. The old version notices nothing, because this instance stays out of the group. */
async function loadKeptState(
  parts: Pick<OpenedParts, "kafka" | "settings" | "state">,
  { plan, kept }: TakeoverDeferred,
): Promise<void> {
  const { kafka, settings } = parts;
  kafka.cluster.logger.info("loading the state before the previous version is stopped", {
    program: plan.name,
  });
  const instance: Instance = new Instance({
    ...parts,
    plan,
    program: undefined,
    kept: keptTasks(plan, kept),
    globals: await findGlobalSources(
      kafka,
      plan,
      settings.signal,
      (store) => kept.get(store)?.changelog,
    ),
    readiness: new Readiness(settings),
    endpoint: undefined,
    onTurn: () => publisher.reportProgress(),
    onStopped: (cause) => publisher.close(cause),
  });
  const publisher = new StatusPublisher(instance, settings.commitMs);
  const dependents = kafka.cluster.dependents.add(instance);
  try {
    await instance.start();
    await instance.close();
    await instance.ended;
  } finally {
    dependents.delete(instance);
  }
}

async function run(supervisor: Supervisor): Promise<Running> {
  const { queries } = supervisor;
  await supervisor.started;
  return {
    ended: supervisor.ended,
    get: queries.get.bind(queries),
    all: queries.all.bind(queries),
    windows: queries.windows.bind(queries),
    watch: queries.watch.bind(queries),
    isReady: () => supervisor.isReady(),
    ready: () => supervisor.ready(),
    status: () => supervisor.status(),
    close: () => supervisor.close(),
    [Symbol.asyncDispose]: () => supervisor.close(),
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
  const onDiscard = (message: string, isReset = false): void =>
    cluster.logger[isReset ? "info" : "warn"](message, { program });
  const folder =
    typeof given === "string" ? await openStateFolder({ path: given, program, onDiscard }) : given;
  return instanceState({ folder, clock, cacheBytes, onDiscard });
}
