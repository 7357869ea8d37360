/** The jobs in which the operator errs, gives up a change, or meets a failure. They begin when nothing moves. */
import { partitionsIn } from "./balance-checks.ts";
import { Command, run, runInVain, startMoving } from "./command.ts";
import { checkVoters } from "./data-checks.ts";
import {
  balance,
  ensureSpareBroker,
  giveShare,
  pickTopic,
  replicateAll,
  retire,
  without,
} from "./jobs.ts";
import { reassign } from "./kafka-tool.ts";
import { checkAnnounced, checkHealthDuringMoves } from "./message-checks.ts";
import { abandon, checkThrottleIsReported } from "./operator.ts";
import type { Scene } from "./scene.ts";
import { checkNoThrottle, throttlesOf } from "./throttles.ts";
import { check } from "./violation.ts";

const SLOWLY = "--yes --throttle 4KiB";
/** A slow move of this many records takes longer than the commands that follow its start. */
const LARGE_RECORDS = 24;
const UNKNOWN_ID = 99;
const CORDON = "cordoned.log.dirs";

/** `id` is the broker that the incident concerns, and `other` is another one. */
type Incident = (scene: Scene, id: number, other: number) => Promise<unknown>;

export const INCIDENTS: Readonly<Record<string, (scene: Scene) => Promise<unknown>>> = {
  "wrong id": jobOf(mistypeId),
  "higher minimum": jobOf(raiseMinimum),
  "lost only copy": jobOf(loseOnlyCopy),
  "full target": jobOf(moveToFullDisk),
  "deleted move": jobOf(deleteMovingTopic),
  "reused id": jobOf(async (scene, _id, other) => {
    const id = await reuseId(scene, other);
    await giveShare(scene, "node", id);
  }),
  "cordoned directory": jobOf(cordonDirectory),
  "cancelled replacement": jobOf(async (scene, id) => {
    const { site } = scene;
    const old =
      site.layout.isDynamic || !site.controllers.includes(id) ? id : await site.startNew("broker");
    const successor = await cancelReplacement(scene, old);
    await retire(scene, old, `node replace ${old} ${successor}`, [successor]);
  }),
  "kafka cancel": jobOf(cancelWithKafkaTool),
};

function jobOf(incident: Incident): (scene: Scene) => Promise<unknown> {
  return async (scene) => {
    const { site, random, throttles } = scene;
    await site.untilWhole();
    await checkThrottleIsReported(site);
    throttles.isRequired = false;
    const id = random.pick(site.brokers);
    return incident(scene, id, random.pick(without(site.brokers, id)));
  };
}

async function createLarge({ model }: Scene, ...replicas: number[][]): Promise<string> {
  const name = model.newName();
  await model.create(name, { records: replicas.map(() => LARGE_RECORDS), replicas });
  return name;
}

async function mistypeId({ site }: Scene, id: number): Promise<void> {
  for (const line of [
    `node remove ${UNKNOWN_ID}`,
    `broker remove ${UNKNOWN_ID}`,
    `node replace ${UNKNOWN_ID} ${id}`,
  ]) {
    const command = new Command(site, `${line} --yes`);
    await command.ended;
    const isTrue =
      /no (node|broker)/.test(command.text) &&
      !/not part of the cluster|Stop it/.test(command.text);
    check("true-report", isTrue, `moldau ${line} does not say that it has found no such node`);
    check("no-change", command.changes === 0, `moldau ${line} has requested a change`);
  }
}

async function raiseMinimum(scene: Scene, id: number): Promise<void> {
  const { site, random } = scene;
  const topic = pickTopic(scene);
  const minimum = random.between(site.layout.minInsync + 1, 4);
  if (random.chance(0.5)) {
    site.kill(id);
    await site.untilFenced(id);
  }
  const command = await run(site, `topic alter ${topic} -c min.insync.replicas=${minimum} --yes`);
  const losesSpare = site
    .partitions(topic)
    .some(({ replicas: { length } }) => length > site.layout.minInsync && length <= minimum);
  if (losesSpare) checkAnnounced(site, command, topic);
  await run(site, `config unset topic ${topic} min.insync.replicas --yes`);
  await site.startStopped();
}

/** No command calls the loss repaired, and their advice leads to a partition that takes records again. */
async function loseOnlyCopy(scene: Scene, id: number, other: number): Promise<void> {
  const { site, model, throttles } = scene;
  await replicateAll(scene);
  throttles.isRequired = false;
  const topic = model.newName();
  await model.create(topic, { records: [1], replicas: [[id]] });
  model.topics.get(topic)!.keys[0]!.clear();
  site.erase(id);
  await site.untilFenced(id);
  const move = `topic move ${topic} --to ${other} --yes`;
  await runInVain(site, move, /start it with a new one/);
  await site.start(id);
  await runInVain(site, `node replace ${id} --yes`, new RegExp(`supply its records of ${topic}-0`));
  await runInVain(site, move, new RegExp(`${topic}-0 is damaged`));
  await run(site, `topic accept-loss ${topic} --partition 0 --yes`);
  await run(site, move);
  await using kafka = await site.connect();
  await model.write(kafka, topic, {});
}

/** The disk of the target is full before a move, and then during it. */
export async function moveToFullDisk(scene: Scene, id: number, other: number): Promise<void> {
  const { site } = scene;
  const line = `topic move ${await createLarge(scene, [other])} --to ${id} ${SLOWLY}`;
  {
    using _full = site.fillDisk(id);
    await runInVain(site, line, new RegExp(`not be free on broker ${id}`));
  }
  await site.untilInService(id);
  const move = await startMoving(site, line);
  {
    using _full = site.fillDisk(id);
    await site.until(() =>
      move.text.includes(`disk of broker ${id}`)
        ? undefined
        : "the move does not name the full disk",
    );
  }
  await move.succeeded();
}

/** No command is running when the topic is deleted, so only the cluster can know whose rates these are. */
export async function deleteMovingTopic(scene: Scene, id: number, other: number): Promise<void> {
  const { site, model } = scene;
  const topic = await createLarge(scene, [id]);
  await run(site, `topic move ${topic} --to ${other} ${SLOWLY} --no-wait`);
  await checkHealthDuringMoves(site);
  await model.delete(topic);
  await site.untilWhole();
  await checkThrottleIsReported(site);
}

/** A new broker dies with a rate and a cordon. Returns its id, with which another machine has started. */
export async function reuseId(scene: Scene, other: number): Promise<number> {
  const { site } = scene;
  const id = await site.startNew("broker");
  await createLarge(scene, [other, id]);
  await run(site, `node remove ${id} ${SLOWLY} --no-wait`);
  site.erase(id);
  await site.untilFenced(id);
  await run(site, `node remove ${id} --yes --throttle 1MiB`);
  await site.start(id);
  return id;
}

/** The operator's cordon outlasts that of a removal, and a balance empties the directory. */
async function cordonDirectory(scene: Scene, id: number): Promise<void> {
  const { site, random } = scene;
  if (site.layout.directories.length === 1) return balance(scene);
  const path = random.pick(site.layout.directories);
  await ensureSpareBroker(site);
  await run(site, `config set broker ${id} ${CORDON}=${path}`);
  await abandon(scene, `broker remove ${id}`);
  await giveShare(scene, "broker", id);
  const cordon = site.settingOf(id, CORDON);
  check("undone", cordon === path, `broker ${id} has the cordon ${cordon} instead of ${path}`);
  await balance(scene);
  await run(site, `config unset broker ${id} ${CORDON}`);
}

/** The voters and the replicas that have not moved yet are as before. Returns the successor. */
export async function cancelReplacement(scene: Scene, id: number): Promise<number> {
  const { site } = scene;
  const [second = 0, third = 0] = without(site.brokers, id);
  await createLarge(scene, [id, third, second], [second, id, third]);
  const voters = site.controllers;
  const successor = await site.startNew(site.members.get(id)!);
  const before = new Map(site.partitions().map((partition) => [partition.name, partition]));
  const replacement = await startMoving(site, `node replace ${id} ${successor} ${SLOWLY}`);
  await run(site, "cluster cancel --yes");
  check("true-report", (await replacement.ended) !== 0, "a cancelled replacement succeeds");
  for (const { name, replicas } of site.partitions()) {
    const { replicas: old, leader } = before.get(name)!;
    // The cluster does not store the order, so a leader that was not the preferred one may be taken for it.
    const keepsLeader = leader !== old[0] && leader === replicas[0];
    const isKept = !replicas.includes(id) || replicas.join() === old.join() || keepsLeader;
    check("undone", isKept, `${name} went from ${old.join()} to ${replicas.join()}`);
  }
  await checkVoters(scene, voters);
  return successor;
}

/** Cancels a move between brokers and, if there are several, one between directories. */
export async function cancelWithKafkaTool(scene: Scene, id: number, other: number): Promise<void> {
  const { site } = scene;
  const topic = await createLarge(scene, [id], [id]);
  const findPath = (): string | undefined =>
    site.layout.directories.find((path) =>
      partitionsIn(site, id, path).some(({ name }) => name === `${topic}-1`),
    );
  const from = findPath();
  const to = site.layout.directories.find((path) => path !== from) ?? "any";
  const moves = [
    { topic, partition: 0, replicas: [other] },
    { topic, partition: 1, replicas: [id], log_dirs: [to] },
  ];
  for (const flags of ["--cancel --preserve-throttles", "--cancel"]) {
    await reassign(
      site,
      "--execute --throttle 1024 --replica-alter-log-dirs-throttle 1024",
      moves,
    ).succeeded();
    await checkHealthDuringMoves(site);
    const throttles = throttlesOf(site).join();
    await reassign(site, flags, moves).succeeded();
    await site.untilWhole();
    const isBack =
      findPath() === from &&
      site.partitions(topic).every(({ replicas }) => replicas.join() === String(id));
    check("undone", isBack, `${topic} has moved despite ${flags}`);
    if (flags === "--cancel") checkNoThrottle(site);
    else
      check("throttle-kept", throttlesOf(site).join() === throttles, `${flags} removes a throttle`);
  }
}
