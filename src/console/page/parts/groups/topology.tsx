import type { JSX } from "preact";
import * as format from "../../state/format.ts";
import type { Subtopology } from "../../../shared/group-api.ts";
import { programNames } from "../../state/programs.ts";
import { linkTo } from "../../state/router.ts";
import { Card } from "../common/page.tsx";
import { TopicLinks, TopologyNodes } from "./topology-nodes.tsx";

/** The subtopologies of a Kafka Streams program, with the topics between them. */
export function Topology({
  group,
  of: parts = [],
}: {
  group: string;
  of: readonly Subtopology[] | undefined;
}): JSX.Element | null {
  if (parts.length === 0 && programNames.value.includes(group)) {
    return (
      <Card title="Topology">
        <a href={linkTo(["streams", group])}>Open the stream program of this group</a>
      </Card>
    );
  }
  if (parts.length === 0) return null;
  return (
    <Card title="Topology" flush>
      <div class="table-wrap" tabIndex={0} role="region" aria-label="Topology">
        <table>
          <thead>
            <tr>
              <th>Subtopology</th>
              <th>Reads</th>
              <th>Writes</th>
              <th>State</th>
              <th class="num">Tasks</th>
              <th class="num">Standby</th>
            </tr>
          </thead>
          <tbody>
            {parts.map((part) => (
              <tr key={part.subtopologyId}>
                <td>{part.subtopologyId}</td>
                <td>
                  <TopicLinks names={part.sources} />
                </td>
                <td>
                  <TopicLinks names={part.sinks} />
                </td>
                <td>
                  <TopicLinks names={part.changelogs} />
                </td>
                <td class="num">{format.count(part.active)}</td>
                <td class="num">{format.count(part.standby)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      <TopologyNodes of={parts} />
    </Card>
  );
}
