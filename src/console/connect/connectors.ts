import { MoldauError } from "../../core/errors.ts";
import { BadRequest } from "../http/request.ts";
import type { ConnectorDetail, ConnectorList, ConnectorRow, ConnectorTask } from "../shared/api.ts";
import type { ConnectorCheck, ConnectorPlugin, NewConnector } from "../shared/connect-api.ts";
import type { ConnectClient } from "./connect-client.ts";
import { checkOf } from "./connector-check.ts";
import { isSecretName } from "./secrets.ts";

/** Stands for a secret in a configuration. */
const SECRET = "***";

interface Status {
  readonly name: string;
  readonly type?: string;
  readonly connector: Omit<ConnectorTask, "id"> & { readonly worker_id?: string };
  readonly tasks: readonly (ConnectorTask & { readonly worker_id?: string })[];
}

type Config = Readonly<Record<string, string | null>>;

/** The connectors of a Connect cluster, as the console shows them. */
export class Connectors {
  readonly #client: ConnectClient;
  readonly #hidesTraces: boolean;

  /** `hidesTraces`: errors quote records, which these users may not see. */
  constructor(client: ConnectClient, hidesTraces: boolean) {
    this.#client = client;
    this.#hidesTraces = hidesTraces;
  }

  async list(): Promise<ConnectorList> {
    const found = await this.#client.call("GET", ["connectors"], { query: "?expand=status" });
    const connectors = Object.values(found as Record<string, { readonly status: Status }>).map(
      ({ status }) => withoutTraces(this.#rowOf(status)),
    );
    return {
      worker: this.#client.where,
      connectors: connectors.sort((a, b) => (a.name < b.name ? -1 : 1)),
    };
  }

  async detail(name: string): Promise<ConnectorDetail> {
    const [status, config, topics] = await Promise.all([
      this.#client.call("GET", ["connectors", name, "status"]),
      this.#config(name),
      // Workers may be configured not to know them.
      this.#client.call("GET", ["connectors", name, "topics"]).catch(() => undefined),
    ]);
    const used = topics as Record<string, { readonly topics: readonly string[] }> | undefined;
    return {
      ...this.#rowOf(status as Status),
      config: Object.fromEntries(
        Object.entries(config).map(([key, value]) => [key, isSecret(key, value) ? SECRET : value]),
      ),
      topics: used?.[name]?.topics.toSorted() ?? [],
    };
  }

  /** The connectors that the workers can run. */
  async plugins(): Promise<readonly ConnectorPlugin[]> {
    const found = (await this.#client.call("GET", ["connector-plugins"])) as ConnectorPlugin[];
    return found.map(({ class: name, type, version }) => ({ class: name, type, version }));
  }

  /** Lets the plugin check a configuration, which need not be complete. */
  async check({ name, config }: NewConnector, isNew: boolean): Promise<ConnectorCheck> {
    const plugin = config["connector.class"];
    if (typeof plugin !== "string" || plugin === "") {
      throw new BadRequest("The configuration has no connector.class.");
    }
    const secrets = isNew ? {} : secretsIn(await this.#config(name));
    const answer = await this.#client.call(
      "PUT",
      ["connector-plugins", plugin, "config", "validate"],
      { body: withSecrets({ ...config, name }, secrets) },
    );
    return checkOf(answer, Object.values(secrets));
  }

  /** The dry run of {@link create} and {@link configure}. */
  plan(connector: NewConnector, isNew: boolean): Promise<ConnectorCheck> {
    this.#checkMayConfigure();
    return this.check(connector, isNew);
  }

  async create({ name, config }: NewConnector): Promise<void> {
    this.#checkMayConfigure();
    const body = { name, config: { ...config, name } };
    await this.#client.call("POST", ["connectors"], { body });
  }

  /** Replaces the configuration. Secrets that are still hidden keep their values. */
  async configure({ name, config }: NewConnector): Promise<void> {
    this.#checkMayConfigure();
    const body = withSecrets(config, secretsIn(await this.#config(name)));
    await this.#client.call("PUT", ["connectors", name, "config"], { body });
  }

  #checkMayConfigure(): void {
    if (!this.#hidesTraces) return;
    throw new MoldauError("This console hides fields of records, which a connector can copy.", {
      code: "TOPIC_AUTHORIZATION_FAILED",
    });
  }

  async act(name: string, action: "pause" | "resume" | "restart"): Promise<void> {
    const isRestart = action === "restart";
    await this.#client.call(isRestart ? "POST" : "PUT", ["connectors", name, action], {
      query: isRestart ? "?includeTasks=true" : "",
    });
  }

  async restartTask(name: string, task: number): Promise<void> {
    await this.#client.call("POST", ["connectors", name, "tasks", String(task), "restart"]);
  }

  async delete(name: string): Promise<void> {
    await this.#client.call("DELETE", ["connectors", name]);
  }

  async #config(name: string): Promise<Config> {
    return (await this.#client.call("GET", ["connectors", name, "config"])) as Config;
  }

  #rowOf({ name, type = "unknown", connector, tasks }: Status): ConnectorRow {
    const shown = <T extends Status["connector"]>({
      worker_id: worker = "",
      trace,
      ...rest
    }: T) => ({
      ...rest,
      worker,
      ...(trace === undefined || trace === ""
        ? {}
        : { trace: this.#hidesTraces ? "Hidden, since errors quote records." : trace }),
    });
    return { name, type, ...shown(connector), tasks: tasks.map(shown) };
  }
}

/** Traces are long, and a list may have hundreds of connectors. */
function withoutTraces({ trace: _trace, tasks, ...row }: ConnectorRow): ConnectorRow {
  return { ...row, tasks: tasks.map(({ trace: _ofTask, ...task }) => task) };
}

function secretsIn(config: Config): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(config).flatMap(([key, value]) =>
      value !== null && isSecret(key, value) ? [[key, value]] : [],
    ),
  );
}

/** Puts secrets back where they are still hidden. */
function withSecrets(config: Config, secrets: Readonly<Record<string, string>>): Config {
  return Object.fromEntries(
    Object.entries(config).map(([key, value]) => [
      key,
      value === SECRET ? (secrets[key] ?? value) : value,
    ]),
  );
}

/** References such as `${file:…}` are no secrets. */
function isSecret(name: string, value: string | null | undefined): boolean {
  return (
    isSecretName(name) && typeof value === "string" && value !== "" && !/^\$\{.*\}$/.test(value)
  );
}
