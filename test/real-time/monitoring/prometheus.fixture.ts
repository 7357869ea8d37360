import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { join } from "node:path";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { outcomeOf, root } from "../cli/process.fixture.ts";
import { reservePort } from "../ports.fixture.ts";

export const RULES_FOLDER = join(root, "deploy", "prometheus");

interface Series {
  readonly metric: Readonly<Record<string, string>>;
  readonly value: readonly [time: number, value: string];
}

interface Alert {
  readonly state: string;
  readonly labels: { readonly alertname: string };
  readonly annotations: { readonly summary: string };
}

interface RuleGroup {
  readonly rules: readonly { readonly lastError?: string; readonly alerts: readonly Alert[] }[];
}

export interface Prometheus extends AsyncDisposable {
  query(expression: string): Promise<readonly Series[]>;
  /** One line for each alert that fires: its name and its summary. */
  firing(): Promise<string>;
}

/** Runs Prometheus with the configuration of the manual and the shipped rules, whose waiting times are cut to seconds. */
export async function startPrometheus(
  folder: string,
  targets: readonly string[],
): Promise<Prometheus> {
  const rules = fs.readFileSync(join(RULES_FOLDER, "alerts.yaml"), "utf8");
  fs.writeFileSync(join(folder, "alerts.yaml"), rules.replaceAll(/for: \d+m/g, "for: 2s"));
  const config = markedBlock("monitor-prometheus")
    .replaceAll("15s", "2s")
    .replace(
      /targets: .*/,
      `targets: ${JSON.stringify(targets)}\n        labels: { namespace: shop }`,
    );
  fs.writeFileSync(join(folder, "prometheus.yml"), config);
  const address = `127.0.0.1:${await reservePort()}`;
  const flags = [
    "--config.file=prometheus.yml",
    "--storage.tsdb.path=series",
    `--web.listen-address=${address}`,
  ];
  const child = spawn("prometheus", flags, { cwd: folder });
  const ended = outcomeOf(child);
  await once(child, "spawn");
  const ask = async <T>(path: string): Promise<T> => {
    if (child.exitCode !== null) throw new Error(`Prometheus has ended: ${(await ended).stderr}`);
    const response = await fetch(`http://${address}/api/v1/${path}`).catch(() =>
      assert.fail("Prometheus does not listen"),
    );
    const text = await response.text();
    assert.equal(response.status, 200, text);
    return (JSON.parse(text) as { data: T }).data;
  };
  return {
    async query(expression) {
      return (await ask<{ result: Series[] }>(`query?query=${encodeURIComponent(expression)}`))
        .result;
    },
    async firing() {
      const loaded = (await ask<{ groups: RuleGroup[] }>("rules")).groups.flatMap(
        (group) => group.rules,
      );
      for (const { lastError } of loaded) if (lastError !== undefined) throw new Error(lastError);
      return loaded
        .flatMap(({ alerts }) => alerts.filter(({ state }) => state === "firing"))
        .map(({ labels, annotations }) => `${labels.alertname}: ${annotations.summary}`)
        .join("\n");
    },
    async [Symbol.asyncDispose]() {
      child.kill("SIGKILL");
      await ended;
    },
  };
}
