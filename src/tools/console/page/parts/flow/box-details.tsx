import type { JSX } from "preact";
import { failureText, remedyFor } from "../../../../../libraries/client/failures/failure-text.ts";
import * as format from "../../state/format.ts";
import { groups, overview, topicList } from "../../state/live.ts";
import { linkTo } from "../../state/router.ts";
import { Figure, recordColumn } from "../common/figure.tsx";
import { Table } from "../common/table.tsx";
import { Card, Pair } from "../common/page.tsx";
import { isKafkaStreamsTopic, type Box, type FlowGraph } from "./flow-graph.ts";

/** The traffic of the selected topic or service. */
export function BoxDetails({ graph, box }: { graph: FlowGraph; box: Box }): JSX.Element {
  const { id, kind, name } = box;
  const names = new Map(graph.boxes.map((other) => [other.id, other.name]));
  const lines = [
    ...graph.lines.filter(({ to }) => to === id),
    ...graph.lines.filter(({ from }) => from === id),
  ];
  return (
    <Card
      title={name}
      actions={
        kind === "producer" ? null : (
          <a class="button" href={linkTo([`${kind}s`, name])}>
            Open the {kind}
          </a>
        )
      }
      flush
    >
      {kind === "topic" ? null : <ServiceParts box={box} />}
      <Table
        rows={lines}
        empty="No traffic."
        columns={[
          {
            title: "Connection",
            cell: (line) => (
              <>
                <span class="muted">{line.to === box.id ? "from" : "to"}</span>{" "}
                <span class="cell-name">{names.get(line.to === box.id ? line.from : line.to)}</span>
              </>
            ),
          },
          recordColumn("Records/s", "records", format.rate),
          {
            title: "Bytes/s",
            class: "num hide-narrow",
            cell: (line) => <Figure of={line.bytes} as={format.bytes} />,
          },
        ]}
      />
    </Card>
  );
}

/** The clients and the internal topics that the box of a service stands for. */
function ServiceParts({ box: { kind, name, producers } }: { box: Box }): JSX.Element {
  const { members, failure } = (kind === "group" ? groups.value.get(name) : undefined) ?? {};
  const internal = topicList.value.filter(
    (topic) =>
      kind === "group" && (topic.program === name || isKafkaStreamsTopic(topic.name, name)),
  );
  const clients = producers.map(
    ({ clientId, host, software }) =>
      `${clientId} at ${host}${software === undefined ? "" : ` (${software})`}`,
  );
  return (
    <dl class="card-body pairs">
      {members === undefined ? null : <Pair name="Members">{format.count(members)}</Pair>}
      {failure === undefined ? null : (
        <Pair name="Failure">
          {failureText(failure, overview.value?.atMs ?? Date.now())} {remedyFor(name, failure)}
        </Pair>
      )}
      {clients.length === 0 ? null : <Pair name="Producers">{clients.sort().join(", ")}</Pair>}
      {internal.length === 0 ? null : (
        <div>
          <dt>Internal topics</dt>
          <dd class="links">
            {internal.map((topic) => (
              <a key={topic.name} href={linkTo(["topics", topic.name])}>
                {topic.name}
              </a>
            ))}
          </dd>
        </div>
      )}
    </dl>
  );
}
