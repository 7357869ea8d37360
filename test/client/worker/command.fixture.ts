import assert from "node:assert/strict";
import { SimHttp } from "../../../src/common/platform/simulated/http.ts";
import { commandPlatform, moldauHere } from "../../cli/moldau.fixture.ts";
import type { openShop } from "./shop.fixture.ts";

type Shop = Pick<Awaited<ReturnType<typeof openShop>>, "broker" | "hasUsers">;

/** Runs a command line as the administrator, and returns its output. */
export async function runCommand(
  { broker, hasUsers }: Shop,
  line: string,
): Promise<{ stdout: string; stderr: string }> {
  const [program, ...words] = line.split(" ").map((word) => word.replaceAll("'", ""));
  const platform = broker.platform();
  const { code, stdout, stderr } = await moldauHere(words, {
    platform: commandPlatform(platform, new SimHttp(platform.clock)),
    env: {
      MOLDAU_BOOTSTRAP: broker.bootstrap,
      XDG_CONFIG_HOME: "/nonexistent",
      ...(hasUsers && { MOLDAU_USER: "root", MOLDAU_PASSWORD: "secret" }),
    },
  });
  assert.deepEqual([program, code], ["moldau", 0], stderr);
  return { stdout, stderr };
}
