import type { JSX } from "preact";
import type { ConnectorConfig, ConnectorSetting } from "../../../shared/connect-api.ts";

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
  const groups = [...new Set(others.map(({ group }) => group))];
  const fieldsOf = (some: readonly ConnectorSetting[]): JSX.Element => (
    <div class="fields settings">
      {some.map((setting) => (
        <Field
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
      {groups.map((group) => {
        const some = others.filter((one) => one.group === group);
        return (
          <details key={group} open={some.some(({ errors }) => errors.length > 0)}>
            <summary>
              {group} <span class="muted">({some.length})</span>
            </summary>
            {fieldsOf(some)}
          </details>
        );
      })}
    </>
  );
}

function Field({
  of: { name, type, isRequired, defaultValue, doc, choices, errors },
  value,
  onChange,
}: {
  of: ConnectorSetting;
  value: string;
  onChange: (value: string) => void;
}): JSX.Element {
  const id = `setting-${name}`;
  const input = {
    id,
    class: "input",
    value,
    "aria-required": isRequired,
    "aria-invalid": errors.length > 0,
    "aria-describedby": `${id}-about`,
  };
  const options = type === "BOOLEAN" && choices.length === 0 ? ["true", "false"] : choices;
  const byDefault = defaultValue === null || defaultValue === "" ? undefined : defaultValue;
  return (
    <div class="field">
      <label for={id} class="mono">
        {name}
        {isRequired ? " *" : ""}
      </label>
      {type === "BOOLEAN" ? (
        <select {...input} onChange={(event) => onChange(event.currentTarget.value)}>
          <option value="">default{byDefault === undefined ? "" : `: ${byDefault}`}</option>
          {options.map((option) => (
            <option key={option}>{option}</option>
          ))}
        </select>
      ) : (
        <input
          {...input}
          {...(type === "PASSWORD"
            ? { type: "password", autocomplete: "new-password" }
            : { list: options.length === 0 ? undefined : `${id}-choices` })}
          autocapitalize="none"
          spellcheck={false}
          placeholder={byDefault}
          onInput={(event) => onChange(event.currentTarget.value)}
        />
      )}
      {options.length === 0 || type === "BOOLEAN" ? null : (
        <datalist id={`${id}-choices`}>
          {options.map((option) => (
            <option key={option} value={option} />
          ))}
        </datalist>
      )}
      <div id={`${id}-about`} class="small">
        {errors.map((error) => (
          <p key={error} class="refused">
            {error}
          </p>
        ))}
        <p class="muted">{doc}</p>
      </div>
    </div>
  );
}
