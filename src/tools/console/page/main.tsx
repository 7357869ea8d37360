import { render, type JSX } from "preact";
import { useEffect } from "preact/hooks";
import { Frame } from "./parts/frame/frame.tsx";
import { Keys } from "./parts/frame/keys.tsx";
import { ErrorBoundary } from "./parts/frame/error-boundary.tsx";
import { Toasts } from "./parts/common/toast.tsx";
import { Overview } from "./pages/overview.tsx";
import { Login } from "./pages/login.tsx";
import { Page } from "./parts/common/page.tsx";
import { Lazy } from "./parts/frame/lazy.tsx";
import { startLive } from "./state/live.ts";
import { clusters, learnClusters, learnSession, needsLogin } from "./state/session.ts";
import { route } from "./state/router.ts";
import "./styles.css";

/** The page for the current address. All pages except the overview are loaded when they are first opened. */
function Screen(): JSX.Element {
  const [first = "", name = "", tab = "messages"] = route.value.path;
  if (first === "flow") {
    return <Lazy key="flow" load={() => import("./pages/flow.tsx")} pick={(m) => <m.Flow />} />;
  }
  if (first === "topics" && name === "") {
    return (
      <Lazy key="topics" load={() => import("./pages/topics.tsx")} pick={(m) => <m.Topics />} />
    );
  }
  if (first === "topics") return <TopicScreen name={name} tab={tab} />;
  if (first === "groups" && name === "") {
    return (
      <Lazy key="groups" load={() => import("./pages/groups.tsx")} pick={(m) => <m.Groups />} />
    );
  }
  if (first === "groups") {
    return (
      <Lazy
        key={`group ${name}`}
        load={() => import("./pages/group.tsx")}
        pick={(m) => <m.Group name={name} />}
      />
    );
  }
  if (first === "streams") return <StreamsScreen key={name} name={name} />;
  if (first === "schemas") {
    return (
      <Lazy
        key={`schema ${name}`}
        load={() => import("./pages/schemas.tsx")}
        pick={(m) => (name === "" ? <m.Schemas /> : <m.Subject name={name} />)}
      />
    );
  }
  if (first === "connectors") {
    return (
      <Lazy
        key={`connector ${name}`}
        load={() => import("./pages/connectors.tsx")}
        pick={(m) => (name === "" ? <m.Connectors /> : <m.Connector name={name} />)}
      />
    );
  }
  return <ClusterScreen first={first} name={name} />;
}

/** The pages about the cluster as a whole. */
function ClusterScreen({ first, name }: { first: string; name: string }): JSX.Element {
  if (first === "follow") return <FollowScreen />;
  if (first === "security") {
    return (
      <Lazy
        key="security"
        load={() => import("./pages/security.tsx")}
        pick={(m) => <m.Security tab={name} />}
      />
    );
  }
  if (first === "backup")
    return (
      <Lazy key="backup" load={() => import("./pages/backup.tsx")} pick={(m) => <m.Backup />} />
    );
  if (first === "nodes") {
    return <Lazy key="nodes" load={() => import("./pages/nodes.tsx")} pick={(m) => <m.Nodes />} />;
  }
  return first === "" ? <Overview /> : <NoPage />;
}

function TopicScreen({ name, tab }: { name: string; tab: string }): JSX.Element {
  if (tab === "follow") return <FollowScreen topic={name} />;
  return (
    <Lazy
      key={`topic ${name}`}
      load={() => import("./pages/topic.tsx")}
      pick={(m) => <m.Topic name={name} tab={tab} />}
    />
  );
}

function FollowScreen({ topic }: { topic?: string }): JSX.Element {
  return (
    <Lazy
      load={() => import("./pages/follow.tsx")}
      pick={(m) => (topic === undefined ? <m.FollowText /> : <m.FollowRecord topic={topic} />)}
    />
  );
}

function StreamsScreen({ name }: { name: string }): JSX.Element {
  return (
    <Lazy
      load={() => import("./pages/streams.tsx")}
      pick={(m) => (name === "" ? <m.Programs /> : <m.Program name={name} />)}
    />
  );
}

/** For an address that no page has. */
function NoPage(): JSX.Element {
  return (
    <Page title="No page here">
      <p>
        The console has no page <code>{location.hash}</code>. <a href="#/">Open the overview</a>
      </p>
    </Page>
  );
}

function App(): JSX.Element {
  const { path } = route.value;
  const isOut = needsLogin();
  useEffect(() => (isOut ? undefined : startLive()), [isOut]);
  const where = path.slice(0, 2).join("/");
  useEffect(() => {
    document.title = [...path.slice(0, 2), clusters.value.current, "Moldau"]
      .filter((word) => word !== "")
      .join(" · ");
    scrollTo(0, 0);
  }, [where]);
  if (isOut) return <Login />;
  return (
    <>
      <Frame>
        <ErrorBoundary key={where}>
          <Screen />
        </ErrorBoundary>
      </Frame>
      <Keys />
      <Toasts />
    </>
  );
}

const root = document.getElementById("app");
if (root !== null) {
  void Promise.all([learnSession(), learnClusters()]).then(() => render(<App />, root));
}
