/** Commands and checks for the unit `moldau` in a container. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { root } from "../../../../scripts/lib.ts";
import { outputOf } from "../installation.fixture.ts";
import { type Container, until } from "./container.fixture.ts";

const PACKAGE = "/usr/local/lib/node_modules/moldau";

/** Installs Node and the packed package. npm runs on the host, because the container reaches no registry. */
export async function installPackage(container: Container, node: string): Promise<void> {
  const tarball = join(root, ".cache", "package", "moldau.tgz");
  assert.ok(fs.existsSync(tarball), "this test needs `npm run package -- --pack-only` first");
  fs.cpSync(fs.realpathSync(node), container.at("/usr/local/bin/node"));
  const flags = ["--global", "--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline"];
  await outputOf("npm", ["install", ...flags, "--prefix", container.at("/usr/local"), tarball]);
  assert.ok(fs.existsSync(container.at(`${PACKAGE}/deploy/systemd/moldau.service`)));
  // A change of the unit can be tried without packing again.
  fs.cpSync(join(root, "deploy"), container.at("/root/deploy"), { recursive: true });
  for (const name of ["writer.mjs", "observer.cjs"])
    fs.cpSync(join(import.meta.dirname, name), container.at(`/usr/local/lib/${name}`));
}

export function property(container: Container, name: string): Promise<string> {
  return container.shell(`systemctl show moldau --value --property ${name}`);
}

export async function untilReady(container: Container): Promise<void> {
  await until("the node is ready", () => container.shell("test -s /run/moldau/ready.json"));
}

export async function restart(container: Container): Promise<void> {
  await container.shell("systemctl restart moldau");
  await untilReady(container);
}

/** The output of the node since its last start. */
export async function nodeLog(container: Container): Promise<string> {
  const id = await property(container, "InvocationID");
  return container.shell(`journalctl --sync; journalctl -q -a -o cat _SYSTEMD_INVOCATION_ID=${id}`);
}

export async function untilLogged(container: Container, line: RegExp): Promise<void> {
  await until(`the node logs ${line}`, async () => line.test(await nodeLog(container)));
}

/** Stops the node, and gives it these settings, no data and the unit as it is shipped. */
export async function reset(container: Container, ...settings: string[]): Promise<void> {
  container.write("/root/server.properties", ...settings);
  await container.shell(`
    systemctl stop moldau
    rm -rf /var/lib/moldau /etc/moldau/environment /etc/systemd/system/moldau.service.d
    cp server.properties /etc/moldau
    cp deploy/systemd/moldau.service /etc/systemd/system
    systemctl daemon-reload
    systemctl reset-failed`);
}

/** Runs `systemctl edit`, which needs a terminal, with an editor that saves this text. */
export async function editUnit(container: Container, text: string, flags = ""): Promise<void> {
  container.write("/root/edited", text);
  // Some versions pass a line number before the file.
  container.write("/root/editor", 'cp /root/edited "${@: -1}"');
  await container.shell(
    `SYSTEMD_EDITOR="bash /root/editor" script -qec "systemctl edit ${flags} moldau" /dev/null`,
  );
}

/** Runs `disturb` while a client writes to a new topic, and checks that each acknowledged record is there once. */
export async function whileWriting(
  container: Container,
  { topic, bootstrap = "127.0.0.1:9092" }: { topic: string; bootstrap?: string },
  disturb: () => Promise<void>,
): Promise<void> {
  const file = `/root/${topic}.acknowledged`;
  fs.writeFileSync(container.at(file), "");
  const acknowledged = (): number => fs.statSync(container.at(file)).size;
  const untilMore = async (): Promise<void> => {
    const before = acknowledged();
    await until("more records are acknowledged", () => acknowledged() > before + 20);
  };
  const bootId = (): Promise<string> => container.shell("cat /proc/sys/kernel/random/boot_id");
  const firstBoot = await bootId();
  await container.shell(
    `systemd-run --unit ${topic} node /usr/local/lib/writer.mjs ${bootstrap} ${topic} ${file}`,
  );
  await untilMore();
  await disturb();
  if ((await bootId()) === firstBoot) {
    await untilMore();
    await container.shell(`systemctl stop ${topic}`);
  }
  const values = (await container.shell(`kcat -C -qe -b ${bootstrap} -t ${topic}`)).split("\n");
  assert.ok(
    values.length >= acknowledged(),
    `${values.length} of ${acknowledged()} records remain`,
  );
  assert.deepEqual(values.map(Number), [...values.keys()]);
}

/** Starts a DNS server in the container. No file of the resolver has its names. */
export async function serveNames(
  container: Container,
  addresses: Readonly<Record<string, string>>,
): Promise<AsyncDisposable> {
  const records = Object.entries(addresses).map(([name, to]) => `--host-record=${name},${to}`);
  await container.shell(
    `systemd-run --unit dns -p Type=forking dnsmasq --no-resolv --no-hosts --local=/#/ ${records.join(" ")}`,
  );
  return {
    [Symbol.asyncDispose]: async () => {
      await container.shell("systemctl stop dns");
    },
  };
}
