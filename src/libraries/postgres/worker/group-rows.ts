/**
 * The permanent rows of `processed`, which are a stored format. Their time is `infinity`, so no version's relay deletes them. An id is
 * a NUL and one of these texts:
 *
 * - `since TOPIC MILLISECONDS`: the row's group has ids of the topic since this date.
 * - `after TOPIC FORMER_GROUP`: the row's group continues the work of that group, and has no ids of its own.
 * - `plain TOPIC`: the row's name began as one of `isNew`, so the results of the option `id` are stored as `isNew` does, without the topic.
 * - `passed TOPIC`: the row's group has a successor. The primary key keeps out a second one.
 */
import type { Database } from "../tables/database.ts";

const READ = `
  SELECT group_name AS name, convert_from(substr(id, 2), 'UTF8') AS entry FROM moldau_outbox.processed WHERE processed_at = 'infinity'`;

/** Jumps from name to name in the primary key, so that it does not read all ids. */
const NAMES = `
  WITH RECURSIVE names (name) AS (
    SELECT min(group_name) FROM moldau_outbox.processed
    UNION ALL SELECT (SELECT min(group_name) FROM moldau_outbox.processed WHERE group_name > name) FROM names WHERE name IS NOT NULL
  )
  SELECT name FROM names WHERE name IS NOT NULL`;

function adding(group: string, entry: string, source = ""): string {
  return `INSERT INTO moldau_outbox.processed (group_name, id, processed_at)
    SELECT ${group}::text, decode('00', 'hex') || convert_to(${entry}, 'UTF8'), 'infinity' ${source} ON CONFLICT DO NOTHING`;
}

/** If group `$1` may have used `isNew` on topic `$2`, which `$3` says, the date is that of its oldest id. Of several rows, the oldest counts. */
export const ADD_SINCE = `
  WITH since AS (
    SELECT (1000 * date_part('epoch', least(now(), min(processed_at))))::bigint::text AS ms FROM moldau_outbox.processed
    WHERE group_name = $1::text AND $3::text::boolean
  ), added AS (${adding("$1", "'since ' || $2::text || ' ' || ms", "FROM since")})
  SELECT ms FROM since`;

/** Group `$1` continues group `$3` in topic `$2`, unless that has a successor already. */
export const ADD_SUCCESSOR = `
  WITH passed AS (${adding("$3", "'passed ' || $2::text")} RETURNING id),
    added AS (${adding("$1", "'after ' || $2::text || ' ' || $3::text", "FROM passed")})
  SELECT '' AS nothing`;

/** `$2` has the topics, with spaces between them. */
export const ADD_PLAIN = adding(
  "$1",
  "'plain ' || topic",
  "FROM unnest(string_to_array($2::text, ' ')) AS topic",
);

interface GroupRow {
  readonly group: string;
  readonly kind: string;
  readonly topic: string;
  readonly value: string;
}

/** What the table knows about all groups at one time. */
export class GroupRows {
  /** Each name with an id or a permanent row. */
  readonly names: readonly string[];
  /** The names that only `isNew` has used. The table does not say which topics their ids are from. */
  readonly ofIsNew: readonly string[];
  readonly #byTopic: ReadonlyMap<string, readonly GroupRow[]>;

  private constructor(names: readonly string[], rows: readonly GroupRow[]) {
    this.names = names;
    this.#byTopic = Map.groupBy(rows, ({ topic }) => topic);
    const ofWorkers = new Set(
      rows.filter(({ kind }) => kind !== "plain").map(({ group }) => group),
    );
    this.ofIsNew = names.filter((name) => !ofWorkers.has(name));
  }

  static async read(database: Database): Promise<GroupRows> {
    // In this order, a worker that starts meanwhile does not look like a name of `isNew`.
    const names = await database.run<{ name: string }>(NAMES);
    const rows = await database.run<{ name: string; entry: string }>(READ);
    return new GroupRows(
      names.map(({ name }) => name),
      rows.map(({ name: group, entry }) => {
        const [kind = "", topic = "", ...rest] = entry.split(" ");
        return { group, kind, topic, value: rest.join(" ") };
      }),
    );
  }

  /** The names under which the ids of a topic are stored. */
  groupsOf(topic: string): string[] {
    return [...new Set(this.#rows("since", topic).map(({ group }) => group))];
  }

  /** The group and its predecessors. The ids are stored under the last of these names. */
  chain(group: string, topic: string): string[] {
    return this.#follow(group, topic, "group", "value");
  }

  /** The last successor of a group, or else the group itself. */
  latest(group: string, topic: string): string {
    return this.#follow(group, topic, "value", "group").at(-1)!;
  }

  /** The other groups that share the ids of a group, or will once it has succeeded `former`. That one comes first. */
  relatives(group: string, topic: string, former = group): string[] {
    const families = [former, group].flatMap((name) => this.chain(this.latest(name, topic), topic));
    return [...new Set([former, ...families])].filter((name) => name !== group);
  }

  isPlain(group: string, topic: string): boolean {
    return this.#rows("plain", topic).some((row) => row.group === group);
  }

  sinceMs(group: string, topic: string): number | undefined {
    const rows = this.#rows("since", topic).filter((row) => row.group === group);
    return rows.map(({ value }) => Number(value)).toSorted((a, b) => a - b)[0];
  }

  /** Whether the group has run as a worker of the outbox on this topic. */
  knows(group: string, topic: string): boolean {
    return this.sinceMs(this.chain(group, topic).at(-1)!, topic) !== undefined;
  }

  #follow(group: string, topic: string, from: keyof GroupRow, to: keyof GroupRow): string[] {
    const names = new Set([group]);
    for (const name of names) {
      const next = this.#rows("after", topic).find((row) => row[from] === name);
      if (next !== undefined) names.add(next[to]);
    }
    return [...names];
  }

  #rows(kind: string, topic: string): GroupRow[] {
    return this.#byTopic.get(topic)?.filter((row) => row.kind === kind) ?? [];
  }
}
