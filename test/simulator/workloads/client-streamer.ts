import { throwOnError, KafkaError } from "../../../src/libraries/client/errors/errors.ts";
import type { Timer } from "../../../src/common/platform/clock.ts";
import {
  streamsGroupHeartbeatRequest,
  streamsGroupHeartbeatResponse,
  type StreamsGroupHeartbeatRequestInput,
} from "../../../src/common/protocol/messages/streams-group-heartbeat.ts";
import type { ValueOf } from "../../../src/common/protocol/schema.ts";
import { apiCall } from "../../../src/common/wire/api-call.ts";
import { STREAMS_SESSION_MS } from "../knobs/streams-settings.ts";
import { ClientActor, type ClientSession } from "./client-actor.ts";
import type { Scene } from "./scene.ts";
import { topology } from "./streams-application.ts";

const STREAMS_GROUP = "counting";
const JOIN_EPOCH = 0;
const LEAVE_EPOCH = -1;
const LEAVE_STATIC_EPOCH = -2;
/** Longer than a session: a member that does not hear of a revocation gives up its tasks before. */
const REBALANCE_MS = 2 * STREAMS_SESSION_MS;
const REVOKE_MS_MAX = 500;
const RETRY_MS = 200;
/** Far shorter than a session: the member goes on after a lost response. */
const REQUEST_MS_MAX = 500;
const LEAVE_PROBABILITY = 0.05;
const LOSS_PROBABILITY = 0.3;
const AWAY_MS_MAX = 3000;

const heartbeatCall = apiCall(streamsGroupHeartbeatRequest, streamsGroupHeartbeatResponse);

/** The coordinator has removed the member, so it joins again. */
const fencedErrors = [
  "UNKNOWN_MEMBER_ID",
  "FENCED_MEMBER_EPOCH",
  "FENCED_INSTANCE_ID",
  "GROUP_ID_NOT_FOUND",
];
/** The coordinator moves or loads, or another member still has the instance id. */
const retriedErrors = [
  "UNRELEASED_INSTANCE_ID",
  "COORDINATOR_NOT_AVAILABLE",
  "COORDINATOR_LOAD_IN_PROGRESS",
  "NOT_COORDINATOR",
  "CONNECTION_CLOSED",
  "CONNECTION_FAILED",
  "BOOTSTRAP_FAILED",
  "TIMED_OUT",
];

type Response = ValueOf<typeof streamsGroupHeartbeatResponse>;
type Tasks = NonNullable<Response["activeTasks"]>;

interface OwnedTasks {
  readonly activeTasks: Tasks;
  readonly standbyTasks: Tasks;
  readonly warmupTasks: Tasks;
}

const NO_TASKS: OwnedTasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] };

/** A member of a streams group. It works on the tasks that the broker gives it, and processes no records. */
export class ClientStreamer extends ClientActor {
  readonly #instanceId: string | null;
  #memberId = "";
  #epoch = JOIN_EPOCH;
  #owned = NO_TASKS;
  /** Ends the session when no heartbeat is answered in time. */
  #expiry: Timer | undefined;
  #isLeaving = false;

  /** `instanceId`: of a static member. */
  constructor(scene: Scene, name: string, instanceId: string | null) {
    super(scene, name);
    this.#instanceId = instanceId;
  }

  protected opened(session: ClientSession): void {
    void this.#takePart(session);
  }

  protected act(): void {
    if (this.random.chance(LEAVE_PROBABILITY)) this.#isLeaving = true;
  }

  protected override ended(): void {
    this.#giveUp();
  }

  async #takePart(session: ClientSession): Promise<void> {
    const { random, scene } = this;
    this.#isLeaving = false;
    for (let memberships = 0; ; memberships++) {
      this.#memberId = `${this.name}-${session.number}-${memberships}`;
      while (!this.#isLeaving || scene.isOver) {
        if (!(await this.#heartbeat(session))) return;
      }
      this.#isLeaving = false;
      const hasJoined = this.#epoch !== JOIN_EPOCH;
      this.#giveUp();
      if (hasJoined) await this.#leave(session);
      await this.sleepIn(session, random.fraction() * AWAY_MS_MAX);
    }
  }

  /** Sends a heartbeat and waits until the next one is due. Returns false when the client is closed. */
  async #heartbeat(session: ClientSession): Promise<boolean> {
    const epoch = this.#epoch;
    const sentMs = this.#nowMs();
    try {
      const response = await this.#send(session, {
        memberEpoch: epoch,
        ...this.#owned,
        ...(epoch === JOIN_EPOCH
          ? { topology, processId: this.name, rebalanceTimeoutMs: REBALANCE_MS }
          : {}),
      });
      this.scene.observer.observeGroups();
      // The session may have ended meanwhile.
      if (this.#epoch !== epoch) return true;
      if (this.#isLost(response)) {
        await this.sleepIn(session, RETRY_MS);
        return true;
      }
      this.#extendSession(session, sentMs);
      this.#epoch = response.memberEpoch;
      await this.#follow(session, response);
      await this.sleepIn(session, response.heartbeatIntervalMs);
      return true;
    } catch (thrown) {
      return this.#failed(session, thrown);
    }
  }

  /** Faults of the network rarely hit one of the few responses that have tasks. */
  #isLost({ activeTasks }: Response): boolean {
    const { losesTasks } = this.scene.plan.clients;
    return losesTasks && activeTasks !== null && this.random.chance(LOSS_PROBABILITY);
  }

  async #failed(session: ClientSession, thrown: unknown): Promise<boolean> {
    session.kafka.cluster.forget(thrown);
    const code = thrown instanceof KafkaError ? thrown.code : "";
    if (code === "CLOSED") return false;
    if (fencedErrors.includes(code)) {
      this.scene.world.trace.reached("fenced members of a streams group");
      this.#giveUp();
    } else {
      this.scene.checkers.clientErrors.thrown(`a heartbeat of ${this.name}`, thrown, retriedErrors);
    }
    await this.sleepIn(session, RETRY_MS);
    return true;
  }

  async #leave(session: ClientSession): Promise<void> {
    const memberEpoch = this.#instanceId === null ? LEAVE_EPOCH : LEAVE_STATIC_EPOCH;
    try {
      await this.#send(session, { memberEpoch });
    } catch (thrown) {
      session.kafka.cluster.forget(thrown);
      const expected = [...fencedErrors, ...retriedErrors, "CLOSED"];
      this.scene.checkers.clientErrors.thrown(`${this.name} leaves`, thrown, expected);
    }
  }

  async #send(
    { kafka: { cluster } }: ClientSession,
    fields: Partial<StreamsGroupHeartbeatRequestInput>,
  ): Promise<Response> {
    const deadline = cluster.deadline({ timeoutMs: REQUEST_MS_MAX });
    const connection = await cluster.coordinatorOf(STREAMS_GROUP, deadline);
    const response = await connection.request(
      heartbeatCall,
      {
        groupId: STREAMS_GROUP,
        memberId: this.#memberId,
        instanceId: this.#instanceId,
        ...fields,
      },
      cluster.bounds(deadline),
    );
    const { errorCode, errorMessage } = response;
    throwOnError(errorCode, { group: STREAMS_GROUP }, errorMessage);
    return response;
  }

  /** Gives back the tasks that the response lacks, then begins with the new ones. */
  async #follow(session: ClientSession, response: Response): Promise<void> {
    const { activeTasks, standbyTasks, warmupTasks } = response;
    if (activeTasks === null || standbyTasks === null || warmupTasks === null) return;
    const { scene, random, name } = this;
    const { streamsTasks } = scene.checkers;
    const epoch = this.#epoch;
    const wanted = namesOf(activeTasks);
    const revoked = namesOf(this.#owned.activeTasks).filter((task) => !wanted.includes(task));
    if (revoked.length > 0) {
      await this.sleepIn(session, random.fraction() * REVOKE_MS_MAX);
      // The session has ended, and all tasks with it.
      if (this.#epoch !== epoch) return;
    }
    for (const task of revoked) streamsTasks.ended(name, task);
    for (const task of wanted) streamsTasks.began(name, task);
    this.#owned = { activeTasks, standbyTasks, warmupTasks };
    scene.world.trace.note("client has tasks", name, this.#epoch, wanted.join(" "));
    scene.world.trace.reached("assignments of tasks");
  }

  #extendSession({ process }: ClientSession, sentMs: number): void {
    this.#expiry?.cancel();
    const leftMs = sentMs + STREAMS_SESSION_MS - this.#nowMs();
    this.#expiry = process.platform.clock.setTimer(leftMs, () => this.#giveUp());
  }

  /** Stops the work on all tasks. The member has to join again. */
  #giveUp(): void {
    const { streamsTasks } = this.scene.checkers;
    for (const task of namesOf(this.#owned.activeTasks)) streamsTasks.ended(this.name, task);
    this.#owned = NO_TASKS;
    this.#epoch = JOIN_EPOCH;
    this.#expiry?.cancel();
    this.#expiry = undefined;
  }

  #nowMs(): number {
    return this.scene.world.clock.monotonicMs();
  }
}

function namesOf(tasks: Tasks): string[] {
  return tasks.flatMap(({ subtopologyId, partitions }) =>
    partitions.map((partition) => `${subtopologyId}_${partition}`),
  );
}
