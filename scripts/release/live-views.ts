/** Tries live views from the installed packages, with the browser's file loaded as a page without a bundler loads it. */
import * as fs from "node:fs";
import { join } from "node:path";
import { clientPackage } from "../build/small-packages/small-packages.ts";
import { environmentOf, run } from "../lib.ts";
import { withPackagedBroker } from "./packaged-broker.ts";

/** A module from a `data:` address cannot import its neighbours, so the file must stand alone. */
const programFor = (name: string): string => `import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import { connect, topic } from "${name}";
import { liveView, sendLive } from "${name}/live";

const file = fileURLToPath(import.meta.resolve("${name}/browser"));
assert.equal(createRequire(import.meta.url).resolve("${name}/browser"), file);
assert.doesNotMatch(readFileSync(file, "utf8"), /^import |\\brequire\\(/m);
const { watchLive } = await import("data:text/javascript;base64," + readFileSync(file, "base64"));

const scores = topic("scores-${name}", { key: "string", value: "string" });
const kafka = await connect(process.argv[2]);
await kafka.producer({ createTopics: true }).send(scores, { key: "ada", value: "7" });
const view = liveView(kafka, scores);
const server = createServer((_request, response) => sendLive(response, { scores: view.all() }));
await once(server.listen(0, "127.0.0.1"), "listening");
const watch = watchLive("http://127.0.0.1:" + server.address().port, (views) => {
  if (!views.scores) return;
  console.log(JSON.stringify([...views.scores.rows]));
  watch.stop();
});
await watch;
await kafka.close();
server.close();
`;

/** `folder` has `moldau` and `moldau-client` installed. */
export function runLiveViews(folder: string): Promise<string> {
  const env = environmentOf(process.execPath);
  return withPackagedBroker(folder, env, async (bootstrap) => {
    for (const name of ["moldau", clientPackage.name]) {
      fs.writeFileSync(join(folder, "live.mjs"), programFor(name));
      const { code, output } = await run(process.execPath, ["live.mjs", bootstrap], {
        cwd: folder,
        env,
      });
      if (code !== 0 || output !== '[["ada","7"]]\n') return `${name} printed:\n${output}`;
    }
    return "";
  });
}
