import { isObject } from "../options/kinds.ts";

/** Maximum length of a cause's message. */
export const CAUSE_MESSAGE_LENGTH_MAX = 200;
/** Maximum length of a cause's name. Java's class names are long. */
export const CAUSE_NAME_LENGTH_MAX = 100;
/** Only this much of a message is read, which bounds the time for a long one. */
const READ_LENGTH_MAX = 2_000;
/** How far `error.cause` is followed. This also ends a cycle. */
const CHAIN_LENGTH_MAX = 5;

/** A quote without an end hides the rest, because the message may have been cut. An apostrophe in a word begins no quote. */
const QUOTED =
  /"(?:[^"\\]|\\.?)*(?:"|$)|(?<![\p{L}\p{N}])'(?:[^'\\]|\\.?|'(?=[\p{L}\p{N}]))*(?:'|$)|`[^`]*(?:`|$)|[“„][^“”]*(?:[“”]|$)|‘[^’]*(?:’|$)|«[^»]*(?:»|$)/su;
/** A word, with the punctuation inside of numbers, ids, addresses and URLs. */
const WORD = /[\p{L}\p{N}_]+(?:[-.:,/@+=?&%#~]+[\p{L}\p{N}_]+)*/u;
/** Words with a digit, e-mail addresses, URLs, and hexadecimal ids that happen to have no digit. */
const VARIABLE_WORD = /\p{N}|@|:\/\/|^[a-f-]{8,}$/iu;
/** The words that announce an HTTP status, as in `HTTP/1.1 503`, `status code 503` or `"statusCode":503`. */
const STATUS_WORD =
  /[a-z_.]*status(?:[ _]?code)?|(?:response|error)[ _]?code|http(?:\/\d(?:\.\d)?)?(?: error| code)?/u
    .source;
const STATUS_NAME = `(?:${STATUS_WORD}|["'](?:${STATUS_WORD})["'])(?: of| was| is)?[ :=(]{1,3}`;
/** After these verbs a number may also count something, as in "returned 404 rows". So no noun may follow it. */
const STATUS_VERB =
  /(?:(?:answered|responded|replied|returned)(?: with)?(?: an?)?|(?:failed|rejected) with):? (?!\d+ (?!(?:after|and|at|but|for|from|in|instead|on|to|when|while|with)\b)\p{L})/u;
/** Three digits that are not the beginning of an id, a decimal or a duration. */
const STATUS_CODE = /[1-5]\d\d(?![-.:,/]?[\p{L}\p{N}_])/u;
const PART = new RegExp(
  `((?:${STATUS_NAME}|${STATUS_VERB.source})${STATUS_CODE.source})|(${QUOTED.source})|${WORD.source}`,
  "gisu",
);
/** Stands for each part that was left out. */
const GAP = "…";

/** What errors of one kind have in common. It is the same for all records that fail for one reason. */
export interface Cause {
  /** The error's name, such as `TypeError`. */
  readonly name: string;
  /** The message without numbers, ids and quoted strings. An HTTP status stays, because 400 and 503 need different remedies. */
  readonly message: string;
}

/** The cause of anything that a handler can throw. */
export function causeOf(thrown: unknown): Cause {
  return causeFrom({ name: errorNameOf(thrown), message: messageWithCausesOf(thrown) });
}

/** The cause of an error whose name and whole message are known, for example from the headers of a dead letter. */
export function causeFrom({ name, message }: Cause): Cause {
  const general = message
    .slice(0, READ_LENGTH_MAX)
    .replaceAll(PART, (part, status?: string, quoted?: string) => {
      if (status !== undefined) return part;
      return quoted !== undefined || VARIABLE_WORD.test(part) ? GAP : part;
    });
  return {
    name: asLine(name.slice(0, READ_LENGTH_MAX), CAUSE_NAME_LENGTH_MAX),
    message: asLine(general, CAUSE_MESSAGE_LENGTH_MAX),
  };
}

/** A property of an error if it is a string. Never throws, although a getter of the program may. */
export function textPropertyOf(thrown: unknown, name: string): string | undefined {
  try {
    const value = isObject(thrown) ? thrown[name] : undefined;
    return typeof value === "string" ? value : undefined;
  } catch {
    return undefined;
  }
}

/** The name of an error. A subclass that sets no name is known by its class. */
export function errorNameOf(thrown: unknown): string {
  const name = textPropertyOf(thrown, "name") ?? "";
  if (name !== "" && name !== "Error") return name;
  return (thrown instanceof Error && thrown.constructor.name) || "Error";
}

/** The whole message of an error. Never throws, not even for an object that cannot become a string. */
export function errorMessageOf(thrown: unknown): string {
  try {
    return textPropertyOf(thrown, "message") ?? String(thrown);
  } catch {
    return "";
  }
}

/** The message of an error, followed by those of `error.cause` and its causes that add something. Never throws. */
export function messageWithCausesOf(thrown: unknown): string {
  let text = errorMessageOf(thrown).slice(0, READ_LENGTH_MAX);
  try {
    let inner = innerErrorOf(thrown);
    for (let depth = 0; depth < CHAIN_LENGTH_MAX && inner !== undefined; depth++) {
      const message = isObject(inner) ? inner["message"] : inner;
      const part = typeof message === "string" ? message.slice(0, READ_LENGTH_MAX) : "";
      if (!text.includes(part)) text = text === "" ? part : `${text}: ${part}`;
      inner = innerErrorOf(inner);
    }
  } catch {
    // A getter of the program's error has thrown, so the chain ends here.
  }
  return text;
}

/** The first remedy in the chain of an error's causes. Never throws. */
export function remedyIn(thrown: unknown): string | undefined {
  try {
    for (let error = thrown, depth = 0; depth <= CHAIN_LENGTH_MAX; depth++) {
      const remedy = textPropertyOf(error, "remedy");
      if (remedy !== undefined) return remedy;
      error = innerErrorOf(error);
    }
  } catch {
    // A getter of the program's error has thrown, so the chain ends here.
  }
  return undefined;
}

/** If a host has several addresses, Node.js reports a refused connection as an `AggregateError` without a message. */
function innerErrorOf(error: unknown): unknown {
  if (error instanceof AggregateError) return error.cause ?? error.errors[0];
  return isObject(error) ? error["cause"] : undefined;
}

/** Replaces control characters, because terminals show the result. */
export function asLine(text: string, lengthMax: number): string {
  return text
    .replaceAll(/[\s\p{Cc}\p{Cf}]+/gu, " ")
    .trim()
    .slice(0, lengthMax)
    .toWellFormed();
}

/** The id of a cause, as `--cause` and the option `cause` accept it. */
export const CAUSE_ID = /^[\da-f]{8}$/;
