/** A machine of the test cluster: containerd, a kubelet and local volumes. The machines share one network. */
import * as fs from "node:fs";
import { until } from "../docker/container-host.fixture.ts";
import { type ControlPlane, NETWORK } from "./control-plane.fixture.ts";
import { IMAGES_FOLDER, PAUSE_IMAGE } from "./images.fixture.ts";
import type { IsolatedHost } from "./isolated-host.fixture.ts";

const FIRST_KUBELET_PORT = 10_300;
/** No volume is used twice, so this many claims can be made on a machine. */
const VOLUMES = 24;
const STORAGE_CLASS = "local";

/** containerd loads no kernel module and no AppArmor profile, and protects no process from the OOM killer. */
const containerdSettings = (folder: string): string => `version = 2
root = "/run/containerd-root"
disabled_plugins = [
  "io.containerd.internal.v1.opt",
  "io.containerd.snapshotter.v1.aufs",
  "io.containerd.snapshotter.v1.zfs",
]
[grpc]
address = "${folder}/containerd.sock"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${PAUSE_IMAGE}"
disable_apparmor = true
restrict_oom_score_adj = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/usr/lib/cni"
conf_dir = "${folder}/cni"
`;

/** Each new pod gets the next address, and no default route. */
function networkSettings(host: IsolatedHost): object {
  const ipam = {
    type: "host-local",
    subnet: NETWORK.pods,
    routes: [{ dst: NETWORK.services, gw: NETWORK.address }],
    dataDir: host.at("addresses"),
  };
  const plugins = [{ type: "bridge", bridge: NETWORK.bridge, hairpinMode: true, ipam }];
  return { cniVersion: "1.0.0", name: "pods", plugins };
}

function kubeletSettings(folder: string, id: number): object {
  return {
    apiVersion: "kubelet.config.k8s.io/v1beta1",
    kind: "KubeletConfiguration",
    containerRuntimeEndpoint: `unix://${folder}/containerd.sock`,
    port: FIRST_KUBELET_PORT + id,
    healthzPort: 0,
    authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
    authorization: { mode: "AlwaysAllow" },
    clusterDNS: [NETWORK.address],
    clusterDomain: "cluster.local",
    resolvConf: "",
    cgroupRoot: `/machine-${id}`,
    volumePluginDir: "/run/volume-plugins",
    makeIPTablesUtilChains: false,
    oomScoreAdj: 0,
    failSwapOn: false,
    failCgroupV1: false,
    // The free space of the real disk must not evict pods or delete images.
    evictionHard: { "memory.available": "100Mi" },
    imageGCHighThresholdPercent: 100,
  };
}

/** Like a new disk, a volume belongs to root, and has the folder lost+found. */
async function addVolume(plane: ControlPlane, machine: string, index: number): Promise<void> {
  const path = plane.host.at(machine, `volume-${index}`);
  fs.mkdirSync(path, { mode: 0o755 });
  fs.mkdirSync(`${path}/lost+found`, { mode: 0o700 });
  const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: [machine] }];
  await plane.call("POST", "/api/v1/persistentvolumes", {
    metadata: { name: `${machine}-${index}` },
    spec: {
      storageClassName: STORAGE_CLASS,
      capacity: { storage: "10Gi" },
      accessModes: ["ReadWriteOnce", "ReadWriteMany"],
      local: { path },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    },
  });
}

async function startMachine(plane: ControlPlane, id: number, zone: string): Promise<void> {
  const { host } = plane;
  const name = `machine-${id}`;
  const folder = host.at(name);
  for (const part of ["cni", "lib", "log"]) fs.mkdirSync(`${folder}/${part}`, { recursive: true });
  fs.writeFileSync(`${folder}/containerd.toml`, containerdSettings(folder));
  fs.writeFileSync(`${folder}/cni/pods.conflist`, JSON.stringify(networkSettings(host)));
  fs.writeFileSync(`${folder}/kubelet.json`, JSON.stringify(kubeletSettings(folder, id)));
  // Both programs have fixed paths, so each machine needs its own mounts.
  const script = `mount -t tmpfs tmpfs /run
    mount --bind ${name}/lib /var/lib
    mount --bind ${name}/log /var/log
    mount --make-rshared /
    for hierarchy in $(findmnt -rn -t cgroup,cgroup2 -o TARGET); do mkdir $hierarchy/${name}; done
    containerd --config ${name}/containerd.toml &> ${name}/containerd.log &
    until [ -S ${name}/containerd.sock ]; do kill -0 $!; sleep 0.1; done
    tar -c -C ${IMAGES_FOLDER} . | ctr --address ${folder}/containerd.sock --namespace k8s.io images import -
    exec kubelet --config ${name}/kubelet.json --kubeconfig .kube/config --hostname-override ${name} \
      --node-ip ${NETWORK.address} --node-labels topology.kubernetes.io/zone=${zone}`;
  const kubelet = host.start(name, ["unshare", "--mount", "bash", "--norc", "-ec", script]);
  for (let index = 0; index < VOLUMES; index++) await addVolume(plane, name, index);
  await until(`${name} accepts pods`, async () => {
    if (kubelet.exitCode !== null) {
      throw new Error(await host.shell(`tail ${name}.log ${name}/containerd.log`));
    }
    const node = await plane.call<{ spec: { taints?: object[] } }>("GET", `/api/v1/nodes/${name}`);
    return node !== undefined && node.spec.taints === undefined;
  });
}

/** Starts one machine in each zone. Their names are machine-0, machine-1 and so on. */
export async function startMachines(plane: ControlPlane, zones: readonly string[]): Promise<void> {
  const annotations = { "storageclass.kubernetes.io/is-default-class": "true" };
  await plane.call("POST", "/apis/storage.k8s.io/v1/storageclasses", {
    metadata: { name: STORAGE_CLASS, annotations },
    provisioner: "kubernetes.io/no-provisioner",
    volumeBindingMode: "WaitForFirstConsumer",
  });
  await Promise.all(zones.map((zone, id) => startMachine(plane, id, zone)));
}
