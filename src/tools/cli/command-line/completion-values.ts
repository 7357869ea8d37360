import { Readable } from "node:stream";
import { describeUserScramCredentials } from "../../../libraries/client/calls/scram-users.ts";
import { listTopics } from "../../../libraries/client/calls/describe-topics.ts";
import { listGroups } from "../../../libraries/client/calls/groups.ts";
import { listTransactions } from "../../../libraries/client/calls/transactions.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import { connectionOptions } from "./common-options.ts";
import { readOptions, type Completes, type Given } from "./option.ts";
import { withCluster } from "../connection/with-cluster.ts";
import { Problem } from "../terminal/problem.ts";
import { ProfileStore } from "../connection/profile-store.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { isInternalTopic } from "../../admin/names/internal-topics.ts";
import { findTopicOwners } from "../../admin/stream-programs/topic-owners.ts";

/** A word that the shell can offer. */
export interface Candidate {
  readonly word: string;
  readonly about: string;
}

/** Pressing the tab key must not block the shell for longer. */
const TIMEOUT_MS = 1500;

type Named = Extract<Completes, string>;

/** Asks the cluster for names. If it does not answer, there are no completions and no error. */
export async function valuesOf(
  terminal: Terminal,
  given: ReadonlyMap<string, Given>,
  completes: Named,
): Promise<Candidate[]> {
  if (completes === "profiles") {
    return new ProfileStore(terminal).names().map((word) => ({ word, about: "" }));
  }
  if (completes === "topic-configs") {
    const { topicSettings } = await import("../../../server/config/settings/topic-settings.ts");
    return [...topicSettings.values()].map(({ name, about }) => ({ word: name, about }));
  }
  const ask = questions[completes];
  if (ask === undefined) return [];
  // No password prompt while the user is typing.
  const quiet = { ...terminal, stdin: Readable.from([]) };
  try {
    const options = { ...readOptions(connectionOptions, given), timeout: TIMEOUT_MS };
    return await withCluster(quiet, options, ask, { timeoutMs: TIMEOUT_MS, patienceMs: 0 });
  } catch (thrown) {
    if (thrown instanceof MoldauError || thrown instanceof Problem) return [];
    throw thrown;
  }
}

const questions: Readonly<Partial<Record<Named, (cluster: Cluster) => Promise<Candidate[]>>>> = {
  async topics(cluster) {
    const topics = await listTopics(cluster, { includeInternal: false });
    const owners = await findTopicOwners(cluster, { all: topics.map(({ name }) => name) });
    return topics
      .filter((topic) => !isInternalTopic(topic, owners.get(topic.name)))
      .map(({ name, partitions }) => ({
        word: name,
        about: `${partitions.length} partitions`,
      }));
  },
  async groups(cluster) {
    const groups = await listGroups(cluster);
    return groups.map(({ group, state }) => ({ word: group, about: state }));
  },
  async transactions(cluster) {
    const listed = await listTransactions(cluster);
    return listed.map(({ transactionalId, state }) => ({ word: transactionalId, about: state }));
  },
  async users(cluster) {
    const users = await describeUserScramCredentials(cluster, null);
    return users.map(({ name }) => ({ word: name, about: "" }));
  },
  brokers: (cluster) =>
    Promise.resolve(
      [...cluster.brokers.values()].map(({ nodeId, host, port }) => ({
        word: String(nodeId),
        about: `${host}:${port}`,
      })),
    ),
};
