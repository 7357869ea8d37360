import type { SchemaInfo } from "../../../shared/schema-api.ts";
import { cluster } from "../../state/live.ts";
import { addressFlag, literal, shellWord, type Snippets } from "./snippets.ts";
import { commandLine, type Input } from "../../../../changes/declared/declaration.ts";
import { deleteSchema } from "../../../../changes/declared/schemas.ts";

const CONTENT_TYPE = "application/vnd.schemaregistry.v1+json";
const ENDINGS: Readonly<Record<string, string>> = { AVRO: "avsc", PROTOBUF: "proto", JSON: "json" };

/** A program that sends requests to the registry's own API. */
function requests(url: string, calls: readonly [method: string, path: string, body?: string][]) {
  const { user, mechanism } = cluster.value?.login ?? {};
  const hasLogin = user !== undefined && mechanism !== "OAUTHBEARER";
  const login = hasLogin
    ? `const login = ${literal(`${user}:`)} + (process.env.MOLDAU_PASSWORD ?? "");
const authorization = \`Basic \${Buffer.from(login).toString("base64")}\`;\n`
    : "";
  const lines = calls.map(([method, path, body]) => {
    const headers = [
      ...(hasLogin ? ["authorization"] : []),
      ...(body === undefined ? [] : [`"content-type": "${CONTENT_TYPE}"`]),
    ];
    const options = [
      `method: "${method}"`,
      ...(headers.length === 0 ? [] : [`headers: { ${headers.join(", ")} }`]),
      ...(body === undefined ? [] : [`body: JSON.stringify(${body})`]),
    ];
    return `{
  const response = await fetch(${literal(`${url}/${path}`)}, {
    ${options.join(",\n    ")},
  });
  if (!response.ok) throw new Error(await response.text());
  console.log(await response.json());
}
`;
  });
  return login + lines.join("");
}

/** The registry gets the login of the cluster. */
export const registryFlags = (url: string): string =>
  ` --registry ${shellWord(url)}${(cluster.value?.login ?? cluster.value?.connection?.profile) === undefined ? "" : addressFlag()}`;
const pathOf = (subject: string): string => `subjects/${encodeURIComponent(subject)}`;

export const subjectsSnippets = (url: string): Snippets => ({
  cli: `moldau schema list${registryFlags(url)}`,
  typescript: requests(url, [["GET", "subjects"]]),
});

export const subjectSnippets = (url: string, subject: string, version: number): Snippets => ({
  cli: `moldau schema show ${shellWord(subject)} --version ${version}${registryFlags(url)}`,
  typescript: requests(url, [["GET", `${pathOf(subject)}/versions/${version}`]]),
});

export function registerSnippets(
  url: string,
  subject: string,
  { type, schema, references }: SchemaInfo,
): Snippets {
  const file = `${subject.replaceAll(/[^\w.-]/g, "_")}.${ENDINGS[type] ?? "txt"}`;
  let end = "END";
  while (schema.split("\n").includes(end)) end += "_";
  const uses = references
    .map((one) => ` --reference ${shellWord(`${one.name}=${one.subject}:${one.version}`)}`)
    .join("");
  const body = {
    ...(type === "AVRO" ? {} : { schemaType: type }),
    schema,
    ...(references.length === 0 ? {} : { references }),
  };
  const word = shellWord(subject);
  return {
    cli: `cat > ${shellWord(`./${file}`)} <<'${end}'
${schema}
${end}
moldau schema register ${word} ${shellWord(`./${file}`)} --type ${type}${uses}${registryFlags(url)}`,
    typescript: requests(url, [["POST", `${pathOf(subject)}/versions`, JSON.stringify(body)]]),
  };
}

export function compatibilitySnippets(
  url: string,
  subject: string | undefined,
  level: string,
): Snippets {
  const path = subject === undefined ? "config" : `config/${encodeURIComponent(subject)}`;
  const body = JSON.stringify({ compatibility: level });
  return {
    cli: `moldau schema compatibility ${shellWord(subject ?? "-")} ${level}${registryFlags(url)}`,
    typescript: requests(url, [["PUT", path, body]]),
  };
}

export function deleteSchemaSnippets(
  url: string,
  { subject, version, isPermanent }: Input<typeof deleteSchema.input>,
  isDeleted: boolean,
): Snippets {
  const path = `${pathOf(subject)}${version === undefined ? "" : `/versions/${version}`}`;
  // A version is deleted for good only after it was deleted softly.
  const steps = [...(isDeleted ? [] : [""]), ...(isPermanent ? ["permanent"] : [])];
  return {
    cli: steps
      .map((step) =>
        commandLine(
          deleteSchema,
          { subject, version, isPermanent: step !== "" },
          registryFlags(url),
        ),
      )
      .join("\n"),
    typescript: requests(
      url,
      steps.map((step) => ["DELETE", `${path}${step === "" ? "" : `?${step}=true`}`]),
    ),
  };
}
