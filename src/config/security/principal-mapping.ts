/** `RULE:pattern/replacement/` with `L` or `U` behind it for lower or upper case, or `DEFAULT`. */
const RULE = /\s*(?:(DEFAULT)|RULE:((?:\\.|[^\\/])*)\/((?:\\.|[^\\/])*)\/([LU]?))\s*(?:,|$)/gy;

type MapName = (distinguishedName: string) => string | undefined;

/**
 * The name of a user from the distinguished name in a certificate, by `ssl.principal.mapping.rules`: the first rule that
 * matches counts, and without one the whole name.
 * @throws Error for rules that cannot be read
 */
export function principalMapping(rules: string): (distinguishedName: string) => string {
  const mappings: MapName[] = [];
  for (let at = 0; at < rules.length;) {
    RULE.lastIndex = at;
    const match = RULE.exec(rules);
    if (match === null) throw new Error(`"${rules.slice(at)}" is not RULE:pattern/replacement/`);
    at = RULE.lastIndex;
    mappings.push(match[1] === undefined ? mappingOf(match) : (name) => name);
  }
  return (name) => {
    for (const map of mappings) {
      const mapped = map(name);
      if (mapped !== undefined) return mapped;
    }
    return name;
  };
}

function mappingOf([, , pattern = "", replacement = "", letterCase]: RegExpExecArray): MapName {
  const whole = new RegExp(`^(?:${pattern})$`);
  return (name) => {
    if (!whole.test(name)) return undefined;
    const mapped = name.replace(whole, replacement);
    if (letterCase === "L") return mapped.toLowerCase();
    return letterCase === "U" ? mapped.toUpperCase() : mapped;
  };
}
