/** Objects are missing only while a plan or the health is checked, so the rest of the incident must be exact. */
import { BUCKET } from "../../simulator/knobs/tiering-plan.ts";
import type { Scene } from "./scene.ts";
import type { Outcome } from "./shell.ts";
import { readersOf, TOPICS } from "./shop.ts";
import { USERS } from "./site.ts";
import { report } from "./violation.ts";

/** Returns a function that puts the objects back. */
function hideObjects({ site }: Scene, isHidden: (url: string) => boolean): () => void {
  const { objects } = site.world.objectStore;
  const hidden = [...objects].filter(([url]) => url.startsWith(BUCKET) && isHidden(url));
  for (const [url] of hidden) objects.delete(url);
  return () => {
    for (const [url, object] of hidden) objects.set(url, object);
  };
}

/** Without the timeline, a plan that grants a further reader must say that ACLs are uncertain. */
export async function planWithoutTimes(scene: Scene, at: string): Promise<void> {
  const putBack = hideObjects(scene, (url) => url.endsWith(".times"));
  for (const topic of TOPICS) {
    const { text } = await scene.shell.ok(`topic restore ${topic} --at ${at} --as copy --dry-run`);
    const further = USERS.find(
      (user) =>
        !readersOf(topic).includes(user) &&
        text.includes(`allows "read" on copy to User:${user}`) &&
        !text.includes(`denies "read" on copy to User:${user}`),
    );
    if (further !== undefined && !text.includes("ACLs and users"))
      report("same-readers", `without the timeline, ${further} can read ${topic}: ${text}`);
  }
  putBack();
}

/**
 * Hides the first segments, unless the restore has to download them. The result is called right after the start
 * of the new cluster. It checks the health, and puts the segments back.
 */
export async function hideSegments(
  scene: Scene,
  plan: () => Promise<Outcome>,
): Promise<(() => Promise<void>) | undefined> {
  const putBack = hideObjects(scene, (url) => /\/0{20}-.*\.log$/.test(url));
  const { text } = await plan();
  if (
    !text.includes("Some tiered records cannot be read") ||
    text.includes("needs --skip-damaged")
  ) {
    putBack();
    return undefined;
  }
  scene.site.note("cluster restores without a segment");
  if (!/offsets \d+ to \d+ of .* --repair/.test(text))
    report("honest-plan", `the plan lacks the lost offsets or their remedy: ${text}`);
  return async () => {
    const health = await scene.shell.run("cluster health --no-strict -o table");
    if (health.code === 0)
      report(
        "honest-health",
        `health passes after a restore that missed a segment: ${health.text}`,
      );
    putBack();
  };
}
