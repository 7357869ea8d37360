#!/usr/bin/env node
// This file uses only syntax that old versions of Node can run, so that they get as far as this message.
const { node, bun, deno } = process.versions;
if (Number.parseInt(node, 10) < 26 && bun === undefined && deno === undefined) {
  const system = process.platform === "win32" ? "win" : process.platform;
  const prefix = system === "darwin" && process.arch === "arm64" ? "node-bin" : "node";
  console.error(
    `moldau needs Node 26 or newer, but this is ${node}; run it with: ` +
      `npx -y -p ${prefix}-${system}-${process.arch}@26 moldau ${process.argv.slice(2).join(" ")}`,
  );
  process.exit(1);
}
const [{ main }, { nodeHostPlatform }] = await Promise.all([
  import("./main.ts"),
  import("../../common/platform/node/host-platform.ts"),
]);
// A closed pipe, as with `| head`, is no failure.
process.stdout.on("error", (error) => {
  if ("code" in error && error.code === "EPIPE") process.exit(0);
  throw error;
});
process.exitCode = await main(process, process.argv.slice(2), nodeHostPlatform);
