import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type {
  ConnectorCheck,
  ConnectorConfig,
  ConnectorPlugin,
  NewConnector,
} from "../../../shared/connect-api.ts";
import { apiPath, call, useGet } from "../../state/api.ts";
import { ConnectorFields } from "./connector-fields.tsx";
import { Button } from "../common/button.tsx";
import { Field, Input, type Option } from "../common/field.tsx";
import { FormDialog } from "../common/form-dialog.tsx";
import { ProblemNotice } from "../common/page.tsx";
import { showProblem, showToast } from "../common/toast.tsx";
import { BadRequest } from "../../../../changes/input/checks.ts";

const CLASS = "connector.class";

/** Creates a connector, or changes the settings of one. Its plugin checks them first. */
export function ConnectorConfigDialog({
  name: known,
  config: before = {},
  onClose,
  onDone,
}: {
  /** `undefined` for a new connector. */
  name?: string | undefined;
  config?: ConnectorConfig;
  onClose: () => void;
  onDone: (name: string) => void;
}): JSX.Element {
  const [name, setName] = useState(known ?? "");
  const [config, setConfig] = useState(before);
  const [json, setJson] = useState<string | undefined>(undefined);
  const [check, setCheck] = useState<ConnectorCheck | undefined>(undefined);
  const [used, setUsed] = useState<ReadonlySet<string>>(new Set());
  const plugin = config[CLASS] ?? "";
  /** The plugin that `check` is about. */
  const checkedPlugin = useRef("");

  const ask = (of: NewConnector): Promise<ConnectorCheck> =>
    call("POST", "api/connector-plugins/validate", { ...of, isNew: known === undefined });
  // Learns the settings of the plugin. What is still missing is no error yet.
  useEffect(() => {
    if (plugin === checkedPlugin.current) return undefined;
    checkedPlugin.current = "";
    setCheck(undefined);
    let isOld = false;
    ask({ name, config }).then((answer) => {
      if (isOld) return;
      checkedPlugin.current = plugin;
      setUsed(new Set(Object.keys(config)));
      setCheck(withoutErrors(answer));
    }, showProblem);
    return () => {
      isOld = true;
    };
  }, [plugin]);

  /** Checks the settings; `undefined` if there are errors, which the form shows. */
  const checked = async (): Promise<NewConnector | undefined> => {
    const given = json === undefined ? { name, config } : connectorIn(json, name);
    const of = { ...given, config: filled(given.config, before) };
    const answer = await ask(of);
    checkedPlugin.current = of.config[CLASS] ?? "";
    setName(of.name);
    setConfig(of.config);
    setUsed(new Set(Object.keys(of.config)));
    setCheck(answer);
    if (!hasErrors(answer)) return of;
    // Errors are at the fields.
    setJson(undefined);
    requestAnimationFrame(() =>
      document.querySelector<HTMLElement>("dialog [aria-invalid=true]")?.focus(),
    );
    return undefined;
  };
  const run = async (): Promise<void> => {
    const right = await checked();
    if (right === undefined) return;
    if (known === undefined) await call("POST", "api/connectors", right);
    else await call("PUT", apiPath(["connectors", known, "config"]), { config: right.config });
    showToast(
      known === undefined ? `${right.name} created` : `${known} restarts with the new settings`,
    );
    onDone(right.name);
  };
  const onlyCheck = async (): Promise<void> => {
    if ((await checked()) !== undefined) showToast("Kafka Connect accepts these settings");
  };
  const change = (setting: string, value: string): void => {
    setConfig({ ...config, [setting]: value });
    setCheck((last) => last && withoutErrors(last, setting));
  };
  const toggleJson = (): void => {
    if (json !== undefined) {
      const given = connectorIn(json, name);
      setName(given.name);
      setConfig(given.config);
      setUsed(new Set(Object.keys(given.config)));
    }
    setJson(json === undefined ? JSON.stringify(config, null, 2) : undefined);
  };
  return (
    <FormDialog
      title={known === undefined ? "Create a connector" : `Settings of ${known}`}
      wide
      submit={{
        label: known === undefined ? "Create" : "Save",
        run,
        disabled: json === undefined && (name === "" || plugin === ""),
      }}
      buttons={
        <>
          <Button disabled={plugin === "" && json === undefined} onClick={onlyCheck}>
            Check
          </Button>
          <Button aria-pressed={json !== undefined} onClick={toggleJson}>
            As JSON
          </Button>
        </>
      }
      onClose={onClose}
    >
      {known === undefined ? (
        <div class="fields">
          <Field
            label="Name"
            autofocus
            autocapitalize="none"
            autocomplete="off"
            value={name}
            onInput={setName}
          />
          {json === undefined ? (
            <Plugins chosen={plugin} onChoose={(chosen) => setConfig({ [CLASS]: chosen })} />
          ) : null}
        </div>
      ) : null}
      {json === undefined ? (
        <Settings
          check={check}
          config={config}
          used={used}
          onChange={change}
          onAdd={(setting) => {
            setUsed(new Set([...used, setting]));
            change(setting, config[setting] ?? "");
          }}
        />
      ) : (
        <Field
          label="Settings as JSON; secrets written as *** keep their values"
          class="mono"
          rows={16}
          spellcheck={false}
          autofocus
          value={json}
          onInput={setJson}
        />
      )}
    </FormDialog>
  );
}

function Plugins({
  chosen,
  onChoose,
}: {
  chosen: string;
  onChoose: (plugin: string) => void;
}): JSX.Element {
  const { value = [], problem } = useGet<readonly ConnectorPlugin[]>("api/connector-plugins");
  if (problem !== undefined) return <ProblemNotice problem={problem} />;
  const options = value.map(({ class: name, type, version }): Option => [
    name,
    `${name.replace(/^.*\./, "")} (${type}, ${version})`,
  ]);
  if (chosen === "") options.unshift(["", "Choose a plugin"]);
  return <Field label="Plugin" options={options} value={chosen} onInput={onChoose} />;
}

function Settings({
  check,
  config,
  used,
  onChange,
  onAdd,
}: {
  check: ConnectorCheck | undefined;
  config: ConnectorConfig;
  used: ReadonlySet<string>;
  onChange: (name: string, value: string) => void;
  onAdd: (name: string) => void;
}): JSX.Element | null {
  if (check === undefined) return null;
  const described = new Set(check.settings.map(({ name }) => name));
  // Such as those of converters and clients, which only these classes know.
  const others = Object.keys(config)
    .filter((name) => !described.has(name) && name !== CLASS && name !== "name")
    .map((name) => ({
      name,
      type: "STRING",
      isRequired: false,
      defaultValue: null,
      importance: "HIGH",
      group: "Other",
      doc: "",
      choices: [],
      errors: [],
    }));
  const nameErrors = check.settings.find(({ name }) => name === "name")?.errors ?? [];
  const errors = [...nameErrors, ...check.otherErrors];
  return (
    <>
      {errors.length === 0 ? null : (
        <div class="notice error" role="alert">
          {errors.map((error) => (
            <span key={error}>{error}</span>
          ))}
        </div>
      )}
      <ConnectorFields
        settings={[...check.settings, ...others]}
        config={config}
        used={used}
        onChange={onChange}
      />
      <AddSetting onAdd={onAdd} />
    </>
  );
}

/** Adds a field for a setting that the plugin does not describe. */
function AddSetting({ onAdd }: { onAdd: (name: string) => void }): JSX.Element {
  const [name, setName] = useState("");
  return (
    <div class="row">
      <Input
        aria-label="Name of another setting"
        placeholder="value.converter.schemas.enable"
        autocapitalize="none"
        value={name}
        onInput={setName}
      />
      <Button
        disabled={name === ""}
        onClick={() => {
          onAdd(name);
          setName("");
        }}
      >
        Add a setting
      </Button>
    </div>
  );
}

function hasErrors({ settings, otherErrors }: ConnectorCheck): boolean {
  return otherErrors.length > 0 || settings.some(({ errors }) => errors.length > 0);
}

/** Without the errors of one setting, or of all. */
function withoutErrors({ settings, otherErrors }: ConnectorCheck, name?: string): ConnectorCheck {
  return {
    settings: settings.map((one) =>
      name === undefined || one.name === name ? { ...one, errors: [] } : one,
    ),
    otherErrors: name === undefined ? [] : otherErrors,
  };
}

/** Without settings that the user has left empty, which are at their defaults then. */
function filled(config: ConnectorConfig, before: ConnectorConfig): ConnectorConfig {
  return Object.fromEntries(
    Object.entries(config).filter(([name, value]) => value !== "" || before[name] === ""),
  );
}

/** The settings in a text: an object of them, or the request that creates a connector with Connect's own API. */
function connectorIn(json: string, name: string): NewConnector {
  const given = objectOf(JSON.parse(json));
  if (given === undefined) throw new BadRequest("The settings must be a JSON object.");
  const config = objectOf(given["config"]) ?? given;
  const named = [name, given["name"], config["name"]].find(
    (one) => typeof one === "string" && one !== "",
  );
  return { name: String(named ?? ""), config: config as ConnectorConfig };
}

function objectOf(value: unknown): Readonly<Record<string, unknown>> | undefined {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return undefined;
  return value as Readonly<Record<string, unknown>>;
}
