// Runs the user's filter. Its content security policy allows `Function`, but no connections, imports or workers.
/* oxlint-disable typescript/no-implied-eval -- runs code that the user has written */
let compiled;
let source;

/** Matches strings, comments and regular expressions, which stay unchanged, and integers with 16 or more digits. */
const PIECES =
  /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`(?:\\.|[^`\\])*`|\/\/.*|\/\*[^]*?\*\/|(?<=(?:^|[(,=:[!&|?{};+]|=>|return)\s*)\/(?:\\.|\[(?:\\.|[^\]\\])*\]|[^/\\\n])+\/|(?<![\w$.])\d{16,}(?![\w$.])/g;

/** Writes integers that `number` would round as `bigint`, like in the messages: 90071992547164449n. */
function exact(text) {
  return text.replace(PIECES, (piece) =>
    /^\d+$/.test(piece) && !Number.isSafeInteger(Number(piece)) ? `${piece}n` : piece,
  );
}

const NAMES = ["partition", "offset", "timestamp", "key", "value", "headers"];
const ASSIGNMENT = String.raw`\s*(?:${NAMES.join("|")})\b[\w$.[\]"]*\s*=(?![=>])`;

function compile(filter) {
  const text = exact(filter);
  const code = text.replace(PIECES, '""');
  const assigns = new Error("= assigns a value. Compare with == or ===.");
  let expression;
  try {
    expression = new Function(...NAMES, `"use strict"; return (${text.replace(/;\s*$/, "")}\n);`);
  } catch {
    const body = new Function(...NAMES, `"use strict"; ${text}`);
    if (!/\breturn\b/.test(code))
      throw new Error("it returns nothing. Write one expression, or use return.");
    if (new RegExp(`\\breturn${ASSIGNMENT}`).test(code)) throw assigns;
    return body;
  }
  // Before a comma, an assignment prepares the expression that decides.
  if (new RegExp(`(?:^|\\()${ASSIGNMENT}[^,]*$`).test(code)) throw assigns;
  return expression;
}

onmessage = ({ data }) => {
  const { id, messages } = data;
  try {
    if (compiled === undefined || source !== data.source) {
      source = data.source;
      compiled = compile(source);
    }
    const kept = messages.map((m) => {
      try {
        return Boolean(compiled(m.partition, m.offset, m.timestamp, m.key, m.value, m.headers));
      } catch (error) {
        // A message without the field is not decided. Mixing bigint and number is an error in the filter.
        if (error instanceof TypeError && !/BigInt/.test(error.message)) return error.message;
        throw error;
      }
    });
    postMessage({ kind: "kept", id, kept });
  } catch (error) {
    postMessage({
      kind: "failed",
      id,
      message: error instanceof Error ? error.message : String(error),
    });
  }
};
