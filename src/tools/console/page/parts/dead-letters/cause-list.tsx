import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { CauseList, CauseRow, LetterAction } from "../../../shared/dead-letter-api.ts";
import { causesCsv } from "../../../shared/dead-letter-csv.ts";
import { apiPath } from "../../state/api.ts";
import { useCauses } from "../../state/dead-letters.ts";
import * as format from "../../state/format.ts";
import { topics } from "../../state/live.ts";
import { linkTo } from "../../state/router.ts";
import { saveFile } from "../../state/save-file.ts";
import { wantedOf } from "../../state/wanted.ts";
import { AsCode } from "../code/code.tsx";
import { causesSnippets } from "../code/dead-letter-snippets.ts";
import { Card, ProblemNotice } from "../common/page.tsx";
import { Button } from "../common/button.tsx";
import { Meter } from "../common/progress.tsx";
import { ReplayDialog } from "../messages/replay-dialog.tsx";
import { ActionButtons, LetterDialog, type LetterChange } from "./letter-dialog.tsx";

/** The causes that are shown before the user asks for all. */
const SHOWN_MAX = 20;

const WRITERS: Readonly<Record<CauseRow["writer"], string>> = {
  moldau: "group",
  broker: "share group",
  connect: "connector",
  "kafka-streams": "Kafka Streams",
  spring: "Spring",
};

/** The dead letters of a group, or those in a topic, by cause. A new `version` says that they may have changed. */
export function DeadLetters({
  of,
  name,
  version,
}: {
  of: "group" | "topic";
  name: string;
  version: string;
}): JSX.Element {
  const { list, problem, share, reload } = useCauses(
    apiPath([`${of}s`, name, "dead-letters"]),
    version,
  );
  const [change, setChange] = useState<LetterChange | undefined>(undefined);
  const [showsAll, setShowsAll] = useState(false);
  const causes = list?.causes ?? [];
  const dead = causes.reduce((sum, cause) => sum + cause.dead, 0);
  const title =
    list === undefined || dead === 0 ? "Dead letters" : format.plural(dead, "dead letter");
  const actions = (
    <>
      {of === "group" && dead > 0 ? (
        <ActionButtons scope=" all" onChoose={(action) => setChange({ action, group: name })} />
      ) : null}
      <Button onClick={reload}>Refresh</Button>
      {causes.length === 0 ? null : (
        <Button
          aria-label="Download the causes as CSV"
          onClick={() => saveFile(`${name}-dead-letters.csv`, "text/csv", [causesCsv(causes)])}
        >
          CSV
        </Button>
      )}
      <AsCode of={causesSnippets(of, name)} />
    </>
  );
  return (
    <Card title={title} actions={actions} flush>
      {problem === undefined ? null : <ProblemNotice problem={problem} />}
      {list === undefined && share !== undefined ? (
        <div class="card-body page">
          <p class="muted">Reading all records of the topic …</p>
          <Meter share={share} label="Records read" />
        </div>
      ) : null}
      {causes.length === 0 ? null : (
        <ul class="causes" aria-label="Causes">
          {causes.slice(0, showsAll ? undefined : SHOWN_MAX).map((cause) => (
            <Cause
              key={JSON.stringify([cause.id, cause.topic, cause.group, cause.writer])}
              cause={cause}
              namesGroup={of === "topic"}
              onChoose={(action) => setChange({ action, group: cause.group ?? name, cause })}
            />
          ))}
        </ul>
      )}
      {causes.length > SHOWN_MAX && !showsAll ? (
        <p class="card-foot">
          <Button onClick={() => setShowsAll(true)}>
            Show all {format.count(causes.length)} causes
          </Button>
        </p>
      ) : null}
      {list === undefined ? null : <Remarks list={list} />}
      {change === undefined ? null : (
        <LetterDialog change={change} onChanged={reload} onClose={() => setChange(undefined)} />
      )}
    </Card>
  );
}

function Cause({
  cause,
  namesGroup,
  onChoose,
}: {
  cause: CauseRow;
  namesGroup: boolean;
  onChoose: (action: LetterAction) => void;
}): JSX.Element {
  const { id, name, message, group, writer, dead, queued, shortened, example, canRerun } = cause;
  const { letter, origin } = example;
  const [first, last] = [cause.firstMs, cause.lastMs].map(format.dateAndTime);
  const [isReplaying, setReplaying] = useState(false);
  const link = linkTo(["topics", letter.topic, "messages"], {
    at: `${letter.partition}:${letter.offset}`,
  });
  return (
    <li>
      <div class="cause-text">
        <p>
          <strong>{name}</strong>
          {name === "" || message === "" ? "" : ": "}
          {name === "" && message === "" ? (
            <span class="muted">The letters name no error.</span>
          ) : (
            message
          )}
        </p>
        <p class="row">
          {dead === 0 ? null : <span class="badge bad">{format.count(dead)} dead</span>}
          {queued === null || queued === 0 ? null : (
            <span class="badge accent">{format.count(queued)} queued</span>
          )}
          {shortened === 0 ? null : (
            <span class="badge warn">{format.count(shortened)} without their record</span>
          )}
          <span class="muted small">
            {namesGroup ? `${WRITERS[writer]} ${group ?? ""} · ` : ""}
            from {cause.sourceTopics.join(", ")} · {first === last ? first : `${first} to ${last}`}{" "}
            · cause <span class="mono">{id}</span>
          </span>
        </p>
        <p class="small example">
          <a href={link}>
            Newest letter
            {origin === null ? "" : ` (${origin.topic}-${origin.partition}@${origin.offset})`}
          </a>
          {example.message === message ? "" : `: ${example.message}`}
        </p>
      </div>
      {canRerun && dead > 0 ? (
        <div class="row">
          <ActionButtons onChoose={onChoose} />
        </div>
      ) : null}
      {!canRerun && dead > shortened && (
        <Button data-changes onClick={() => setReplaying(true)}>
          Replay…
        </Button>
      )}
      {isReplaying && (
        <ReplayDialog
          topic={cause.topic}
          partitions={topics.value.get(cause.topic)?.partitions ?? 0}
          wanted={wantedOf(new URLSearchParams())}
          cause={cause}
          onClose={() => setReplaying(false)}
        />
      )}
    </li>
  );
}

function Remarks({
  list: { causes, unlisted, unrecognized, warnings = [] },
}: {
  list: CauseList;
}): JSX.Element | null {
  const remarks = [
    ...warnings,
    causes.length + warnings.length === 0 && "There are no dead letters.",
    unlisted > 0 && `Letters with further causes: ${format.count(unlisted)}.`,
    unrecognized > 0 &&
      `Records without the headers of a dead letter: ${format.count(unrecognized)}.`,
    causes.some(({ queued }) => (queued ?? 0) > 0) &&
      "Queued letters run when a member of the group reads them.",
    causes.some(({ canRerun }) => !canRerun) &&
      "Letters that cannot run again return only with a replay into their source topic, where every group gets them.",
  ].filter((remark) => remark !== false);
  return remarks.length === 0 ? null : <p class="card-foot muted">{remarks.join(" ")}</p>;
}
