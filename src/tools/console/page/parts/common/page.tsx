import type { ComponentChildren, JSX } from "preact";
import type { Problem } from "../../../shared/api.ts";
import { withAddress } from "../code/snippets.ts";

interface PageProps {
  readonly title: ComponentChildren;
  /** Next to the title. */
  readonly badge?: ComponentChildren;
  readonly crumbs?: ComponentChildren;
  readonly about?: ComponentChildren;
  readonly actions?: ComponentChildren;
  readonly children: ComponentChildren;
}

/** Layout of a page: title, actions and content. */
export function Page({ title, badge, crumbs, about, actions, children }: PageProps): JSX.Element {
  return (
    <div class="page">
      <div class="page-head">
        <div class="grow">
          {crumbs === undefined ? null : (
            <nav class="crumbs" aria-label="Breadcrumbs">
              {crumbs}
            </nav>
          )}
          <div class="row">
            <h1 tabIndex={-1}>{title}</h1>
            {badge}
          </div>
          {about === undefined ? null : <p class="muted">{about}</p>}
        </div>
        {actions === undefined ? null : <div class="row">{actions}</div>}
      </div>
      {children}
    </div>
  );
}

export function Card({
  title,
  actions,
  children,
  flush = false,
}: {
  title?: ComponentChildren;
  actions?: ComponentChildren;
  children: ComponentChildren;
  /** Content without a margin, for tables. */
  flush?: boolean;
}): JSX.Element {
  return (
    <section class="card">
      {title === undefined ? null : (
        <div class="card-head">
          <h2>{title}</h2>
          {actions === undefined ? null : <div class="row">{actions}</div>}
        </div>
      )}
      {flush ? children : <div class="card-body">{children}</div>}
    </section>
  );
}

export function Tile({
  name,
  value,
  note,
  children,
}: {
  name: string;
  value: ComponentChildren;
  note?: ComponentChildren;
  children?: ComponentChildren;
}): JSX.Element {
  return (
    <div class="tile">
      <dl>
        <dt>{name}</dt>
        <dd>{value}</dd>
        {note === undefined ? null : <dd class="note">{note}</dd>}
      </dl>
      {children}
    </div>
  );
}

/** Key figures in one line. */
export function Facts({
  facts,
}: {
  facts: readonly {
    readonly name: string;
    readonly value: ComponentChildren;
    readonly note?: ComponentChildren;
  }[];
}): JSX.Element {
  return (
    <dl class="facts">
      {facts.map(({ name, value, note }) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>
            <strong>{value}</strong> {note === undefined ? null : <span>{note}</span>}
          </dd>
        </div>
      ))}
    </dl>
  );
}

/** A name and its value in a `dl` of the class `pairs`. */
export function Pair({
  name,
  children,
}: {
  name: string;
  children: ComponentChildren;
}): JSX.Element {
  return (
    <div>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  );
}

/** An error with its remedy and code. */
export function ProblemNotice({ problem }: { problem: Problem }): JSX.Element {
  return (
    <div class="notice error" role="alert">
      <strong>{problem.message}</strong>
      {problem.remedy === undefined ? null : <span>{withAddress(problem.remedy)}</span>}
      {problem.progress === undefined ? null : <span>{withAddress(problem.progress)}</span>}
      <span class="muted small mono">{problem.code}</span>
    </div>
  );
}

export function Waiting({ what }: { what: string }): JSX.Element {
  return (
    <p class="muted" role="status">
      Loading {what} …
    </p>
  );
}

interface LoadStateProps {
  readonly what: string;
  readonly value: unknown;
  readonly problem: Problem | undefined;
}

/** The problem of a request, or a note while its first answer is missing. */
export function LoadState({ what, value, problem }: LoadStateProps): JSX.Element | null {
  if (problem !== undefined) return <ProblemNotice problem={problem} />;
  return value === undefined ? <Waiting what={what} /> : null;
}
