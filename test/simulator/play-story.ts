import process from "node:process";
import { KafkaError } from "../../src/libraries/client/errors/errors.ts";
import type { Scene } from "./workloads/scene.ts";

/** Limit of the virtual time of a run, far above any real one. */
const RUN_MS_MAX = 100 * 60 * 60_000;
const LOOK_MS = 1000;

/** Runs the world until the story of a run has ended, or an invariant is broken. */
export async function playStory(scene: Scene, story: () => Promise<void>): Promise<void> {
  const { world, history, checkers, cluster } = scene;
  let isDone = false;
  const failed = (thrown: unknown): void => {
    const text = thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown);
    history.violate("simulator", text);
  };
  const onRejection = (reason: unknown): void => {
    if (reason instanceof KafkaError) {
      checkers.clientErrors.thrown("a promise without a handler", reason, []);
      return;
    }
    // One program runs all nodes, so the node at fault is unknown; the first one ends.
    cluster.nodes[0]?.host.process?.life.uncaught(reason);
  };
  process.on("unhandledRejection", onRejection);
  try {
    const playing = story().catch(failed);
    void playing.then(() => {
      isDone = true;
    });
    const end = await world.clock.run({
      untilMs: RUN_MS_MAX,
      stop: () => isDone || history.violation !== undefined,
    });
    if (end !== "stopped")
      history.violate("liveness", `no event is left and the run is not done (${end})`);
  } catch (thrown) {
    failed(thrown);
  } finally {
    process.off("unhandledRejection", onRejection);
  }
}

/** Regularly checks for requests and calls that take too long, until the scene is over. */
export function watchPromises(scene: Scene, besides?: () => void): void {
  const look = (): void => {
    scene.checkers.liveness.look();
    scene.checkers.clientPromises.look();
    besides?.();
    if (!scene.hasEnded) scene.world.clock.setTimer(LOOK_MS, look);
  };
  look();
}
