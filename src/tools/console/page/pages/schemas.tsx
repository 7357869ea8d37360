import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { SubjectInfo, SubjectList, SubjectVersionInfo } from "../../shared/schema-api.ts";
import { AsCode, Code } from "../parts/code/code.tsx";
import { NameLink } from "../parts/common/name-link.tsx";
import { Button } from "../parts/common/button.tsx";
import { Input, Search } from "../parts/common/field.tsx";
import { Table } from "../parts/common/table.tsx";
import { Card, Facts, LoadState, Page } from "../parts/common/page.tsx";
import {
  CompatibilityDialog,
  DeletedActions,
  DeleteSchemaDialog,
} from "../parts/schemas/schema-dialogs.tsx";
import { RegisterSchemaDialog } from "../parts/schemas/schema-register-dialog.tsx";
import { subjectSnippets, subjectsSnippets } from "../parts/code/schema-snippets.ts";
import { apiPath, useGet } from "../state/api.ts";
import * as format from "../state/format.ts";
import { lineDiff } from "../state/line-diff.ts";
import { go, linkTo, route, setQuery } from "../state/router.ts";
import { Coloured, SchemaFields } from "../parts/schemas/schema-view.tsx";
import { indentJson } from "../state/json.ts";

/** The subjects of the schema registry. */
export function Schemas(): JSX.Element {
  const { value, problem, reload } = useGet<SubjectList>("api/schemas");
  const [dialog, setDialog] = useState<"register" | "level" | undefined>(undefined);
  const close = (): void => setDialog(undefined);
  const [search, setSearch] = useState("");
  const shown = value?.subjects.filter(({ name }) =>
    name.toLowerCase().includes(search.toLowerCase()),
  );
  return (
    <Page
      title="Schemas"
      actions={
        value?.url === undefined ? null : (
          <>
            {value.mayChange === true ? (
              <>
                <Button data-changes kind="primary" onClick={() => setDialog("register")}>
                  Register a schema
                </Button>
                <Button data-changes onClick={() => setDialog("level")}>
                  Compatibility
                </Button>
              </>
            ) : null}
            <AsCode of={subjectsSnippets(value.url)} />
          </>
        )
      }
    >
      <LoadState what="schemas" value={value} problem={problem} />
      {value !== undefined && value.registry === undefined ? <NoRegistry /> : null}
      {value?.registry === undefined || shown === undefined ? null : (
        <>
          <Facts
            facts={[
              { name: "Registry", value: value.registry },
              { name: "Subjects", value: format.count(value.subjects.length) },
              { name: "Compatibility", value: value.compatibility ?? "" },
            ]}
          />
          <Card title="Subjects" flush>
            <div style={{ padding: "10px 16px" }}>
              <Search label="Search for subjects" value={search} onInput={setSearch} />
            </div>
            <Subjects subjects={shown} />
          </Card>
          <DeletedSubjects of={value} onDone={reload} />
        </>
      )}
      {dialog === "register" && value?.url !== undefined ? (
        <RegisterSchemaDialog
          url={value.url}
          onClose={close}
          onDone={(subject) => go(linkTo(["schemas", subject]))}
        />
      ) : null}
      {dialog === "level" && value?.url !== undefined ? (
        <CompatibilityDialog
          url={value.url}
          level={value.compatibility ?? ""}
          onClose={close}
          onDone={() => {
            close();
            reload();
          }}
        />
      ) : null}
    </Page>
  );
}

function Subjects({ subjects }: { subjects: SubjectList["subjects"] }): JSX.Element {
  return (
    <Table
      label="Subjects"
      rows={subjects}
      keyOf={({ name }) => name}
      empty="No subjects found."
      columns={[
        {
          title: "Subject",
          class: "cell-name",
          cell: ({ name }) => <NameLink href={linkTo(["schemas", name])} name={name} />,
        },
        { title: "Format", cell: ({ type }) => type ?? "–" },
        { title: "Version", class: "num hide-narrow", cell: ({ version }) => version ?? "–" },
        { title: "Id", class: "num hide-narrow", cell: ({ id }) => id ?? "–" },
      ]}
    />
  );
}

/** Subjects whose ids are still known to the registry. */
function DeletedSubjects({
  of: { url = "", deleted = [], mayChange },
  onDone,
}: {
  of: SubjectList;
  onDone: () => void;
}): JSX.Element | null {
  if (deleted.length === 0) return null;
  return (
    <Card title="Deleted">
      <details>
        <summary>
          {format.plural(deleted.length, "subject")}; records with their schemas can still be
          decoded
        </summary>
        <ul class="plain-list">
          {deleted.map((name) => (
            <li key={name} class="row spread">
              <span style={{ overflowWrap: "anywhere", minWidth: 0 }}>{name}</span>
              {mayChange === true && (
                <DeletedActions name={name} url={url} subject={name} onDone={onDone} />
              )}
            </li>
          ))}
        </ul>
      </details>
    </Card>
  );
}

function NoRegistry(): JSX.Element {
  return (
    <Card title="The console has no schema registry">
      <p>
        With one, records in Avro, Protobuf and JSON Schema are shown as JSON. A broker of Moldau
        can serve it:
      </p>
      <Code label="command for a registry" text="moldau start --schema-registry on" />
      <p>For another cluster, name its registry:</p>
      <Code
        label="command for another registry"
        text="moldau console -b broker:9092 --registry http://registry:8081"
      />
    </Card>
  );
}

/** The versions of a subject, each with its difference to the one before. */
export function Subject({ name }: { name: string }): JSX.Element {
  const { value, problem, reload } = useGet<SubjectInfo>(apiPath(["schemas", name]));
  const [dialog, setDialog] = useState<SubjectDialog | undefined>(undefined);
  const chosen = Number(route.value.query.get("version"));
  const choose = (version: number | undefined): void => setQuery({ version });
  const [isWhole, setWhole] = useState(true);
  const versions = value?.versions ?? [];
  const found = versions.findIndex(({ version }) => version === chosen);
  const at = found < 0 ? versions.length - 1 : found;
  const version = versions[at];
  const before = versions[at - 1];
  return (
    <Page
      title={name}
      crumbs={<a href={linkTo(["schemas"])}>Schemas</a>}
      actions={
        value === undefined || version === undefined ? null : (
          <>
            {value.mayChange ? <SubjectActions onOpen={setDialog} /> : null}
            <AsCode of={subjectSnippets(value.url, name, version.version)} />
          </>
        )
      }
    >
      <LoadState what="the schema" value={value} problem={problem} />
      {value === undefined || version === undefined ? null : (
        <>
          <Facts
            facts={[
              { name: "Format", value: version.type },
              {
                name: "Version",
                value: version.version,
                note: at === versions.length - 1 ? "the newest" : undefined,
              },
              { name: "Id", value: version.id },
              {
                name: "Compatibility",
                value: value.compatibility,
                note: value.hasOwnCompatibility ? undefined : "as all subjects",
              },
            ]}
          />
          <SchemaFields subject={name} version={version.version} />
          <Card
            title={`Version ${version.version}`}
            actions={
              <>
                <Input
                  aria-label="Version"
                  options={versions.toReversed().map((other) => String(other.version))}
                  value={version.version}
                  onInput={(text) => choose(Number(text))}
                />
                {before === undefined ? null : (
                  <Button aria-pressed={!isWhole} onClick={() => setWhole(!isWhole)}>
                    Difference to version {before.version}
                  </Button>
                )}
                {value.mayChange && versions.length > 1 ? (
                  <Button
                    data-changes
                    onClick={() => setDialog({ kind: "delete", version: version.version })}
                  >
                    Delete version {version.version}
                  </Button>
                ) : null}
              </>
            }
          >
            {isWhole || before === undefined ? (
              <Code label="schema" text={readable(version)}>
                <Coloured text={readable(version)} />
              </Code>
            ) : (
              <Difference before={readable(before)} after={readable(version)} />
            )}
            {version.references.length === 0 ? null : (
              <p>
                Uses{" "}
                {version.references.map(({ name: used, subject, version: number }) => (
                  <a key={used} href={linkTo(["schemas", subject])} style={{ marginRight: "8px" }}>
                    {used} (version {number})
                  </a>
                ))}
              </p>
            )}
          </Card>
          {value.deleted.length === 0 ? null : (
            <Card title="Deleted versions">
              <ul class="plain-list">
                {value.deleted.map((number) => (
                  <li key={number} class="row spread">
                    Version {number}
                    {value.mayChange && (
                      <DeletedActions
                        name={`version ${number}`}
                        url={value.url}
                        subject={value.name}
                        version={number}
                        onDone={reload}
                      />
                    )}
                  </li>
                ))}
              </ul>
            </Card>
          )}
          <OpenDialog
            dialog={dialog}
            of={value}
            onClose={() => setDialog(undefined)}
            onDone={(isGone) => {
              setDialog(undefined);
              choose(undefined);
              if (isGone) go(linkTo(["schemas"]));
              else reload();
            }}
          />
        </>
      )}
    </Page>
  );
}

type SubjectDialog =
  | { readonly kind: "register" | "level" }
  | { readonly kind: "delete"; readonly version?: number };

function SubjectActions({ onOpen }: { onOpen: (dialog: SubjectDialog) => void }): JSX.Element {
  return (
    <>
      <Button data-changes kind="primary" onClick={() => onOpen({ kind: "register" })}>
        New version
      </Button>
      <Button data-changes onClick={() => onOpen({ kind: "level" })}>
        Compatibility
      </Button>
      <Button data-changes kind="danger" onClick={() => onOpen({ kind: "delete" })}>
        Delete
      </Button>
    </>
  );
}

function OpenDialog({
  dialog,
  of: { name, url, versions, compatibility, hasOwnCompatibility },
  onClose,
  onDone,
}: {
  dialog: SubjectDialog | undefined;
  of: SubjectInfo;
  onClose: () => void;
  /** `isGone`: the subject was deleted. */
  onDone: (isGone: boolean) => void;
}): JSX.Element | null {
  const newest = versions.at(-1);
  switch (dialog?.kind) {
    case undefined:
      return null;
    case "register":
      return (
        <RegisterSchemaDialog
          url={url}
          subject={name}
          newest={newest && { ...newest, schema: readable(newest) }}
          onClose={onClose}
          onDone={() => onDone(false)}
        />
      );
    case "level":
      return (
        <CompatibilityDialog
          url={url}
          subject={name}
          level={compatibility}
          hasOwn={hasOwnCompatibility}
          onClose={onClose}
          onDone={() => onDone(false)}
        />
      );
    case "delete":
      return (
        <DeleteSchemaDialog
          url={url}
          subject={name}
          version={dialog.version}
          onClose={onClose}
          onDone={() => onDone(dialog.version === undefined)}
        />
      );
  }
}

const SIGNS = { same: "  ", added: "+ ", removed: "- " } as const;
const COLORS = { same: "", added: "good", removed: "bad" } as const;

function Difference({ before, after }: { before: string; after: string }): JSX.Element {
  return (
    <div class="code">
      <pre tabIndex={0} aria-label="difference">
        {lineDiff(before, after).map(({ kind, text }, index) => (
          <span key={index} class={`diff-line ${COLORS[kind]}`}>
            {SIGNS[kind]}
            <Coloured text={`${text}\n`} />
          </span>
        ))}
      </pre>
    </div>
  );
}

/** JSON with line breaks; the text of a .proto file has them already. */
function readable({ type, schema }: SubjectVersionInfo): string {
  return type === "PROTOBUF" ? schema : indentJson(schema);
}
