import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { AclBinding } from "../../../../libraries/client/calls/acls.ts";
import type { ClientQuotas } from "../../../../libraries/client/calls/quotas.ts";
import {
  operationText,
  principalText,
  resourceText,
  userText,
} from "../../../admin/names/acl-text.ts";
import { hasTopicCharacters } from "../../../admin/names/acl-spelling.ts";
import type { ItemDialogProps } from "../parts/security/change-dialog.tsx";
import { AclDialog } from "../parts/security/acl-dialog.tsx";
import { AuditLog } from "../parts/security/audit-log.tsx";
import { AsCode, Code } from "../parts/code/code.tsx";
import { Icon } from "../parts/common/icons.tsx";
import { Button } from "../parts/common/button.tsx";
import { Search } from "../parts/common/field.tsx";
import { LongList, type Column } from "../parts/common/long-list.tsx";
import { Card, Page, ProblemNotice, Waiting } from "../parts/common/page.tsx";
import { entityText, QuotaDialog } from "../parts/security/quota-dialog.tsx";
import { aclsSnippets, quotasSnippets, usersSnippets } from "../parts/code/security-snippets.ts";
import type { Snippets } from "../parts/code/snippets.ts";
import { UserDialog, type UserInfo } from "../parts/security/user-dialog.tsx";
import { useGet } from "../state/api.ts";
import * as format from "../state/format.ts";
import { linkTo, route, setQuery } from "../state/router.ts";

/** A column whose text is shown, ordered and searched. */
interface TextColumn<T> extends Omit<Column<T>, "cell" | "order"> {
  readonly text: (item: T) => string;
  readonly badge?: (item: T) => string;
}

/** One of the lists. */
interface List<T> {
  readonly noun: string;
  readonly path: string;
  readonly about: string;
  readonly add: string;
  readonly nothing: string;
  readonly columns: readonly TextColumn<T>[];
  readonly snippets: () => Snippets;
  readonly dialog: (props: ItemDialogProps<T>) => JSX.Element;
}

/** Kafka's tools can create an ACL for a name that no topic can have. */
function resourceCell(acl: AclBinding): string {
  const isUseless = acl.resourceType === "topic" && !hasTopicCharacters(acl.resourceName);
  const text = resourceText(acl);
  return isUseless && text !== "topic:*" ? `${text} (matches nothing)` : text;
}

const acls: List<AclBinding> = {
  noun: "ACL",
  path: "api/acls",
  about: "What users may do. A denial overrides any permission, and super users need no ACL.",
  add: "Create ACLs",
  nothing: "There are no ACLs. Only super users can use the cluster.",
  snippets: aclsSnippets,
  dialog: AclDialog,
  columns: [
    {
      key: "principal",
      title: "User",
      width: "minmax(48px, 2fr)",
      text: ({ principal }) => principalText(principal).replace(/^User:/, ""),
    },
    {
      key: "operation",
      title: "May",
      width: "minmax(64px, 2fr)",
      text: ({ permission, operation }) =>
        (permission === "deny" ? "not " : "") + operationText(operation),
      badge: ({ permission }) => (permission === "deny" ? "bad" : "good"),
    },
    { key: "resource", title: "Resource", width: "minmax(56px, 3fr)", text: resourceCell },
    {
      key: "host",
      title: "From",
      width: "minmax(80px, 1fr)",
      isOptional: true,
      text: ({ host }) => (host === "*" ? "anywhere" : host),
    },
  ],
};

const users: List<UserInfo> = {
  noun: "user",
  path: "api/users",
  about: "Users who log in with SCRAM. Their passwords are in the cluster, salted and hashed.",
  add: "Create a user",
  nothing: "There are no users with SCRAM passwords.",
  snippets: usersSnippets,
  dialog: UserDialog,
  columns: [
    { key: "user", title: "User", width: "minmax(80px, 1fr)", text: ({ user }) => userText(user) },
    {
      key: "credentials",
      title: "Logins with",
      width: "minmax(110px, 2fr)",
      text: ({ credentials }) => credentials.map(({ mechanism }) => mechanism).join(", "),
    },
  ],
};

const quotas: List<ClientQuotas> = {
  noun: "quota",
  path: "api/quotas",
  about:
    "Limits for each broker. The most specific one applies: user and client id, user, client id.",
  add: "Set quotas",
  nothing: "There are no quotas.",
  snippets: quotasSnippets,
  dialog: QuotaDialog,
  columns: [
    {
      key: "entity",
      title: "For",
      width: "minmax(90px, 1fr)",
      text: ({ entity }) => entityText(entity),
    },
    {
      key: "quotas",
      title: "Limits",
      width: "minmax(90px, 2fr)",
      text: (item) => limitsText(item.quotas),
    },
  ],
};

const limitWords: Readonly<Record<string, string>> = {
  producer_byte_rate: "produce",
  consumer_byte_rate: "fetch",
  request_percentage: "requests",
  controller_mutation_rate: "partitions",
  connection_creation_rate: "connections",
};

function limitsText(values: ClientQuotas["quotas"]): string {
  return Object.entries(values)
    .map(([name, value]) => {
      const amount = name.endsWith("_byte_rate")
        ? `${format.bytes(value)}/s`
        : name === "request_percentage"
          ? `${value} %`
          : `${value}/s`;
      return `${limitWords[name] ?? name} ${amount}`;
    })
    .join(", ");
}

const tabs = { acls: "ACLs", users: "Users", quotas: "Quotas", audit: "Audit log" } as const;

/** ACLs, users, quotas, and who changed what. */
export function Security({ tab }: { tab: string }): JSX.Element {
  if (tab === "users") return <ListPage key={tab} tab={tab} of={users} />;
  if (tab === "quotas") return <ListPage key={tab} tab={tab} of={quotas} />;
  if (tab === "audit") {
    return (
      <Page title="Security" about="Changes made with the console, the newest first.">
        <Tabs tab="audit" />
        <AuditLog />
      </Page>
    );
  }
  return <ListPage key="acls" tab="acls" of={acls} />;
}

function Tabs({ tab }: { tab: keyof typeof tabs }): JSX.Element {
  return (
    <nav class="tabs" aria-label="Security">
      {Object.entries(tabs).map(([path, title]) => (
        <a
          key={path}
          href={linkTo(["security", path])}
          {...(path === tab ? { "aria-current": "page" } : {})}
        >
          {title}
        </a>
      ))}
    </nav>
  );
}

function NoAuthorizer(): JSX.Element {
  return (
    <Card title="The cluster has no authorizer">
      <div class="page">
        <p>
          Every client may do everything, so there are no ACLs. This command sets up TLS, logins and
          ACLs for the next start of Moldau:
        </p>
        <Code label="command for security" text="moldau secure" />
        <p class="muted">
          For another cluster, set <code>authorizer.class.name</code> and <code>super.users</code>{" "}
          on all nodes.
        </p>
      </div>
    </Card>
  );
}

function columnOf<T>({ text, badge, ...column }: TextColumn<T>, at: number): Column<T> {
  const Tag = at === 0 ? "strong" : "span";
  const cell = (item: T): JSX.Element => (
    <Tag class={badge && `badge ${badge(item)}`} title={text(item)}>
      {text(item)}
    </Tag>
  );
  return { ...column, order: text, cell };
}

function ListPage<T>({ tab, of }: { tab: keyof typeof tabs; of: List<T> }): JSX.Element {
  const { query } = route.value;
  const { value: all, problem, reload } = useGet<readonly T[]>(of.path);
  const [opened, open] = useState<{ readonly item: T | undefined } | undefined>(undefined);
  const close = (): void => open(undefined);
  const isOpenCluster = problem?.code === "SECURITY_DISABLED";
  const search = (query.get("q") ?? "").toLowerCase();
  const rowText = (item: T): string => of.columns.map(({ text }) => text(item)).join(" ");
  const found =
    all?.filter((item) => (rowText(item) + JSON.stringify(item)).toLowerCase().includes(search)) ??
    [];
  const columns: readonly Column<T>[] = [
    ...of.columns.map(columnOf),
    {
      key: "change",
      title: "",
      width: "74px",
      isNumber: true,
      cell: (item) => (
        <Button
          data-changes
          kind="small"
          aria-label={`Change ${rowText(item)}`}
          onClick={() => open({ item })}
        >
          Change
        </Button>
      ),
    },
  ];
  return (
    <Page
      title="Security"
      about={of.about}
      actions={
        isOpenCluster ? undefined : (
          <>
            <Button data-changes kind="primary" onClick={() => open({ item: undefined })}>
              <Icon name="plus" size={16} /> {of.add}
            </Button>
            <AsCode of={of.snippets()} />
          </>
        )
      }
    >
      <Tabs tab={tab} />
      {isOpenCluster ? <NoAuthorizer /> : null}
      {problem === undefined || isOpenCluster ? null : <ProblemNotice problem={problem} />}
      {all === undefined ? (
        problem === undefined ? (
          <Waiting what={tabs[tab]} />
        ) : null
      ) : (
        <>
          <div class="row">
            <Search
              label={`Search ${of.noun}s`}
              value={query.get("q") ?? ""}
              onInput={(text) => setQuery({ q: text })}
            />
            <span class="muted">{format.plural(found.length, of.noun)}</span>
          </div>
          <Card flush>
            {found.length === 0 ? (
              <div class="empty">
                <p>{all.length === 0 ? of.nothing : "Nothing matches."}</p>
              </div>
            ) : (
              <LongList
                label={tabs[tab]}
                rows={found}
                columns={columns}
                keyOf={(item) => JSON.stringify(item)}
              />
            )}
          </Card>
        </>
      )}
      {opened && <of.dialog item={opened.item} onClose={close} onDone={reload} />}
    </Page>
  );
}
