import assert from "node:assert/strict";
import { PASSWORD, REGISTRY, type Features } from "../../console/pairs/features.fixture.ts";
import { SimHttp } from "../../../src/common/platform/simulated/http.ts";
import {
  commandPlatform,
  jsonLines,
  moldauHere,
  type CommandOptions,
  type CommandOutcome,
} from "../moldau.fixture.ts";

export interface Commands {
  /** Runs a command line, whose words have no spaces. */
  readonly run: (line: string, input?: string) => Promise<CommandOutcome>;
  /** The output of a command that must succeed. */
  readonly ok: (line: string, input?: string) => Promise<string>;
  /** One field of each object that a command prints. */
  readonly field: (line: string, name: string) => Promise<unknown[]>;
}

/** Commands against a cluster, as a user and with its registry if the options say so. */
export function commandsOf(
  { cluster }: Pick<Features, "cluster">,
  {
    user,
    schemas,
    env: variables,
    beforeAnswer,
  }: { user?: string; schemas?: true } & Pick<CommandOptions, "env" | "beforeAnswer"> = {},
): Commands {
  const { http } = cluster.serving.platform;
  assert.ok(http instanceof SimHttp);
  const env = {
    MOLDAU_BOOTSTRAP: cluster.bootstrap,
    XDG_CONFIG_HOME: "/nonexistent",
    ...(schemas ? { MOLDAU_REGISTRY: REGISTRY } : {}),
    ...(user === undefined ? {} : { MOLDAU_USER: user, MOLDAU_PASSWORD: PASSWORD }),
    ...variables,
  };
  const run: Commands["run"] = (line, input = "") =>
    moldauHere(line.split(" "), {
      platform: commandPlatform(cluster.broker.platform(), http),
      env,
      input,
      beforeAnswer,
    });
  const ok: Commands["ok"] = async (line, input) => {
    const { code, stdout, stderr } = await run(line, input);
    assert.equal(code, 0, `${line}\n${stdout}${stderr}`);
    return stdout;
  };
  return {
    run,
    ok,
    field: async (line, name) => jsonLines(await ok(line)).map((item) => item[name]),
  };
}
