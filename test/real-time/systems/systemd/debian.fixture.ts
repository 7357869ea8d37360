import { join } from "node:path";
import { cached } from "../../../interop/cache.ts";
import { outputOf } from "../installation.fixture.ts";

const PACKAGES =
  "systemd-sysv,dbus,passwd,procps,libstdc++6,libatomic1,dnsmasq-base,openssl,curl,kcat,strace";

/** Returns a root directory with this release of Debian. It is shared, so do not change it. */
export async function debianRoot(release: string): Promise<string> {
  const folder = await cached(`systemd-${release}`, [import.meta.filename], async (into) => {
    const namespaces = ["--mount", "--pid", "--ipc", "--uts", "--fork", "--kill-child"];
    const flags = ["--variant=apt", `--include=${PACKAGES}`];
    const command = ["mmdebstrap", ...flags, release, join(into, "root")];
    await outputOf("unshare", [...namespaces, "--mount-proc", ...command]);
  });
  return join(folder, "root");
}
