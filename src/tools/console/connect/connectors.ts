import { MoldauError } from "../../../common/core/errors.ts";
import { BadRequest } from "../../changes/input/checks.ts";
import { HIDDEN_ERROR } from "../messages/masks.ts";
import type {
  ConnectorCheck,
  ConnectorPlugin,
  NewConnector,
  ConnectorDetail,
  ConnectorList,
  ConnectorRow,
  ConnectorTask,
} from "../shared/connect-api.ts";
import type { ConnectClient } from "./connect-client.ts";
import { checkOf } from "./connector-check.ts";
import { fetchDeclaredPasswords } from "./declared-passwords.ts";
import { hideSecrets, listSecrets, redact, redactLogins, restoreSecrets } from "./secrets.ts";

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
      ({ status }) => withoutTraces(this.#rowOf(status, [])),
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
      // Workers may be configured not to track the topics of connectors.
      this.#client.call("GET", ["connectors", name, "topics"]).catch(() => undefined),
    ]);
    const used = topics as Record<string, { readonly topics: readonly string[] }> | undefined;
    const declared = await fetchDeclaredPasswords(this.#client, config);
    return {
      ...this.#rowOf(status as Status, listSecrets(config, declared)),
      config: hideSecrets(config, declared),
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
    const body = restoreSecrets({ ...config, name }, isNew ? {} : await this.#config(name));
    const answer = await this.#client
      .call("PUT", ["connector-plugins", plugin, "config", "validate"], { body })
      .catch((error: unknown) => this.#throwRedacted(error, body));
    return checkOf(answer, await this.#secrets(body));
  }

  /** The dry run of {@link create} and {@link configure}. */
  plan(connector: NewConnector, isNew: boolean): Promise<ConnectorCheck> {
    this.#checkMayConfigure();
    return this.check(connector, isNew);
  }

  async create({ name, config }: NewConnector): Promise<void> {
    this.#checkMayConfigure();
    const body = { name, config: restoreSecrets({ ...config, name }, {}) };
    await this.#client
      .call("POST", ["connectors"], { body })
      .catch((error: unknown) => this.#throwRedacted(error, body.config));
  }

  /** Replaces the configuration. Secrets that are still hidden keep their values. */
  async configure({ name, config }: NewConnector): Promise<void> {
    this.#checkMayConfigure();
    const body = restoreSecrets(config, await this.#config(name));
    await this.#client
      .call("PUT", ["connectors", name, "config"], { body })
      .catch((error: unknown) => this.#throwRedacted(error, body));
  }

  async #secrets(config: Config): Promise<readonly string[]> {
    return listSecrets(config, await fetchDeclaredPasswords(this.#client, config));
  }

  /** When Connect refuses a configuration, it quotes the invalid values. */
  async #throwRedacted(error: unknown, config: Config): Promise<never> {
    if (error instanceof MoldauError && error.code === "CONNECT_REFUSED") {
      error.message = redactLogins(redact(error.message, await this.#secrets(config)));
    }
    throw error;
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

  #rowOf(
    { name, type = "unknown", connector, tasks }: Status,
    secrets: readonly string[],
  ): ConnectorRow {
    const shown = <T extends Status["connector"]>({
      worker_id: worker = "",
      trace,
      ...rest
    }: T) => ({
      ...rest,
      worker,
      ...(trace === undefined || trace === ""
        ? {}
        : { trace: this.#hidesTraces ? HIDDEN_ERROR : redactLogins(redact(trace, secrets)) }),
    });
    return { name, type, ...shown(connector), tasks: tasks.map(shown) };
  }
}

/** Traces are long, and a list may have hundreds of connectors. */
function withoutTraces({ trace: _trace, tasks, ...row }: ConnectorRow): ConnectorRow {
  return { ...row, tasks: tasks.map(({ trace: _ofTask, ...task }) => task) };
}
