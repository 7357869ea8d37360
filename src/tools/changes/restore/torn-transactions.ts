/** Finds the transactions that a restore has aborted. If one committed later, its earlier records are lost too. */
import { valueOf } from "../../../libraries/client/calls/outcome.ts";
import type { PartitionOffset } from "../../../libraries/client/calls/log-positions.ts";
import { byLeader } from "../../../libraries/client/calls/requests/routes.ts";
import { resultOf } from "../../../libraries/client/calls/requests/settle.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { fetchByNameCall } from "../../../libraries/client/consumer/fetching/fetch-request.ts";
import { IsolationLevel } from "../../../common/protocol/constants.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";

/** A batch in tiered storage may have to be downloaded first. */
const FETCH_WAIT_MS = 500;

/** The first offset of each producer's transaction. */
export type TornTransactions = ReadonlyMap<number, number>;

/** The transactions of the present log that are open at an offset, and are aborted after it. */
export async function findTorn(
  cluster: Cluster,
  place: PartitionOffset,
): Promise<TornTransactions> {
  const { topic, partition, offset: fetchOffset } = place;
  const deadline = cluster.deadline();
  const body = {
    isolationLevel: IsolationLevel.READ_COMMITTED,
    maxWaitMs: FETCH_WAIT_MS,
    minBytes: 1,
    maxBytes: 1,
    topics: [{ topic, partitions: [{ partition, fetchOffset, partitionMaxBytes: 1 }] }],
  };
  const settled = await byLeader<PartitionOffset, TornTransactions>({
    cluster,
    items: [place],
    deadline,
    contextOf: () => ({ api: "Fetch", topic, partition }),
    async ask(connection, _items, settle) {
      const { responses } = await connection.request(
        fetchByNameCall,
        body,
        cluster.bounds(deadline),
      );
      for (const found of responses[0]?.partitions ?? []) {
        const { errorCode, records, lastStableOffset, abortedTransactions } = found;
        // Only a response with records lists the aborted transactions.
        const isEarly =
          errorCode === ErrorCode.NONE && !records?.length && lastStableOffset !== fetchOffset;
        const torn = abortedTransactions?.filter(({ firstOffset }) => firstOffset < fetchOffset);
        settle.answered(
          place,
          { errorCode: isEarly ? ErrorCode.OFFSET_NOT_AVAILABLE : errorCode },
          () => new Map(torn?.map(({ producerId, firstOffset }) => [producerId, firstOffset])),
        );
      }
    },
  });
  return valueOf(resultOf(settled, place));
}
