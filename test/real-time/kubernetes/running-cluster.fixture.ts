/** One Kubernetes cluster with running pods for a test file, whose steps share it in their order. */
import assert from "node:assert/strict";
import { after, before, test, type TestContext } from "node:test";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { buildImage, IMAGE } from "../docker/built-image.fixture.ts";
import { ControlPlane } from "./control-plane.fixture.ts";
import { buildCommit, exportImages } from "./images.fixture.ts";
import { IsolatedHost } from "./isolated-host.fixture.ts";
import { startMachines } from "./machine.fixture.ts";
import { PodHistory } from "./pod-history.fixture.ts";

const SHOW_PODS = `kubectl get pods,pvc -o wide
  kubectl get events --field-selector type=Warning | tail -n 12
  tail -n 12 $(ls -t pods/*/*/*.log producer.log | head -n 8)`;

export let host: IsolatedHost;
export let plane: ControlPlane;
export let pods: PodHistory;

let hasFailed = false;

interface ClusterOptions {
  /** The cluster has one machine in each zone. */
  readonly zones?: readonly string[];
  /** The image of this commit gets the commit as its tag, and the folder of that name has its files. */
  readonly earlierCommit?: string;
}

async function prepareImages(earlierCommit: string | undefined): Promise<void> {
  await buildImage();
  const earlier = earlierCommit === undefined ? [] : [await buildCommit(host, earlierCommit)];
  await exportImages(host, [IMAGE, ...earlier]);
}

/** Each test file calls this, because files share a process, in which this module is evaluated only once. */
export function useCluster({ zones = ["east"], earlierCommit }: ClusterOptions = {}): void {
  before(async () => {
    hasFailed = false;
    host = await IsolatedHost.open();
    plane = new ControlPlane(host);
    await Promise.all([prepareImages(earlierCommit), plane.start()]);
    await plane.startControllers();
    pods = new PodHistory(host);
    await startMachines(plane, zones);
  });
  after(() => host.close());
}

/** A test that builds on the earlier ones. If it fails, it shows the states and logs of the pods. */
export function step(name: string, body: (t: TestContext) => Promise<void>): void {
  void test(name, async (t) => {
    assert.ok(!hasFailed, "the earlier steps must have passed");
    try {
      await body(t);
      pods.assertNoNodeFailed();
    } catch (thrown) {
      hasFailed = true;
      const { stdout } = await host.attempt(["sh", "-c", SHOW_PODS]);
      throw new Error(`${String(thrown)}\n${stdout}`, { cause: thrown });
    }
  });
}

export const shell = (script: string): Promise<string> => host.shell(script);

export const recipe = (name: string): Promise<string> => shell(markedBlock(`helm-${name}`));

/** The manual's `kafka.yaml`, with an image that the machines have. */
export const manualValues = (tag = "latest"): string =>
  markedBlock("helm-values")
    .replace("registry.example.com", "localhost")
    .replace(/tag: .*/, `tag: ${tag}`);

/** Runs a command of moldau in the release `kafka`. */
export const admin = (command: string): Promise<string> =>
  shell(`kubectl exec kafka-0 -- /etc/moldau/admin ${command}`);

export async function inSyncCounts(name: string): Promise<number[]> {
  const topic: { partitions: { isr: number[] }[] } = JSON.parse(
    await admin(`topic describe ${name}`),
  );
  return topic.partitions.map(({ isr }) => isr.length);
}
