import type { JSX } from "preact";
import type { TopicDetail } from "../../../shared/topic-api.ts";
import { withAddress } from "../code/snippets.ts";

/** Says that a topic is damaged, with the brokers' remedies. */
export function DamageNotice({ detail }: { detail: TopicDetail | undefined }): JSX.Element | null {
  const { damaged = 0, damage = [] } = detail ?? {};
  if (damaged === 0) return null;
  return (
    <div class="notice error" role="alert">
      <strong>{damaged === 1 ? "1 partition is" : `${damaged} partitions are`} damaged</strong>
      {damage.map(({ title, why, remedy }) => (
        <span key={title}>{`${title}. ${why} ${withAddress(remedy)}`}</span>
      ))}
      <a href="#/nodes">Show the nodes</a>
    </div>
  );
}
