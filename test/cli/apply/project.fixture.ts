import assert from "node:assert/strict";
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import {
  Features,
  PASSWORD,
  REGISTRY,
  type FeatureOptions,
} from "../../console/pairs/features.fixture.ts";
import { jsonLines, type CommandOutcome } from "../moldau.fixture.ts";
import { commandsOf, type Commands } from "../pairs/commands.fixture.ts";

/** A cluster of the test kit with the topic `orders`, and a folder for `kafka.yaml`. With logins, `ada` runs the commands. */
export class Project implements AsyncDisposable {
  readonly features: Features;
  readonly moldau: Commands;
  readonly file: string;
  readonly #options: FeatureOptions;

  private constructor(features: Features, options: FeatureOptions) {
    this.features = features;
    this.#options = options;
    this.moldau = this.as("ada");
    this.file = this.path("kafka.yaml");
  }

  static async start(options: FeatureOptions = {}): Promise<Project> {
    return new Project(await Features.start(options), options);
  }

  as(user: string): Commands {
    const env = this.#options.schemas
      ? { MOLDAU_REGISTRY: REGISTRY.replace("//", `//${user}:${PASSWORD}@`) }
      : {};
    const { logins } = this.#options;
    return commandsOf(this.features, { ...(logins && { user }), env });
  }

  path(name: string): string {
    return join(this.features.cluster.folder, name);
  }

  write(files: Readonly<Record<string, string | object>>): void {
    for (const [name, content] of Object.entries(files)) {
      fs.mkdirSync(dirname(this.path(name)), { recursive: true });
      fs.writeFileSync(
        this.path(name),
        typeof content === "string" ? content : JSON.stringify(content),
      );
    }
  }

  /** Writes `kafka.yaml` and applies it. */
  apply(yaml: string, flags = "", commands = this.moldau): Promise<CommandOutcome> {
    this.write({ "kafka.yaml": yaml });
    return commands.run(`apply ${this.file} ${flags}`.trim());
  }

  /** The topics of applications with their partitions and own settings, as sorted lines. */
  async topics(): Promise<string[]> {
    const { admin } = this.features.kafka;
    const lines: string[] = [];
    for (const { name, partitions } of await admin.listTopics()) {
      if (name === "_schemas") continue;
      const own = (await admin.describeConfigs({ type: "topic", name }))
        .filter(({ source }) => source === "topic")
        .map((entry) => `${entry.name}=${entry.value}`);
      lines.push([name, partitions.length, ...own.sort()].join(" "));
    }
    return lines.sort();
  }

  /** The ACLs of all principals but the fixture's users, as sorted lines. */
  async acls(): Promise<string[]> {
    return (await this.features.kafka.admin.describeAcls())
      .filter(({ principal }) => !/^User:(?:bob|eve)$/.test(principal))
      .map((acl) =>
        [
          acl.principal,
          acl.permission,
          acl.operation,
          acl.resourceType,
          acl.patternType,
          acl.resourceName,
          acl.host,
        ].join(" "),
      )
      .sort();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.features[Symbol.asyncDispose]();
  }
}

/** The printed changes as `result kind name`. */
export function resultsIn({ stdout }: Pick<CommandOutcome, "stdout">): string[] {
  return jsonLines(stdout).map(({ result, kind, name }) => [result, kind, name].join(" "));
}

export function assertExit(
  { code, stdout, stderr }: CommandOutcome,
  expected: number,
  message = /(?:)/,
): void {
  assert.equal(code, expected, stdout + stderr);
  assert.match(stderr, message);
}
