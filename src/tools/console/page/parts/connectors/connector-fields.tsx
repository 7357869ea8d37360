import type { JSX } from "preact";
import type { ConnectorConfig, ConnectorSetting } from "../../../shared/connect-api.ts";
import { Field, type Option } from "../common/field.tsx";

/** The settings of a connector, those that matter most first. */
export function ConnectorFields({
  settings,
  config,
  used,
  onChange,
}: {
  settings: readonly ConnectorSetting[];
  config: ConnectorConfig;
  /** Settings that had a value before the user began to write, so that no field moves meanwhile. */
  used: ReadonlySet<string>;
  onChange: (name: string, value: string) => void;
}): JSX.Element {
  // Name and class have fields of their own.
  const shown = settings.filter(({ name }) => name !== "name" && name !== "connector.class");
  const isFirst = ({ name, isRequired, importance }: ConnectorSetting): boolean =>
    isRequired || used.has(name) || importance === "HIGH";
  const others = shown.filter((one) => !isFirst(one));
  const groups = Map.groupBy(others, ({ group }) => group);
  const fieldsOf = (some: readonly ConnectorSetting[]): JSX.Element => (
    <div class="fields settings">
      {some.map((setting) => (
        <SettingField
          key={setting.name}
          of={setting}
          value={config[setting.name] ?? ""}
          onChange={(value) => onChange(setting.name, value)}
        />
      ))}
    </div>
  );
  return (
    <>
      {fieldsOf(shown.filter(isFirst))}
      {[...groups].map(([group, some]) => (
        <details key={group} open={some.some(({ errors }) => errors.length > 0)}>
          <summary>
            {group} <span class="muted">({some.length})</span>
          </summary>
          {fieldsOf(some)}
        </details>
      ))}
    </>
  );
}

function SettingField({
  of: { name, type, isRequired, defaultValue, doc, choices, errors },
  value,
  onChange,
}: {
  of: ConnectorSetting;
  value: string;
  onChange: (value: string) => void;
}): JSX.Element {
  const list = `setting-${name}-choices`;
  const byDefault = defaultValue === null || defaultValue === "" ? undefined : defaultValue;
  const unset: Option = ["", byDefault === undefined ? "default" : `default: ${byDefault}`];
  const control =
    type === "BOOLEAN"
      ? { options: [unset, ...(choices.length === 0 ? ["true", "false"] : choices)] }
      : type === "PASSWORD"
        ? { type: "password", autocomplete: "new-password" }
        : { list: choices.length === 0 ? undefined : list };
  return (
    <Field
      label={isRequired ? `${name} *` : name}
      {...control}
      autocapitalize="none"
      spellcheck={false}
      placeholder={byDefault}
      aria-required={isRequired}
      aria-invalid={errors.length > 0}
      value={value}
      onInput={onChange}
    >
      <datalist id={list}>
        {choices.map((choice) => (
          <option key={choice} value={choice} />
        ))}
      </datalist>
      {errors.map((error) => (
        <p key={error} class="refused small">
          {error}
        </p>
      ))}
      <p class="muted small">{doc}</p>
    </Field>
  );
}
