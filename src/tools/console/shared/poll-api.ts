/**
 * Over HTTP/1.1 a browser has six connections to a server, for all its tabs. So the page keeps none for a search. It repeats the request
 * with an id in {@link POLL_HEADER}, and each response has the next part of the body. The response has that header too if more parts follow.
 */
export const POLL_HEADER = "moldau-poll";
/** A request with an id in this header stops that search. */
export const POLL_END_HEADER = "moldau-poll-end";
