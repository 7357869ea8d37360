import { hasLongNumber } from "../../../../../common/core/exact-json.ts";
import type { Content, ProduceRequest } from "../../../shared/message-api.ts";
import {
  addressFlag,
  codecName,
  literal,
  program,
  registryFlag,
  registryOption,
  shellWord,
  type Snippets,
} from "./snippets.ts";

const PARTS = ["key", "value"] as const;
type Part = (typeof PARTS)[number];
/** The formats of the schemas that a request names. */
type Formats = Readonly<Record<Part, string | undefined>>;
/** What happens to placeholders: they stay as they are, or are filled in for one message or in a loop. */
type Filling = "none" | "once" | "loop";

export function produceSnippets(
  topic: string,
  request: ProduceRequest,
  formats: Formats,
): Snippets {
  const { repeat } = request;
  const filling = request.placeholders === false ? "none" : repeat === undefined ? "once" : "loop";
  const one = produceCommand(topic, request, filling);
  const codecs = withSchema(request).map((part) => [part, codecName(formats[part] ?? "")] as const);
  const imports = new Set(["connect", ...codecs.flatMap(([, codec]) => [codec, "topic"])]);
  const pauseS = repeat === undefined ? 0 : Number((1 / repeat.perSecond).toPrecision(3));
  return {
    cli:
      repeat === undefined
        ? one
        : `for i in $(seq 0 ${repeat.count - 1}); do\n  ${one}\n  sleep ${pauseS}\ndone`,
    typescript: program(
      produceProgram(topic, request, { filling, codecs, pauseMs: Math.round(pauseS * 1000) }),
      [...imports].sort().join(", "),
    ),
  };
}

/** The parts that are encoded with a schema. */
function withSchema(request: ProduceRequest): readonly Part[] {
  return PARTS.filter(
    (part) =>
      typeof request[part] === "string" && (request[`${part}Schema`] ?? undefined) !== undefined,
  );
}

function schemaFlags(request: ProduceRequest): string {
  const parts = withSchema(request);
  if (parts.length === 0) return "";
  const flags = PARTS.flatMap((part) => {
    if (parts.includes(part)) return [` --${part}-schema ${request[`${part}Schema`]?.id}`];
    return request[`${part}Schema`] === null && typeof request[part] === "string"
      ? [` --encode ${part}=string`]
      : [];
  });
  const message = request.valueSchema?.message;
  return `${flags.join("")}${message === undefined ? "" : ` --message ${shellWord(message)}`}${registryFlag()}`;
}

function produceCommand(topic: string, request: ProduceRequest, filling: Filling): string {
  const { key, value, headers = [], partition } = request;
  const textHeaders = headers.flatMap(({ key: name, value: content }) =>
    typeof content === "string" ? [` -H ${filledWord(`${name}=${content}`, filling)}`] : [],
  );
  const encoded = [
    ...(isBytes(key) ? [" --encode key=base64"] : []),
    ...(isBytes(value) ? [" --encode value=base64"] : []),
  ];
  const left = headers.length - textHeaders.length;
  const note = left === 0 ? "" : `# headers with binary values are missing here: ${left}\n`;
  const words = [
    `moldau produce ${shellWord(topic)}`,
    key === null ? "" : ` -k ${filledWord(plain(key), filling)}`,
    partition === undefined ? "" : ` -p ${partition}`,
    ...textHeaders,
    ...encoded,
    schemaFlags(request),
    value === null ? " --tombstone" : "",
    addressFlag(),
    // After --, a value that begins with a dash is not an option.
    value === null ? "" : ` -- ${filledWord(plain(value), filling)}`,
  ];
  return note + words.join("");
}

function isBytes(content: Content): content is { readonly base64: string } {
  return typeof content === "object" && content !== null;
}

function plain(content: Exclude<Content, null>): string {
  return typeof content === "string" ? content : content.base64;
}

const SHELL_FILL: Readonly<Record<string, string>> = {
  i: "$i",
  uuid: "$(uuidgen)",
  now: "$(date -u +%FT%TZ)",
};

/** Like {@link shellWord}, but the shell fills in placeholders. */
function filledWord(text: string, filling: Filling): string {
  const parts = text.split(/\{\{(i|uuid|now)\}\}/);
  if (parts.length === 1 || filling === "none") return shellWord(text);
  return parts
    .map((part, index) => {
      if (index % 2 === 0) return part === "" ? "" : shellWord(part);
      return part === "i" && filling === "once" ? "0" : `"${SHELL_FILL[part] ?? ""}"`;
    })
    .join("");
}

const PROGRAM_FILL: Readonly<Record<string, string>> = {
  i: "i",
  uuid: "crypto.randomUUID()",
  now: "new Date().toISOString()",
};

/** A TypeScript expression for the content, which fills in placeholders. */
function filledLiteral(content: Content, filling: Filling): string {
  if (content === null) return "null";
  if (typeof content !== "string") return `Buffer.from(${literal(content.base64)}, "base64")`;
  const parts = content.split(/\{\{(i|uuid|now)\}\}/);
  if (parts.length === 1 || filling === "none") return literal(content);
  const text = parts.map((part, index) => {
    if (index % 2 === 0) return part.replaceAll(/[\\`]|\$(?=\{)/g, "\\$&");
    return part === "i" && filling === "once" ? "0" : `\${${PROGRAM_FILL[part] ?? ""}}`;
  });
  return `\`${text.join("")}\``;
}

/** A reviver for JSON with a number that a double would round. */
const KEEP_DIGITS = `(_name, value, context?: any) =>
    typeof value === "number" && String(value) !== context.source ? (JSON as any).rawJSON(context.source) : value`;

interface ProgramOptions {
  readonly filling: Filling;
  readonly codecs: readonly (readonly [part: Part, codec: string])[];
  readonly pauseMs: number;
}

function produceProgram(
  topic: string,
  request: ProduceRequest,
  { filling, codecs, pauseMs }: ProgramOptions,
): string {
  const { headers = [], partition, repeat } = request;
  const isRepeated = repeat !== undefined;
  const fields = [
    ...PARTS.map((part) => {
      const content = request[part];
      const text = filledLiteral(content, filling);
      const isJson =
        typeof content === "string" &&
        withSchema(request).includes(part) &&
        /^\s*[[{"\d-]/.test(content);
      if (!isJson) return `${part}: ${text}`;
      return `${part}: JSON.parse(${text}${hasLongNumber(content) ? `, ${KEEP_DIGITS}` : ""})`;
    }),
    ...(partition === undefined ? [] : [`partition: ${partition}`]),
    ...(headers.length === 0
      ? []
      : [
          `headers: [${headers
            .map(
              ({ key: name, value: content }) =>
                `[${literal(name)}, ${filledLiteral(content, filling)}]`,
            )
            .join(", ")}]`,
        ]),
  ];
  const message = request.valueSchema?.message;
  const declared = codecs.map(([part, codec]) => {
    const type = part === "value" && message !== undefined ? `, message: ${literal(message)}` : "";
    return `  ${part}: ${codec}({ registry: ${registryOption()}${type} }),\n`;
  });
  const declaration =
    codecs.length === 0
      ? ""
      : `// The codec writes with the newest version of the schema.\nconst target = topic(${literal(topic)}, {\n${declared.join("")}});\n`;
  const send = `await producer.send(${codecs.length === 0 ? literal(topic) : "target"}, {\n${fields.map((field) => `  ${field},\n`).join("")}});`;
  const indented = send.replaceAll(/^/gm, "  ");
  const body = !isRepeated
    ? send
    : `for (let i = 0; i < ${repeat.count}; i++) {
${indented}
  await new Promise((resolve) => setTimeout(resolve, ${pauseMs}));
}`;
  return `${declaration}const producer = kafka.producer();\n${body}\nawait producer.close();`;
}
