import { transactionStates } from "../../../common/records/transaction-states.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  listTransactionsRequest,
  listTransactionsResponse,
  type ListTransactionsRequest,
  type ListTransactionsResponseInput,
} from "../../../common/protocol/messages/list-transactions.ts";
import type { RequestContext } from "../request/request-context.ts";
import { route, type Uses } from "./route.ts";

const STATES: ReadonlySet<string> = new Set(transactionStates);

/**
 * ListTransactions, versions 0 to 2 (KIP-664): the transactional ids that this broker coordinates.
 *
 * v1 durations (KIP-994). v2 patterns (KIP-1152).
 */
async function handle(
  request: ListTransactionsRequest,
  _context: RequestContext,
  { clock, transactions }: Uses<"clock" | "transactions">,
): Promise<ListTransactionsResponseInput> {
  const { stateFilters, producerIdFilters, durationFilter, transactionalIdPattern } = request;
  const matches = await patternOf(transactionalIdPattern);
  if (matches === undefined) return { errorCode: ErrorCode.INVALID_REGULAR_EXPRESSION };
  const all = transactions.list();
  if (typeof all === "number") return { errorCode: all };
  const nowMs = clock.nowMs();
  const wanted = all.filter(
    ({ transactionalId, producerId, state, startMs }) =>
      state !== "Dead" &&
      (producerIdFilters.length === 0 || producerIdFilters.includes(producerId)) &&
      (stateFilters.length === 0 || stateFilters.includes(state)) &&
      (durationFilter < 0 || nowMs - startMs > durationFilter) &&
      matches(transactionalId),
  );
  return {
    errorCode: ErrorCode.NONE,
    unknownStateFilters: stateFilters.filter((state) => !STATES.has(state)),
    transactionStates: wanted.map(({ transactionalId, producerId, state }) => ({
      transactionalId,
      producerId,
      transactionState: state,
    })),
  };
}

/** What a pattern of RE2 matches as a whole; `undefined` when it is none. The library is loaded on first use. */
async function patternOf(text: string | null): Promise<((id: string) => boolean) | undefined> {
  if (text === null || text === "") return () => true;
  const { RE2JS } = await import("re2js");
  try {
    const pattern = RE2JS.compile(text);
    return (id) => pattern.matches(id);
  } catch {
    return undefined;
  }
}

export const listTransactions = route(listTransactionsRequest, listTransactionsResponse, handle);
