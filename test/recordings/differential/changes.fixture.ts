import { isList, isStruct, type Plain } from "./normalise.fixture.ts";

/** A longer value is written member by member, so that a diff shows the member that has changed. */
const VALUE_CHARACTERS_MAX = 400;

/**
 * The lines that turn one value into another: `/path/to/member = JSON`, or `/path/to/member removed`.
 * Without `from` they build the value.
 */
export function changesBetween(
  from: Plain | undefined,
  to: Plain | undefined,
  path = "",
): string[] {
  if (from === to) return [];
  if (to === undefined) return [`${path} removed`];
  const isAlike = isList(to)
    ? isList(from) && from.length <= to.length
    : isStruct(to) && isStruct(from);
  if (isAlike) {
    const names = new Set([...Object.keys(to ?? {}), ...Object.keys(from ?? {})]);
    return [...names].flatMap((name) =>
      changesBetween(memberOf(from, name), memberOf(to, name), `${path}/${name}`),
    );
  }
  const text = JSON.stringify(to);
  if (text.length <= VALUE_CHARACTERS_MAX || typeof to !== "object") {
    return [`${path || "/"} = ${text}`];
  }
  const empty = isList(to) ? [] : {};
  return [`${path || "/"} = ${JSON.stringify(empty)}`, ...changesBetween(empty, to, path)];
}

/** A copy of the value with one line of {@link changesBetween} applied. */
export function withChange(value: Plain | undefined, line: string): Plain {
  const [, path, json] = /^\/(.*?) (?:= (.*)|removed)$/s.exec(line) ?? [];
  if (path === undefined) throw new Error(`this is not a change: ${line}`);
  const member = json === undefined ? undefined : (JSON.parse(json) as Plain);
  return replaced(value, path === "" ? [] : path.split("/"), member) ?? null;
}

function replaced(
  value: Plain | undefined,
  [name, ...rest]: readonly string[],
  member: Plain | undefined,
): Plain | undefined {
  if (name === undefined) return member;
  const inner = replaced(memberOf(value, name), rest, member);
  if (isList(value)) return value.toSpliced(Number(name), 1, inner ?? null);
  const copy = isStruct(value) ? { ...value } : {};
  if (inner === undefined) delete copy[name];
  else copy[name] = inner;
  return copy;
}

function memberOf(value: Plain | undefined, name: string): Plain | undefined {
  if (isList(value)) return value[Number(name)];
  return isStruct(value) && Object.hasOwn(value, name) ? value[name] : undefined;
}
