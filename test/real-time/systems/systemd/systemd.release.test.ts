import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { messageOf } from "../../../../src/common/core/errors.ts";
import { fetchPackage } from "../installation.fixture.ts";
import { Container } from "./container.fixture.ts";
import {
  installAndStart,
  joinCluster,
  killNode,
  restartContainer,
  stopAndStart,
  useAnotherMount,
} from "./life-cycle.fixture.ts";
import {
  assertRestricted,
  useCodeCache,
  useEverything,
  useReadOnlyBucket,
} from "./restrictions.fixture.ts";
import { installPackage } from "./service.fixture.ts";
import { secureAsRoot, secureOneNode, secureOtherFolder, useMachineFolder } from "./tls.fixture.ts";

/** Network threads make other system calls on the oldest supported Node. */
const NODES = { bookworm: "26.0.0", trixie: process.versions.node };

async function pathOfNode(version: string): Promise<string> {
  if (version === process.versions.node) return process.execPath;
  const name = `node-linux-${process.arch}`;
  return join(await fetchPackage(`${name}@${version}`), name, "bin", "node");
}

async function assertExposure(container: Container): Promise<void> {
  assert.match(
    await container.shell("systemd-analyze security moldau"),
    /level for moldau.service: 1\.7 OK/,
  );
}

/** Each step continues with the container that the step before it has left. */
const STEPS: Readonly<Record<string, (container: Container) => Promise<void>>> = {
  "the recipe of the manual installs a service that starts": installAndStart,
  "systemd rates the exposure as the manual says": assertExposure,
  "the unit's restrictions are in force": assertRestricted,
  "the second start uses the code cache": useCodeCache,
  "a stop is clean, and loses no record": stopAndStart,
  "after kill -9 the node returns with its records": killNode,
  "after a shutdown or a crash of the container the node returns with its records":
    restartContainer,
  "a node with data on another mount runs only while that is mounted": useAnotherMount,
  "the restrictions allow all that a node uses": useEverything,
  "moldau secure gives the service TLS, and renews its certificate": secureOneNode,
  "moldau secure as root leaves the node neither open nor unable to restart": secureAsRoot,
  "moldau secure without the data folder says that it protects no node": secureOtherFolder,
  "the service runs with a folder of moldau secure --nodes": useMachineFolder,
  "three nodes whose names resolve late form a cluster, and restart in turn": joinCluster,
  "the log says how to make a read-only bucket writable": useReadOnlyBucket,
};

for (const [release, node] of Object.entries(NODES)) {
  test(`the unit works under the systemd of Debian ${release}, with Node ${node}`, async (t) => {
    await using container = new Container();
    await container.install(release);
    await installPackage(container, await pathOfNode(node));
    await container.boot();
    for (const [name, step] of Object.entries(STEPS)) {
      try {
        await step(container);
      } catch (error) {
        throw new Error(
          `the step "${name}" failed: ${messageOf(error)}\n${await container.journal()}`,
          { cause: error },
        );
      }
      t.diagnostic(name);
    }
    await container.stop("poweroff");
  });
}
