import type { JSX } from "preact";
import type { DeletedTopic } from "../../../../protocol/topic-restore.ts";
import * as format from "../../state/format.ts";
import { Card } from "../common/page.tsx";

export function DeletedTopics({
  topics,
  onRestore,
}: {
  topics: readonly DeletedTopic[];
  onRestore: (topic: DeletedTopic) => void;
}): JSX.Element {
  if (topics.length === 0)
    return <Card title="Deleted topics">The backup has no deleted topic.</Card>;
  return (
    <Card title="Deleted topics" flush>
      <div class="table-wrap" tabIndex={0} role="region" aria-label="Deleted topics">
        <table>
          <thead>
            <tr>
              <th>Topic</th>
              <th class="hide-narrow">Saved at</th>
              <th>Kept for</th>
              <th data-changes>Undo</th>
            </tr>
          </thead>
          <tbody class="with-buttons">
            {topics.map((topic) => (
              <tr key={topic.topicId}>
                <td class="cell-name">
                  {topic.name} {topic.isNameTaken ? <span class="badge">name in use</span> : null}
                </td>
                <td class="hide-narrow">{format.dateAndTime(topic.timeMs)}</td>
                <td>
                  {topic.remainingMs === 0 ? "a few minutes" : format.duration(topic.remainingMs)}
                </td>
                <td data-changes>
                  <button
                    type="button"
                    class="button"
                    aria-label={`Restore ${topic.name}`}
                    onClick={() => onRestore(topic)}
                  >
                    Restore
                  </button>
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </Card>
  );
}
