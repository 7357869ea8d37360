// Builds the package for `npm install git+…`. npm installs the dependencies in its clone first, with the variable
// _PACOTE_NO_PREPARE_, and runs `postprepare` then. A script named `prepare` would work too, but npm warns of that one as an
// install script when a user installs the packed file.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { chooseNode, installRuntime, pinnedNode, root } from "./set-up.mjs";

if (pinnedNode() === undefined) await installRuntime();
const node = chooseNode();
const { status } = spawnSync(node, [join(root, "scripts", "build", "build.ts")], {
  stdio: "inherit",
});
process.exitCode = status ?? 1;
