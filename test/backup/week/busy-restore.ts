import { checkApplication } from "./application-checks.ts";
import { checkDatabase, keepNewer } from "./database-checks.ts";
import { destroy } from "./mistakes.ts";
import { allowCleanup, noteRequestedTime, work } from "./routine.ts";
import type { Scene } from "./scene.ts";
import { JOBS, ORDERS } from "./shop.ts";
import { instant } from "./timeline.ts";

/** The application continues after a mistake, and also during the restore. Its database must get every acknowledged record. */
export async function restoreWhileBusy(scene: Scene): Promise<void> {
  const { site, shell, model, application, random } = scene;
  const topic = random.pick([ORDERS, JOBS]);
  const command = await makeMistake(scene, topic);
  await work(scene);
  application.isDisturbed = true;
  let { stderr: output } = await shell.ok(`${command} --yes`);
  // The operator has lost the terminal, and runs the command again.
  if (random.chance(0.3)) ({ stderr: output } = await shell.ok(`${command} --yes`));
  await work(scene);
  await keepNewer(scene, { topic, output });
  await application.stop();
  const written = model.records(topic).certain(instant(site.nowMs));
  await checkDatabase(scene, { topic, written }, []);
  await checkApplication(scene, new Map());
  await allowCleanup(scene, output);
}

/** Returns the command that undoes the mistake. */
async function makeMistake(scene: Scene, topic: string): Promise<string> {
  const { shell, application, random } = scene;
  if (random.chance(0.4))
    return `topic restore ${topic} --groups --replace --at ${(await noteRequestedTime(scene)).at}`;
  // No point has the records that are written between the command's point and its deletion.
  await application.stop();
  const { command } = await destroy(
    scene,
    random.pick([`topic delete ${topic}`, `record delete ${topic} --before latest`]),
  );
  await shell.apply();
  return command;
}
