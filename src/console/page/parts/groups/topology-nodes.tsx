import type { JSX } from "preact";
import type { Subtopology } from "../../../shared/group-api.ts";
import { linkTo } from "../../state/router.ts";

/** The nodes of a Kafka Streams program, if a member has described its topology. */
export function TopologyNodes({ of: parts }: { of: readonly Subtopology[] }): JSX.Element | null {
  const rows = parts.flatMap(({ subtopologyId, nodes }) =>
    nodes.map((node) => ({ subtopologyId, node })),
  );
  if (rows.length === 0) return null;
  return (
    <div class="table-wrap" tabIndex={0} role="region" aria-label="Nodes">
      <table>
        <thead>
          <tr>
            <th>Subtopology</th>
            <th>Node</th>
            <th>Topics</th>
            <th>Stores</th>
            <th>Next</th>
          </tr>
        </thead>
        <tbody>
          {rows.map(({ subtopologyId, node }) => (
            <tr key={node.name}>
              <td>{subtopologyId}</td>
              <td>{node.name}</td>
              <td>
                <TopicLinks names={node.topics} />
              </td>
              <td>{node.stores.join(", ")}</td>
              <td>{node.successors.join(", ")}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export function TopicLinks({ names }: { names: readonly string[] }): JSX.Element {
  return (
    <>
      {names.map((name) => (
        <div key={name}>
          <a href={linkTo(["topics", name], {})}>{name}</a>
        </div>
      ))}
    </>
  );
}
