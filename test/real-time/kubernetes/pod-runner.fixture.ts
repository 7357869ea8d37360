/**
 * Stands in for the scheduler, the kubelet and DNS: runs each pod of the API server under podman, with a new address,
 * and reports its probes. It restarts no container, because a node that ends by itself is a failure of the test.
 */
import { once } from "node:events";
import * as fs from "node:fs";
import { nodeClock } from "../../../src/platform/node/clock.ts";
import { sleep } from "../../../src/platform/waiting.ts";
import { type ControlPlane, MACHINE, NAMESPACE } from "./control-plane.fixture.ts";
import type { Pod, Probe, Resources } from "./objects.fixture.ts";
import { containerArguments, updateVolumes } from "./pod-container.fixture.ts";

const ROUND_MS = 300;
/** The probes and volumes of a pod that is ready are looked at only in every tenth round. */
const ROUNDS_WHEN_READY = 10;
const HOSTS_BYTES = 4096;

export class PodRunner {
  /** Pods with these names do not start, as if no machine had room for them. */
  readonly unschedulable = new Set<string>();
  /** The Node objects to which pods are bound, by the names of the pods. */
  readonly machines = new Map<string, string>();
  /** Called when Kubernetes deletes a running pod, before its container gets the signal. */
  beforeStop: ((name: string) => Promise<void>) | undefined;
  readonly #failure = Promise.withResolvers<never>();
  /** Rejects with the first failure. */
  readonly failed = this.#failure.promise;
  readonly #plane: ControlPlane;
  readonly #runs = new Map<string, Promise<void>>();
  readonly #watching: Promise<void>;
  #pods: readonly Pod[] = [];
  #isOpen = true;

  constructor(plane: ControlPlane) {
    this.#plane = plane;
    fs.writeFileSync(plane.host.at("hosts"), "");
    this.failed.catch(() => undefined);
    this.#watching = this.#watch().catch(this.#failure.reject);
  }

  async close(): Promise<void> {
    this.#isOpen = false;
    await this.#watching;
    await Promise.all(this.#runs.values());
  }

  async #watch(): Promise<void> {
    while (this.#isOpen) {
      await this.#publishNames();
      this.#pods = await this.#plane.list("pods");
      for (const pod of this.#pods) {
        if (this.#runs.has(pod.metadata.uid) || !(await this.#canStart(pod))) continue;
        const address = `10.88.0.${this.#runs.size + 10}`;
        this.#runs.set(pod.metadata.uid, this.#run(pod, address).catch(this.#failure.reject));
      }
      await sleep(nodeClock, ROUND_MS);
    }
  }

  /** All containers share one hosts file. It is overwritten at its full length, so that nobody finds it empty. */
  async #publishNames(): Promise<void> {
    const domain = `${NAMESPACE}.svc.cluster.local`;
    const lines = ["127.0.0.1 localhost"];
    for (const { metadata, spec } of await this.#plane.list("services")) {
      if (spec.clusterIP !== "None") lines.push(`${spec.clusterIP} ${metadata.name}`);
    }
    for (const { metadata, endpoints } of await this.#plane.list("endpointslices")) {
      const service = metadata.labels?.["kubernetes.io/service-name"];
      for (const { addresses, hostname, conditions } of endpoints ?? []) {
        if (hostname && conditions.ready)
          lines.push(`${addresses[0]} ${hostname}.${service}.${domain}`);
      }
    }
    const text = lines.join("\n").padEnd(HOSTS_BYTES, "\n");
    fs.writeFileSync(this.#plane.host.at("hosts"), text, { flag: "r+" });
  }

  async #canStart({ metadata, spec }: Pod): Promise<boolean> {
    if (this.unschedulable.has(metadata.name)) return false;
    for (const name of spec.volumes.flatMap((one) => one.persistentVolumeClaim?.claimName ?? [])) {
      const path = `persistentvolumeclaims/${name}`;
      const claim = await this.#plane.call<Resources["persistentvolumeclaims"]>("GET", path);
      if (claim === undefined || claim.metadata.deletionTimestamp !== undefined) return false;
    }
    return true;
  }

  #isWanted({ metadata: { uid } }: Pod): boolean {
    return (
      this.#isOpen &&
      this.#pods.some(
        ({ metadata }) => metadata.uid === uid && metadata.deletionTimestamp === undefined,
      )
    );
  }

  async #run(pod: Pod, address: string): Promise<void> {
    const [plane, { host }, { name }] = [this.#plane, this.#plane, pod.metadata];
    await plane.call("POST", `pods/${name}/binding`, {
      metadata: { name },
      target: { kind: "Node", name: this.machines.get(name) ?? MACHINE.name },
    });
    // The binding adds the label of the machine's zone.
    const bound = (await plane.call<Pod>("GET", `pods/${name}`)) ?? pod;
    const network = [`--ip=${address}`, "--no-hosts", `--volume=${host.at("hosts")}:/etc/hosts:ro`];
    const log = pod.metadata.labels?.["job-name"] ?? name;
    const container = host.start(log, [
      "podman",
      "run",
      "--rm",
      ...network,
      ...(await containerArguments(plane, bound)),
    ]);
    const ended = once(container, "close");
    await this.#follow(pod, address, () => container.exitCode === null && this.#isWanted(pod));
    if (!this.#isOpen) return;
    const isStopped = container.exitCode === null;
    if (isStopped) {
      await this.beforeStop?.(name);
      await host.output(["podman", "kill", "--signal=TERM", name]);
    }
    const [code] = await ended;
    if (pod.spec.restartPolicy === "Always" && (!isStopped || code !== 0)) {
      throw new Error(`${name} has ended with ${code}`);
    }
    await this.#report(pod, address, code === 0 ? "Succeeded" : "Failed");
    if (isStopped) await plane.call("DELETE", `pods/${name}?gracePeriodSeconds=0`);
  }

  async #follow(pod: Pod, address: string, isRunning: () => boolean): Promise<void> {
    const [{ ports, startupProbe, livenessProbe, readinessProbe }] = pod.spec.containers;
    const passes = async (probe: Probe | undefined): Promise<boolean> => {
      if (probe === undefined) return true;
      const port = ports?.find(({ name }) => name === probe.httpGet.port)?.containerPort;
      const url = `http://${address}:${port}${probe.httpGet.path}`;
      return (await this.#plane.host.attempt(["curl", "-sf", "--max-time", "60", url])).code === 0;
    };
    const exists = async (): Promise<boolean> =>
      (await this.#plane.host.attempt(["podman", "exec", pod.metadata.name, "true"])).code === 0;
    await this.#report(pod, address, "Running");
    let [isStarted, isReady] = [false, false];
    for (let round = 0; isRunning(); round++) {
      if (pod.spec.restartPolicy === "Always" && (!isReady || round % ROUNDS_WHEN_READY === 0)) {
        if (isReady) await updateVolumes(this.#plane, pod);
        isStarted ||= await (startupProbe === undefined ? exists() : passes(startupProbe));
        if (isStarted && !(await passes(livenessProbe)))
          throw new Error(`${pod.metadata.name} is not alive`);
        const wasReady = isReady;
        isReady = isStarted && (await passes(readinessProbe));
        if (isReady !== wasReady) await this.#report(pod, address, "Running", isReady);
      }
      await sleep(nodeClock, ROUND_MS);
    }
  }

  async #report(pod: Pod, podIP: string, phase: string, isReady = false): Promise<void> {
    const ready = {
      type: "Ready",
      status: isReady ? "True" : "False",
      lastTransitionTime: new Date(),
    };
    const status = { phase, podIP, podIPs: [{ ip: podIP }], conditions: [ready] };
    await this.#plane.call("PATCH", `pods/${pod.metadata.name}/status`, { status });
  }
}
