import { browserPath } from "../../test/real-time/browser/chromium.fixture.ts";
import { importsOf, readSources } from "../checks/check-layers.ts";
import { isAtOrBelow, suiteOf, testFiles } from "../test-runner/suites.ts";

/** Programs, or files by their absolute paths, each with the package that has it. */
export type Packages = Readonly<Record<string, string>>;

/** An npm script with its arguments. */
export type Command = readonly string[];

export interface Part {
  readonly about: string;
  /** This command runs before the tests of all parts. */
  readonly preparation?: Command;
  /** The commands run side by side. */
  readonly commands?: (seed: number) => readonly Command[];
  /** Files and folders whose release tests this part runs. The part `long-tests` leaves them out. */
  readonly tests?: readonly string[];
  /**
   * A part that depends on short timeouts runs `alone`, before the others. A part in the `background` begins at
   * once, and uses only the CPU time that all others leave, so it must have no time limit.
   */
  readonly turn?: "alone" | "background";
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

const ALL_ON_THREADS = { MOLDAU_NETWORK_THREADS: "all" };

function simulation(seed: number, nodes: number, count: number): string[] {
  const steps = nodes === 1 ? [] : ["--steps", "150"];
  return ["sim", "--seed", `${seed}`, "--seeds", `${count}`, "--nodes", `${nodes}`, ...steps];
}

/** The test files of `.ci/run` that use fast-check, also through a fixture. No other file depends on the seed. */
function propertyTests(): string[] {
  const sources = readSources();
  const imports = sources.flatMap((file) =>
    importsOf(file).map(({ target }) => ({ user: file.path, target })),
  );
  const users = Map.groupBy(imports, ({ target }) => target);
  const reached = new Set(
    sources.filter(({ text }) => /from "fast-check";$/m.test(text)).map(({ path }) => path),
  );
  for (const used of reached) for (const { user } of users.get(used) ?? []) reached.add(user);
  return testFiles().filter((file) => reached.has(file) && ["quick", "ci"].includes(suiteOf(file)));
}

function testsOfNoPart(): string[] {
  const taken = [...parts.values()].flatMap((part) => part.tests ?? []);
  return testFiles().filter(
    (file) => suiteOf(file) === "release" && !taken.some((path) => isAtOrBelow(file, path)),
  );
}

/** The parts begin in this order. The longest ones come first, so that none ends long after the others. */
export const parts: ReadonlyMap<string, Part> = new Map(
  Object.entries<Part>({
    interop: {
      about:
        "the parts of the interop suite that .ci/run leaves out; they confirm the recordings too",
      commands: () => [["interop", "--rest", "--only", "together"]],
      debian: CLIENT_PROGRAMS,
    },
    "long-tests": {
      about: "the test files named NAME.release.test.ts that no other part runs",
      commands: () => [["test", ...testsOfNoPart()]],
      debian: { ...CLIENT_PROGRAMS, "/usr/sbin/nginx": "nginx" },
    },
    package: {
      about:
        "the packed packages on three versions of Node, under Bun and Deno, with bundlers and with package managers",
      // Packing replaces the console's page, which other parts use.
      preparation: ["package", "--pack-only"],
      commands: () => [["package", "--only", "^(?!pack$)"]],
      debian: { kcat: "kcat" },
    },
    helm: {
      about:
        "the Helm chart on the control plane of Kubernetes, with its pods under podman; needs root",
      tests: ["test/real-time/kubernetes"],
      debian: { ...CONTAINER_PROGRAMS.debian, openssl: "openssl" },
      condaForge: {
        ...CONTAINER_PROGRAMS.condaForge,
        etcd: "etcd",
        helm: "kubernetes-helm",
        kubectl: "kubernetes-client",
        "kube-apiserver": "kubernetes-server",
      },
    },
    properties: {
      about: "the property tests of .ci/run with a new seed",
      commands: (seed) => [["test", "--seed", `${seed}`, ...propertyTests()]],
    },
    threads: {
      about:
        "the real-time tests and the core of interop, with every connection on a network thread",
      commands: () => [
        ["test", "test/real-time"],
        ["interop", "--core"],
      ],
      env: ALL_ON_THREADS,
      debian: CLIENT_PROGRAMS,
    },
    connections: {
      about:
        "the contract of a connection, on the newest release of each supported Node, with and without sendfile",
      tests: ["test/real-time/connections"],
    },
    chaos: {
      turn: "alone",
      about: "kills of three nodes, with every connection on a network thread",
      // At the default rate the clients saturate two cores, and would decide how long a start takes.
      commands: () => [
        ["chaos", "--nodes", "3", "--cycles", "10", "--transactions", "--rate", "25"],
      ],
      env: ALL_ON_THREADS,
      debian: CLIENT_PROGRAMS,
    },
    repairs: {
      turn: "alone",
      about: "damaged files of three nodes, with every connection on a network thread",
      commands: (seed) => [["chaos", "--nodes", "3", "--damage", "15", "--seed", `${seed}`]],
      env: ALL_ON_THREADS,
      debian: CLIENT_PROGRAMS,
    },
    load: {
      turn: "alone",
      about:
        "the parts of the interop suite that need the machine alone, such as the kills of stream programs",
      commands: () => [["interop", "--only", "alone"]],
      debian: CLIENT_PROGRAMS,
    },
    sql: {
      turn: "background",
      about: "new generated stream programs must give the results of SQL",
      commands: (seed) => [["streams-sql", "--seed", `${seed}`, "--seeds", "250"]],
    },
    seeds: {
      turn: "background",
      about:
        "new seeds of the simulator, with 1, 3 and 5 nodes, a stream program, a bucket, and unclean elections",
      commands: (seed) => [
        simulation(seed, 1, 50),
        simulation(seed, 3, 50),
        simulation(seed, 5, 10),
        [...simulation(seed, 3, 10), "--streams"],
        [...simulation(seed, 3, 50), "--tiering"],
        [...simulation(seed, 1, 20), "--tiering"],
        ["sim", "--unclean", "--seed", `${seed}`, "--seeds", "15"],
      ],
    },
    weeks: {
      turn: "background",
      about: "new generated weeks of an operator: the advised restores must undo each mistake",
      commands: (seed) => [
        ["week", "--seed", `${seed}`, "--seeds", "20"],
        ["week", "--seed", `${seed}`, "--seeds", "8", "--nodes", "3"],
      ],
    },
    moves: {
      turn: "background",
      about: "new generated sequences of interrupted commands that move replicas and change nodes",
      commands: (seed) => [
        ["moves", "--seed", `${seed}`, "--seeds", "20"],
        ["moves", "--seed", `${seed + 20}`, "--seeds", "8", "--jobs", "10"],
      ],
    },
    image: {
      about:
        "the image, built from its Dockerfile: read-only, with TLS, under Testcontainers; needs root",
      tests: ["test/real-time/docker"],
      ...CONTAINER_PROGRAMS,
    },
    systems: {
      about:
        "the first start; a broker under Wine, on arm64 under qemu, on musl and without the pinned Node; the systemd unit; the workflow",
      tests: ["test/real-time/systems"],
      debian: {
        mmdebstrap: "mmdebstrap",
        wine: "wine",
        "/usr/lib/wine/wine64": "wine64",
        "qemu-aarch64-static": "qemu-user-static",
        "/usr/aarch64-linux-gnu/lib/libstdc++.so.6": "libstdc++6-arm64-cross",
        "systemd-analyze": "systemd",
      },
      condaForge: { actionlint: "actionlint" },
    },
    monitoring: {
      about: "alert rules and dashboard in a real Prometheus, and faults of a secure cluster",
      tests: ["test/real-time/monitoring"],
      debian: { prometheus: "prometheus", promtool: "prometheus" },
    },
  }),
);
