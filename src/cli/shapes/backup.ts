import { boolean, integer, list, object, shape, text, type ItemOf } from "./shape.ts";

export const pointShape = shape("RecoveryPoint", "one recovery point", {
  point: text("its name, such as 1.42"),
  time: text("it has everything that was committed before this time; ISO 8601"),
  complete: boolean("whether it has every partition, and only whole transactions"),
  expiring: boolean("whether it leaves the bucket with the next point"),
  remainingMs: integer(
    "what is left of its retention; without events or a request it may be thinned out earlier",
  ),
  events: list(
    object(
      {
        reason: text("such as topic-deleted"),
        topics: list(text(""), "the first ten topics"),
        topicCount: integer("number of all topics"),
      },
      "",
    ),
    "what happened between this point and the next",
  ),
  holds: list(text(""), "the names of its holds"),
  reasons: list(text(""), "why it is kept, such as hourly; empty for older brokers"),
});

export type PointRow = ItemOf<typeof pointShape>;
