/** The programs of Kubernetes that a cluster has only once, on an {@link IsolatedHost}. */
import { generateKeyPairSync, randomUUID } from "node:crypto";
import * as fs from "node:fs";
import { type IncomingMessage, request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { root } from "../../../scripts/lib.ts";
import { until } from "../docker/container-host.fixture.ts";
import type { IsolatedHost } from "./isolated-host.fixture.ts";
import type { Resources } from "./objects.fixture.ts";

export const CHART = "deploy/helm/moldau";
export const NAMESPACE = "streaming";
/** These addresses exist only in the host's network namespace. All machines share `address`. */
export const NETWORK = {
  bridge: "pods",
  address: "10.200.0.1",
  pods: "10.200.0.0/24",
  services: "10.96.0.0/24",
};

/** As in many clusters, CoreDNS keeps an old address or a missing name for this long. */
export const DNS_CACHE_SECONDS = 30;
/** CoreDNS has no upstream server. */
const COREFILE = `cluster.local {
  bind ${NETWORK.address}
  errors
  kubernetes {
    kubeconfig .kube/config test
    ttl ${DNS_CACHE_SECONDS}
  }
  cache ${DNS_CACHE_SECONDS}
}
`;

const words = (line: string): string[] => line.trim().split(/\s+/);

export class ControlPlane {
  readonly host: IsolatedHost;

  constructor(host: IsolatedHost) {
    this.host = host;
  }

  /** Starts the API server. The namespace admits only pods of the Pod Security Standard "restricted". */
  async start(): Promise<void> {
    const { host } = this;
    this.#writeCredentials();
    fs.cpSync(join(root, CHART), host.at(CHART), { recursive: true });
    host.start("etcd", words("etcd --data-dir /run/etcd"));
    host.start(
      "api-server",
      words(`kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir api --token-auth-file tokens.csv
        --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none
        --service-account-key-file accounts.pem --service-account-signing-key-file accounts.pem
        --service-account-issuer test --disable-admission-plugins ServiceAccount
        --kubelet-preferred-address-types InternalIP
        --service-cluster-ip-range ${NETWORK.services} --feature-gates PodTopologyLabelsAdmission=true`),
    );
    await until("the API server is ready", async () => {
      const { code } = await host.attempt(words("kubectl get --raw /readyz"));
      return code === 0;
    });
    host.start("api-socket", words("kubectl proxy --unix-socket api.sock"));
    await until("the API's socket exists", () => fs.existsSync(host.at("api.sock")));
    const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
    await this.call("POST", "/api/v1/namespaces", { metadata: { name: NAMESPACE, labels } });
  }

  /** Starts the programs that make and schedule pods, and that lead names and Services to them. */
  async startControllers(): Promise<void> {
    const { host } = this;
    // Without a fixed hardware address, that of the bridge changes when pods come and go.
    await host.shell(`ip link add ${NETWORK.bridge} address 02:00:00:00:00:01 up type bridge
      ip address add ${NETWORK.address}/24 dev ${NETWORK.bridge}
      ip route add ${NETWORK.services} dev ${NETWORK.bridge}`);
    const options = "--kubeconfig .kube/config --leader-elect=false --secure-port 0";
    host.start(
      "controllers",
      words(`kube-controller-manager ${options} --flex-volume-plugin-dir /run/volume-plugins`),
    );
    host.start("scheduler", words(`kube-scheduler ${options}`));
    fs.writeFileSync(host.at("Corefile"), COREFILE);
    host.start("dns", ["coredns"]);
    // With these zeros kube-proxy leaves the settings of the kernel alone.
    host.start(
      "proxy",
      words(`kube-proxy --kubeconfig .kube/config --hostname-override machine-0 --proxy-mode nftables
        --masquerade-all --oom-score-adj 0 --conntrack-max-per-core 0
        --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0`),
    );
  }

  #writeCredentials(): void {
    const { host } = this;
    const token = randomUUID();
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    const cluster = {
      server: "https://127.0.0.1:6443",
      "certificate-authority": host.at("api", "apiserver.crt"),
    };
    const config = {
      clusters: [{ name: "test", cluster }],
      users: [{ name: "test", user: { token } }],
      contexts: [
        { name: "test", context: { cluster: "test", user: "test", namespace: NAMESPACE } },
      ],
      "current-context": "test",
    };
    fs.mkdirSync(host.at(".kube"));
    fs.writeFileSync(host.at(".kube", "config"), JSON.stringify(config), { mode: 0o600 });
    fs.writeFileSync(host.at("tokens.csv"), `${token},test,test,system:masters\n`);
    fs.writeFileSync(host.at("accounts.pem"), privateKey.export({ type: "sec1", format: "pem" }));
  }

  /** A request to the API. A relative path is one in the namespace. A missing object gives `undefined`. */
  async call<T>(method: string, path: string, body?: object): Promise<T | undefined> {
    const options = {
      socketPath: this.host.at("api.sock"),
      agent: false,
      method,
      path: path.startsWith("/") ? path : `/api/v1/namespaces/${NAMESPACE}/${path}`,
      headers: { "content-type": `application/${method === "PATCH" ? "merge-patch+" : ""}json` },
    };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(options, resolve).on("error", reject).end(JSON.stringify(body));
    });
    const answer = await text(response);
    if (response.statusCode === 404) return undefined;
    if ((response.statusCode ?? 500) >= 300) throw new Error(`${method} ${path}: ${answer}`);
    return JSON.parse(answer);
  }

  async get<R extends keyof Resources>(resource: R, name: string): Promise<Resources[R]> {
    const found = await this.call<Resources[R]>("GET", `${resource}/${name}`);
    if (found === undefined) throw new Error(`${resource}/${name} does not exist`);
    return found;
  }

  async list<R extends keyof Resources>(resource: R): Promise<Resources[R][]> {
    return (await this.call<{ items: Resources[R][] }>("GET", resource))?.items ?? [];
  }

  /** One value of a Secret. */
  async secret(name: string, key: string): Promise<string> {
    return Buffer.from((await this.get("secrets", name)).data[key] ?? "", "base64").toString();
  }
}
