/** One Kubernetes cluster with running pods for a test file, whose steps share it in their order. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { buildImage } from "../docker/built-image.fixture.ts";
import { ContainerHost } from "../docker/container-host.fixture.ts";
import { ControlPlane } from "./control-plane.fixture.ts";
import { PodRunner } from "./pod-runner.fixture.ts";

const LOG_LINES_SHOWN = 12;

export let host: ContainerHost;
export let plane: ControlPlane;
export let pods: PodRunner;

let hasFailed = false;

/** Each test file calls this, because files share a process, in which this module is evaluated only once. */
export function useCluster(): void {
  before(async () => {
    hasFailed = false;
    host = await ContainerHost.open();
    plane = new ControlPlane(host);
    await Promise.all([buildImage(), plane.start()]);
    await plane.startControllers();
    pods = new PodRunner(plane);
  });
  after(async () => {
    await pods?.close();
    await host.close();
  });
}

/** A test that builds on the earlier ones. If it fails, it shows the logs of the pods. */
export function step(name: string, body: () => Promise<void>): void {
  void test(name, async () => {
    assert.ok(!hasFailed, "the earlier steps must have passed");
    try {
      await Promise.race([body(), pods.failed]);
    } catch (thrown) {
      hasFailed = true;
      const logs = await shell(
        `tail -n ${LOG_LINES_SHOWN} $(ls | grep -E '^(kafka|dev|shop).*log$') proxy.log`,
      );
      throw new Error(`${String(thrown)}\n${logs}`, { cause: thrown });
    }
  });
}

/** Without a kubelet, `kubectl exec` has to be `podman exec`. */
const KUBECTL = `kubectl() { if [ "$1" = exec ]; then podman exec "$2" "\${@:4}"; else command kubectl "$@"; fi; }`;

export function shell(script: string): Promise<string> {
  return host.output(["bash", "-e", "-o", "pipefail", "-c", `${KUBECTL}\n${script}`]);
}

export const recipe = (name: string): Promise<string> => shell(markedBlock(`helm-${name}`));
