import * as fs from "node:fs";
import type { IsolatedHost } from "./isolated-host.fixture.ts";
import { CHART } from "./control-plane.fixture.ts";

/** Writes a chart into the folder `parent` that has these objects, and Moldau as a dependency. */
export function writeParentChart(host: IsolatedHost, objects: readonly object[] = []): void {
  const dependencies = [{ name: "moldau", version: "*", condition: "moldau.enabled" }];
  const chart = { apiVersion: "v2", name: "parent", version: "1.0.0", dependencies };
  fs.cpSync(host.at(CHART), host.at("parent/charts/moldau"), { recursive: true });
  fs.writeFileSync(host.at("parent/Chart.yaml"), JSON.stringify(chart));
  fs.mkdirSync(host.at("parent/templates"));
  for (const [index, object] of objects.entries()) {
    fs.writeFileSync(host.at(`parent/templates/${index}.yaml`), JSON.stringify(object, null, 2));
  }
}
