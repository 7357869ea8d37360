/** The changes of replicas, leaders and brokers. */
import type { Kinds } from "./kind.fixture.ts";
import { userDeletions } from "./security.fixture.ts";

export const NODES: Kinds = {
  cluster: { brokers: 3 },
  kinds: [
    {
      name: "delete the last user, which a secured node would create again",
      prepare: ({ moldau }) => moldau.run("user set kim --new-password-file -", "secret\n"),
      frontEnds: userDeletions("kim"),
      warns: /log in as kim.*\n.*next start creates the users/,
    },
    {
      name: "keep only one replica",
      async prepare(project) {
        project.write({
          "move.json": {
            version: 1,
            partitions: [{ topic: "moved", partition: 0, replicas: [1] }],
          },
        });
        await project.moldau.ok("topic create moved --assign 1,2 -c min.insync.replicas=2");
      },
      frontEnds: [
        "kafka-reassign-partitions --execute --reassignment-json-file @/move.json",
        "topic alter moved --replicas 1 -y",
      ],
      warns: /fewer than its min.insync.replicas=2\n.*the loss of one disk loses its records/,
    },
    {
      name: "move a partition",
      prepare: (project) =>
        project.write({
          "move.json": {
            version: 1,
            partitions: [{ topic: "moved", partition: 0, replicas: [3] }],
          },
        }),
      frontEnds: [
        "kafka-reassign-partitions --execute --reassignment-json-file @/move.json",
        ["POST /api/moves", { kind: "move", topics: ["moved"], brokers: [3] }],
        "topic move moved --to 3 -y",
      ],
      warns: /acks=all/,
    },
    {
      name: "elect the preferred leaders",
      frontEnds: [
        "kafka-leader-election --election-type preferred --all-topic-partitions",
        ["POST /api/elections"],
      ],
      warns: /^$/,
    },
    {
      name: "unregister a running broker",
      frontEnds: ["kafka-cluster unregister --id 3", ["DELETE /api/nodes/3"]],
      warns:
        /cannot read or write \d partition.*moved-0.*\n.*has \d+ replica.*\n.*registers again by itself/,
    },
  ],
  withoutRow: {
    'They present their jobs with the same function as "topic move".': [
      "broker add",
      "broker remove",
      "cluster balance",
      "node add",
      "node remove",
      "node replace",
    ],
    "All partitions keep their replicas.": [
      "cluster cancel",
      "DELETE /api/moves",
      "PUT /api/throttle",
    ],
    "They need a dynamic quorum, as in node-warnings.ci.test.ts.": [
      "quorum add",
      "quorum remove",
      "kafka-metadata-quorum remove-controller",
      "kafka-cluster unregister-controller",
    ],
    "It has one front end, and needs a stopped node.": ["quorum recover"],
  },
};
