import type { Scene } from "./comparison.ts";
import { ACCEPTS_MORE, oneNode, runAll } from "./preparations.ts";

const ADD = "--add --allow-principal User:joe";
const REMOVE = "--remove --force";
const ADA = "--allow-principal User:ada";
const PREFIXED = "--resource-pattern-type prefixed";

export const aclScenes: readonly Scene[] = [
  {
    tool: "kafka-acls",
    async prepare(cluster) {
      await oneNode(cluster);
      await runAll(
        cluster,
        `kafka-acls --add ${ADA} --producer --idempotent --consumer --topic orders --group billing`,
        `kafka-acls --add ${ADA} --producer --topic ord ${PREFIXED}`,
        `kafka-acls --add ${ADA} --allow-host 127.0.0.1 --operation Read --topic orders`,
        "kafka-acls --add --deny-principal User:eve --topic orders --topic * --cluster",
      );
    },
    changes: [
      `${ADD} --topic a --topic b --group g --cluster --command-config @/client`,
      `${ADD} --transactional-id ' t' --delegation-token d --operation Describe`,
      `${ADD} --user-principal User:ada --operation CreateTokens`,
      `${ADD} --topic a --operation Read --operation DescribeConfigs --bootstrap-controller $CONTROLLER`,
      `${ADD} --allow-host 127.0.0.1 --deny-principal User:eve --deny-host ::1 --topic a`,
      "--add --deny-principal ' User:eve ' --deny-host ' 127.0.0.1' --topic ' a' --operation ' Read'",
      `${ADD} --topic a ${PREFIXED}`,
      `${ADD} --producer --topic a --transactional-id t --group g`,
      `${ADD} --producer --idempotent --topic a ${PREFIXED}`,
      `${ADD} --consumer --topic a --group g`,
      `${ADD} ${ADA} --producer --consumer --topic orders --group g`,
      `${REMOVE} --topic orders`,
      `${REMOVE} --cluster --group billing`,
      `${REMOVE} --topic orders ${ADA} --operation Read`,
      `${REMOVE} --topic orders ${ADA} --operation Read --allow-host 127.0.0.1`,
      `${REMOVE} --topic orders --deny-principal User:eve`,
      `${REMOVE} --topic orders --operation Read`,
      `${REMOVE} --topic orders --resource-pattern-type match`,
      `${REMOVE} --topic ord --resource-pattern-type any`,
      `${REMOVE} --topic ord ${ADA} --producer --idempotent ${PREFIXED}`,
      `${REMOVE} --topic orders --group billing ${ADA} --consumer`,
      `${REMOVE} --topic orders --group billing --cluster --producer`,
    ],
    keeps: ["--list --principal User:ada", `${REMOVE} --topic orders ${ADA}`],
    refuses: [
      `${ADD} --topic a --resource-pattern-type match`,
      `${ADD} --topic a --producer --operation Read`,
      `${ADD} --allow-principal eve --topic a`,
      "--add --topic a",
      "--remove --topic orders",
      `${REMOVE} ${ADA}`,
      `${REMOVE} --topic orders --principal User:ada`,
    ],
    differs: {
      "honours `--cluster`": [
        `${ADD} --topic a --cluster ${PREFIXED}`,
        `${ADD} --producer --topic a --transactional-id t --group g --cluster`,
        `${REMOVE} --topic ord --cluster --resource-pattern-type any`,
      ],
      "keeps the ACLs of the cluster": [`${REMOVE} --topic orders --producer --idempotent`],
      [ACCEPTS_MORE]: [
        `${ADD} --topic a --producer --operation Describe`,
        `${REMOVE} --topic orders ${ADA} --operation Read --principal User:ada`,
        `${ADD} --consumer --topic a`,
        `${ADD} --topic a --group g --operation Write`,
        `${REMOVE} --cluster --resource-pattern-type any`,
      ],
    },
  },
];
