import { browserPath } from "../../test/real-time/browser/chromium.fixture.ts";
import { isAtOrBelow, suiteOf } from "../test-runner/suites.ts";

/** Programs, or files by their absolute paths, each with the package that has it. */
export type Packages = Readonly<Record<string, string>>;

/** A command of `run.mjs` with its arguments. */
export type Command = readonly string[];

export interface Part {
  readonly about: string;
  /** This command runs before the tests of all parts. */
  readonly preparation?: Command;
  /** The commands run side by side. Their seeds are fixed, so that the same code gives the same result. */
  readonly commands?: readonly Command[];
  /** Files and folders whose release tests this part runs. A file belongs to the part with the longest such path. */
  readonly tests?: readonly string[];
  /** This group of the interop suite runs beside the commands. */
  readonly interopGroup?: string;
  /** The quick tests of this folder run beside the commands. */
  readonly repeatedTests?: string;
  /** The files that the part uses although its code does not name them, for example because it lists a folder. */
  readonly reads?: RegExp;
  /** The part reads every file to which the links of the manual lead. */
  readonly readsManual?: true;
  /** A part on virtual time does not depend on the machine, so its failure means a change. Such parts run first. */
  readonly isVirtual?: true;
  /** A part that depends on short timeouts runs alone. */
  readonly runsAlone?: true;
  /** Environment variables of the commands. */
  readonly env?: Readonly<Record<string, string>>;
  readonly debian?: Packages;
  readonly condaForge?: Packages;
}

function hasBrowser(): boolean {
  try {
    return browserPath() !== "";
  } catch {
    return false;
  }
}

/** Besides the toolchains of the interop suite. */
export const CLIENT_PROGRAMS: Packages = {
  kcat: "kcat",
  zsh: "zsh",
  fish: "fish",
  pg_ctlcluster: "postgresql",
  ...(!hasBrowser() && {
    "chromium-headless-shell": "chromium-headless-shell",
  }),
};

const CONTAINER_PROGRAMS = {
  debian: { mmdebstrap: "mmdebstrap", nft: "nftables", ip: "iproute2", curl: "curl", kcat: "kcat" },
  condaForge: { podman: "podman", buildah: "buildah", runc: "runc" },
} as const;

const helm = (file: string, about: string): Part => ({
  about: `Helm on a real Kubernetes: ${about}; needs root`,
  tests: [`test/real-time/kubernetes${file}`],
  debian: {
    ...CONTAINER_PROGRAMS.debian,
    openssl: "openssl",
    containerd: "containerd",
    "/usr/lib/cni/bridge": "containernetworking-plugins",
  },
  condaForge: {
    ...CONTAINER_PROGRAMS.condaForge,
    coredns: "coredns",
    etcd: "etcd",
    helm: "kubernetes-helm",
    kubectl: "kubernetes-client",
    kubelet: "kubernetes-node",
    "kube-apiserver": "kubernetes-server",
  },
});

const ALL_ON_THREADS = { MOLDAU_NETWORK_THREADS: "all" };

const interop = (interopGroup: string, about: string): Part => ({
  about,
  interopGroup,
  debian: CLIENT_PROGRAMS,
});

/** Packing replaces the console's page, which other parts use, so it comes before them. */
const PACK: Command = ["package", "--pack-only"];
const INSTALLER_STEPS = "drop-in|examples/";

const chaos = (flags: string): Command[] => [["chaos", "--nodes", "3", ...flags.split(" ")]];

/** The part that runs a file, if that is a release test. */
export function partOfTest(file: string): string | undefined {
  if (suiteOf(file) !== "release") return undefined;
  const owners = [...parts].flatMap(([name, { tests = [] }]) =>
    tests.filter((path) => isAtOrBelow(file, path)).map((path) => ({ name, path })),
  );
  return owners.sort((a, b) => b.path.length - a.path.length)[0]?.name;
}

export type NamedPart = readonly [name: string, part: Part];

/** A part in real time often waits, so one alone would leave the cores idle. A part on virtual time uses them all. */
const PARTS_AT_ONCE = 2;

/** Each phase begins when the one before it has ended. */
export function phasesOf(all: readonly NamedPart[]): { atOnce: number; members: NamedPart[] }[] {
  return [
    { atOnce: 1, members: all.filter(([, part]) => part.isVirtual) },
    { atOnce: 1, members: all.filter(([, part]) => part.runsAlone) },
    {
      atOnce: PARTS_AT_ONCE,
      members: all.filter(([, part]) => !part.isVirtual && !part.runsAlone),
    },
  ];
}

/** The parts of a phase begin in this order. The longest ones come first, so that none ends long after the others. */
export const parts: ReadonlyMap<string, Part> = new Map(
  Object.entries<Part>({
    "own-client": interop("own-client", "Moldau's client with Apache Kafka's brokers"),
    "apache-kafka": interop(
      "apache-kafka",
      "answers and files beside Apache Kafka's, which confirms the recordings too",
    ),
    mixed: interop("mixed", "clusters with nodes of Moldau and of Apache Kafka"),
    tools: interop("tools", "the command line beside Apache Kafka's tools"),
    clients: interop("clients", "the clients of other projects"),
    frameworks: interop("frameworks", "Kafka Streams, Spring, Flink, Connect and Debezium"),
    "long-tests": {
      isVirtual: true,
      about: "the release tests on virtual time that no other part runs",
      tests: [""],
      debian: CLIENT_PROGRAMS,
    },
    modules: {
      isVirtual: true,
      about: "the release tests of single modules, and the fixed seeds of the simulator",
      tests: ["src", "test/simulator"],
    },
    applications: {
      isVirtual: true,
      about: "the release tests of the client, the drop-in and stream programs, on virtual time",
      tests: ["test/client", "test/kafkajs", "test/streams"],
    },
    "real-time": {
      about: "the release tests with real processes that no other part runs",
      tests: ["test/real-time"],
      debian: {
        ...CLIENT_PROGRAMS,
        "/usr/sbin/nginx": "nginx",
        prometheus: "prometheus",
      },
      condaForge: { duckdb: "duckdb-cli" },
    },
    browser: {
      about: "the release tests of the console in a browser",
      tests: ["test/real-time/browser"],
      debian: { ...CLIENT_PROGRAMS, "/usr/sbin/nginx": "nginx" },
    },
    postgres: {
      about: "the release tests of the outbox and its worker, with each driver",
      tests: ["test/real-time/postgres"],
      debian: { ...CLIENT_PROGRAMS, "/usr/sbin/pgbouncer": "pgbouncer" },
    },
    capture: {
      about:
        "generated histories of change capture, with PostgreSQL 14 to 18 and Apache Kafka; needs micromamba",
      tests: ["test/real-time/capture"],
      debian: { kcat: "kcat", pg_ctlcluster: "postgresql", "/usr/sbin/pgbouncer": "pgbouncer" },
    },
    package: {
      about: "the packed packages on two versions of Node, under Bun and Deno, and with bundlers",
      preparation: PACK,
      commands: [["package", "--only", `^(?!pack$|${INSTALLER_STEPS})`]],
      debian: { kcat: "kcat" },
    },
    installers: {
      about: "the packed drop-in for kafkajs with npm, pnpm and Yarn, and in the NestJS example",
      preparation: PACK,
      commands: [["package", "--only", `^(${INSTALLER_STEPS})`]],
      debian: { kcat: "kcat" },
    },
    helm: helm("", "the chart's objects, and the recipes for its values"),
    "helm-upgrade": helm(
      "/lifecycle.release.test.ts",
      "upgrade, scaling and reinstallation while a client writes",
    ),
    "helm-cluster": helm("/cluster.release.test.ts", "rolling restarts, a drain and a lost quorum"),
    upgrades: {
      about:
        "the data of every release, and the programs of the manuals since 0.6.0, with today's code",
      preparation: PACK,
      tests: ["test/real-time/upgrades"],
    },
    threads: {
      about:
        "the real-time tests and the core of interop, with every connection on a network thread",
      repeatedTests: "test/real-time",
      interopGroup: "core",
      env: ALL_ON_THREADS,
      debian: CLIENT_PROGRAMS,
    },
    connections: {
      about:
        "the contract of a connection, on the newest release of each supported Node, with and without sendfile",
      tests: ["test/real-time/connections"],
    },
    chaos: {
      runsAlone: true,
      about: "kills of three nodes, with every connection on a network thread",
      // At the default rate the clients saturate two cores, and would decide how long a start takes.
      commands: chaos("--cycles 10 --transactions --rate 25"),
      env: ALL_ON_THREADS,
      debian: CLIENT_PROGRAMS,
    },
    crashes: {
      runsAlone: true,
      about: "kills of three nodes, and crashes of all nodes that lose one disk",
      commands: chaos("--cycles 10 --crashes 3 --transactions --rate 25"),
      debian: CLIENT_PROGRAMS,
    },
    repairs: {
      runsAlone: true,
      about: "damaged files of three nodes, with every connection on a network thread",
      commands: chaos("--damage 20"),
      env: ALL_ON_THREADS,
      debian: CLIENT_PROGRAMS,
    },
    load: {
      runsAlone: true,
      about:
        "the parts of the interop suite that need the machine alone, such as the kills of stream programs",
      interopGroup: "load",
      debian: {
        ...CLIENT_PROGRAMS,
        "/usr/sbin/pgbouncer": "pgbouncer",
        "/usr/sbin/nginx": "nginx",
      },
    },
    "stream-store": {
      runsAlone: true,
      about: "the Stream Store, whose services must keep up with its traffic",
      tests: ["test/real-time/stream-store"],
      debian: CLIENT_PROGRAMS,
    },
    "bad-network": {
      runsAlone: true,
      about:
        "a service with an outbox, workers and a stream program under faults of the network; needs root",
      tests: ["test/real-time/bad-network"],
      debian: { ip: "iproute2", nft: "nftables", kcat: "kcat", pg_ctlcluster: "postgresql" },
    },
    "blocked-relay": {
      runsAlone: true,
      about: "an outbox whose database blocks its relay, with a server for each fault",
      tests: ["test/real-time/postgres/blocked.release.test.ts"],
      debian: { pg_ctlcluster: "postgresql" },
    },
    image: {
      about:
        "the image, built from its Dockerfile: read-only, with TLS, under Testcontainers; needs root",
      tests: ["test/real-time/docker"],
      ...CONTAINER_PROGRAMS,
    },
    systems: {
      about:
        "the first start; a broker under Wine, on arm64 under qemu, on musl and without the pinned Node; the workflow",
      tests: ["test/real-time/systems"],
      // In new clones it runs the tests of one module, and packs as the README says.
      reads: /^src\/common\/core\/.*\.ts$|^scripts\/release\/package\.ts$/,
      debian: {
        mmdebstrap: "mmdebstrap",
        "qemu-aarch64-static": "qemu-user-static",
        "/usr/aarch64-linux-gnu/lib/libstdc++.so.6": "libstdc++6-arm64-cross",
        "/usr/aarch64-linux-gnu/lib/libatomic.so.1": "libatomic1-arm64-cross",
      },
      condaForge: { actionlint: "actionlint" },
    },
    systemd: {
      about: "the packed package under the systemd of Debian 12 and 13, in containers; needs root",
      preparation: PACK,
      tests: ["test/real-time/systems/systemd"],
      debian: { mmdebstrap: "mmdebstrap" },
    },
    monitoring: {
      about: "alert rules and dashboard in a real Prometheus, and faults of a secure cluster",
      tests: ["test/real-time/monitoring"],
      debian: { prometheus: "prometheus", promtool: "prometheus", pg_ctlcluster: "postgresql" },
    },
    site: {
      about: "the manual as a site, in a browser",
      tests: ["test/real-time/browser/site.release.test.ts"],
      readsManual: true,
      debian: CLIENT_PROGRAMS,
    },
    pack: {
      about: "the files to publish, made from the present tree",
      preparation: PACK,
      reads: /\.md$|^docs\//,
    },
  }),
);
