import type { ComponentChildren, JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { connection, trouble } from "../../state/connection.ts";
import { groups, health, overview, cluster, topics } from "../../state/live.ts";
import { programNames } from "../../state/programs.ts";
import { route } from "../../state/router.ts";
import { roughly, short, time, zone } from "../../state/format.ts";
import { call } from "../../state/api.ts";
import { session } from "../../state/session.ts";
import { ClusterSwitch } from "./cluster-switch.tsx";
import { FindBox } from "./find-box.tsx";
import { showProblem } from "../common/toast.tsx";
import { Button } from "../common/button.tsx";
import { Icon, type IconName } from "../common/icons.tsx";
import { toggleTheme } from "./theme.ts";
import { UndoNotice } from "../backup/undo-notice.tsx";
import "./out-of-date.css";

const entries: readonly (readonly [path: string, title: string, icon: IconName])[] = [
  ["", "Overview", "overview"],
  ["flow", "Flow", "flow"],
  ["topics", "Topics", "topics"],
  ["groups", "Groups", "groups"],
  ["streams", "Streams", "streams"],
  ["schemas", "Schemas", "schemas"],
  ["connectors", "Connect", "connect"],
  ["nodes", "Nodes", "nodes"],
  ["backup", "Backup", "backup"],
  ["security", "Security", "security"],
];

/** Navigation and connection state, around every page. */
export function Frame({ children }: { children: ComponentChildren }): JSX.Element {
  const [here = ""] = route.value.path;
  return (
    <div class="frame">
      <a class="visually-hidden" href="#main" onClick={skip}>
        Skip to the content
      </a>
      <header class="side">
        <a class="brand" href="#/">
          <img src="./icon.svg" alt="" /> Moldau
        </a>
        <ClusterSwitch />
        <FindBox />
        <nav class="nav" aria-label="Screens">
          {entries.filter(isShown).map(([path, title, icon]) => (
            <a key={path} href={`#/${path}`} {...(path === here ? { "aria-current": "page" } : {})}>
              <Icon name={icon} />
              {title}
              <Count path={path} />
            </a>
          ))}
        </nav>
        <div class="side-foot">
          <Button kind="quiet" aria-label="Light or dark" onClick={toggleTheme}>
            <Icon name="theme" size={16} /> <span>Light or dark</span>
          </Button>
          <LinkState />
          <User />
        </div>
      </header>
      <main
        class={connection.value === "waiting" ? "main out-of-date" : "main"}
        id="main"
        tabIndex={-1}
      >
        <WaitingNotice />
        <UndoNotice />
        {children}
      </main>
    </div>
  );
}

/** Without a Connect cluster, a backup or a stream program there is no page for it. */
function isShown([path]: (typeof entries)[number]): boolean {
  if (path === "backup") return health.value?.hasBackup === true;
  if (path === "streams") return programNames.value.length > 0;
  return path !== "connectors" || cluster.value?.hasConnectors === true;
}

function skip(event: Event): void {
  event.preventDefault();
  document.getElementById("main")?.focus();
}

function Count({ path }: { path: string }): JSX.Element | null {
  const figure =
    path === "topics"
      ? [...topics.value.values()].filter((topic) => !topic.isInternal).length
      : path === "groups"
        ? groups.value.size
        : undefined;
  // Before the first sample the numbers are unknown, and brokers hide what a user may not describe.
  const isUnknown = overview.value === undefined || (figure === 0 && cluster.value?.isLimited);
  return figure === undefined || isUnknown === true ? null : (
    <span class="badge">{short(figure)}</span>
  );
}

/** Who is logged in, and whether the page may change anything. */
function User(): JSX.Element | null {
  const { user, isReadOnly } = session.value ?? {};
  const logOut = async (): Promise<void> => {
    await call("DELETE", "api/session").catch(showProblem);
    location.reload();
  };
  return (
    <>
      {isReadOnly === true ? <span class="badge">read only</span> : null}
      {user === undefined ? null : (
        <Button kind="quiet" aria-label={`Log out ${user}`} onClick={logOut}>
          <Icon name="out" size={16} /> <span>Log out {user}</span>
        </Button>
      )}
    </>
  );
}

function LinkState(): JSX.Element {
  const state = connection.value;
  const text = { live: "Live", connecting: "Connecting", waiting: "Waiting for the broker" }[state];
  const color = { live: "good", connecting: "", waiting: "warn" }[state];
  const info = cluster.value;
  return (
    <div>
      <span class="link-state" role="status">
        <span class={`dot ${color}`} /> {text}
      </span>
      {info === undefined ? null : (
        <span class="product">
          {info.product === "moldau" ? `Moldau ${info.moldauVersion}` : "Apache Kafka protocol"}
        </span>
      )}
      <span class="product">Times in {zone(Date.now())}</span>
    </div>
  );
}

function Age({ atMs }: { atMs: number }): JSX.Element {
  const [nowMs, setNow] = useState(Date.now());
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), 1000);
    return () => clearInterval(timer);
  }, []);
  // A screen reader must not announce each second.
  return (
    <>
      The figures below are from {time(atMs).replace(/\.\d+$/, "")}
      <span aria-hidden="true">, {roughly(Math.max(1000, nowMs - atMs))} ago</span>.{" "}
    </>
  );
}

function WaitingNotice(): JSX.Element | null {
  if (connection.value !== "waiting") return null;
  const why =
    trouble.value?.replace(/^not done within/, "The last request timed out after") ??
    "The console's server does not answer. It stops with the broker.";
  return (
    <div class="notice warning" role="status" style={{ marginBottom: "16px" }}>
      <strong>
        {health.value?.warnings.find(({ severity }) => severity === "error")?.title ??
          "The broker does not answer"}
        .
      </strong>
      <span>
        {overview.value && <Age atMs={overview.value.atMs} />}
        The page reconnects automatically.
      </span>
      <span class="muted small">{why}</span>
    </div>
  );
}
