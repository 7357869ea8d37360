/** The steps of the manual for installing, starting and stopping the service. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { markedBlock } from "../../../../scripts/docs/marked-blocks.ts";
import { type Container, until } from "./container.fixture.ts";
import {
  editUnit,
  untilLogged,
  property,
  reset,
  restart,
  serveNames,
  untilReady,
  whileWriting,
} from "./service.fixture.ts";

const hasStoppedCleanly = (container: Container, data: string): boolean =>
  fs.existsSync(container.at(`${data}/.kafka_cleanshutdown`));

export async function installAndStart(container: Container): Promise<void> {
  container.write("/root/server.properties", markedBlock("systemd-settings"));
  await container.shell(`${markedBlock("systemd-install")}\nsystemctl start moldau`);
  await untilReady(container);
  assert.equal(await container.shell("systemd-analyze verify moldau.service 2>&1"), "");
  assert.match(await container.shell("journalctl --sync; journalctl -u moldau"), /moldau\[\d+]: {/);
}

export async function stopAndStart(container: Container): Promise<void> {
  await whileWriting(container, { topic: "stopped" }, async () => {
    await container.shell("systemctl stop moldau; test ! -e /run/moldau/ready.json");
    assert.equal(await property(container, "Result"), "success");
    assert.ok(hasStoppedCleanly(container, "/var/lib/moldau/data"));
    await restart(container);
  });
}

export async function killNode(container: Container): Promise<void> {
  await whileWriting(container, { topic: "killed" }, async () => {
    await container.shell(`kill -9 ${await property(container, "MainPID")}`);
    await until("the ready file is gone", () =>
      container.shell("test ! -e /run/moldau/ready.json"),
    );
    await untilReady(container);
    assert.equal(await property(container, "NRestarts"), "1");
  });
}

/** @param data The node's data directory while no file system is mounted. */
export async function restartContainer(
  container: Container,
  data = "/var/lib/moldau/data",
): Promise<void> {
  for (const how of ["poweroff", "kill"] as const) {
    await whileWriting(container, { topic: how + data.replaceAll("/", "-") }, async () => {
      await container.stop(how);
      const isClean = hasStoppedCleanly(container, data);
      await container.boot();
      await untilReady(container);
      assert.equal(isClean, how === "poweroff");
      assert.equal(await property(container, "NRestarts"), "0");
    });
  }
}

export async function useAnotherMount(container: Container): Promise<void> {
  // A loop device would belong to the host. With noauto, only the unit's dependency mounts the folder at a boot.
  container.write("/etc/fstab", "/srv/disk /mnt/disk none bind,noauto");
  await container.shell(`
    moldau produce moved hello --create
    mkdir /srv/disk /mnt/disk
    systemctl daemon-reload
    systemctl start mnt-disk.mount
    ${markedBlock("systemd-folder")}
    systemctl stop moldau
    mv /var/lib/moldau/* /mnt/disk/moldau
    sed -i s,/var/lib/,/mnt/disk/, /etc/moldau/server.properties
    systemctl start moldau`);
  await untilLogged(container, /read-only.*ReadWritePaths/);
  await editUnit(container, markedBlock("systemd-mount"));
  await restart(container);
  await restartContainer(container, "/srv/disk/moldau/data");
  assert.equal(await container.shell("moldau consume moved -e -o raw"), "hello");

  await container.shell("systemctl stop mnt-disk.mount");
  assert.ok(hasStoppedCleanly(container, "/srv/disk/moldau/data"));
  // A file cannot be mounted on a folder.
  container.write("/etc/fstab", "/etc/hostname /mnt/disk none bind,noauto");
  const { output } = await container.attempt("systemctl daemon-reload; systemctl start moldau");
  assert.match(output, /dependency job for moldau.service failed/);
  assert.deepEqual(fs.readdirSync(container.at("/mnt/disk")), []);
}

/** The nodes `two` and `three` run under copies of the unit that have folders of their own. */
export async function joinCluster(container: Container): Promise<void> {
  const settings = markedBlock("node-settings");
  await reset(container, settings);
  const unit = await container.shell("cat deploy/systemd/moldau.service");
  for (const [name, id] of Object.entries({ two: 2, three: 3 })) {
    const renamed = (text: string): string =>
      text.replace(/(?<=\/|Directory=)moldau(?!\/environment)/g, name);
    container.write(`/etc/systemd/system/${name}.service`, renamed(unit));
    container.write(
      `/etc/${name}/server.properties`,
      renamed(settings).replace("node.id=1", `node.id=${id}`).replaceAll("//one", `//${name}`),
    );
  }
  await container.shell(`
    echo CLUSTER_ID=$(moldau kafka-storage random-uuid) > /etc/moldau/environment
    systemctl start moldau two three`);
  await untilLogged(container, /"level":60/);
  await using _dns = await serveNames(container, {
    one: "127.0.1.1",
    two: "127.0.1.2",
    three: "127.0.1.3",
  });
  const bootstrap = "one:9092,two:9092,three:9092";
  const health = `moldau cluster health --wait 2m -b ${bootstrap}`;
  await until("all nodes are ready", () =>
    container.shell("ls /run/{moldau,two,three}/ready.json"),
  );
  await whileWriting(container, { topic: "replicated", bootstrap }, async () => {
    for (const name of ["moldau", "two", "three"])
      await container.shell(`systemctl restart ${name}; ${health}`);
  });
  assert.match(
    await container.shell("journalctl -a -u moldau -u two -u three"),
    /replicated-0 has the leader.*shut/,
  );
  await container.shell("systemctl stop moldau two three");
  assert.ok(hasStoppedCleanly(container, "/var/lib/moldau"));
}
