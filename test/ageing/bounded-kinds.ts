interface BoundedKinds {
  readonly kinds: RegExp;
  /** For all three nodes at the end of the year. */
  readonly countMax: number;
}

/** The counts that may still rise after a year. */
export const BOUNDED_KINDS: readonly BoundedKinds[] = [
  // These have fixed limits, which the load of the test does not reach.
  // A pool keeps at most 16 MiB, in buffers of at least 64 KiB.
  { kinds: /^16 KiB of buffers in FreeBuffers\.#bySize$/, countMax: 1024 },
  { kinds: /^rows of FreeBuffers\.#bySize$/, countMax: 256 },
  // The console thins out the marks of a partition when it has 64.
  { kinds: / PartitionTimes\.#marks$/, countMax: 128 },
  // There is one counter for each pair of an API and an error code.
  { kinds: /^rows of ResponseErrors\.counts$/, countMax: 500 },
  // The cache is emptied when it has 512 topics.
  { kinds: /^rows of recentKeys$/, countMax: 1100 },
  // Each node remembers the last 256 deleted segments of a partition.
  { kinds: /^rows of SegmentCatalogue\.#deleted$/, countMax: 3 * 256 },
  // These are the lists of the 20 or so requests that happen to be in flight. The requests have their own count.
  { kinds: /^rows of TypedExchange\.#waiter$/, countMax: 150 },
  // A volume has one sample for each 30 seconds of the last day.
  { kinds: /^rows of DiskTrend\.#usedBytes$/, countMax: 3 * 2880 },
  // A node has one histogram for each API that it has served, and two samples of it. There are fewer than 100 APIs.
  { kinds: /^rows of NodeFigures\.latencies$/, countMax: 3 * 100 * 16 },
  { kinds: /^rows of RecentGrowth\.#samples$/, countMax: 3 * 100 * 33 },
  // A consumer remembers its last 64 ranges of a partition, and two partitions last the whole year.
  { kinds: / PartitionReads\.#ranges$/, countMax: 2 * 64 },
  // A node keeps the last histogram that it has sent to the console for each API. There are fewer than 100 APIs.
  { kinds: /^rows of ChangedRows\.#sent$/, countMax: 3 * 100 * 22 },
  // The cache has at most 32 MiB. Here it slowly fills with the nine replicas of __remote_log_metadata, which need less than 2 MiB.
  { kinds: /^16 KiB of buffers in TailCache\.#chunks$/, countMax: 128 },
  // A replica creates each of its four sets of fetches at its first use, and 42 replicas last the whole year. Not all have led by then.
  { kinds: /^instances of SmallSet$/, countMax: 42 * 4 },

  // These grow without a limit, for the reasons in the README.
  // A log whose start never moves keeps a leader epoch for each election, and the inventory has a copy of it.
  { kinds: / (LeaderEpochCache\.#entries|InventoryEntry\.epochs)$/, countMax: 600 },
  { kinds: /^256 bytes in \/data\/moldau-inventory$/, countMax: 80 },
  // The topic has four records for each segment that was ever tiered.
  { kinds: /^256 bytes in \/data\/__remote_log_metadata-N\/N\.log$/, countMax: 2000 },
];

/** Caches of a fixed size, in which a name stays until others replace it. */
export const NAME_CACHES = /(^|> )(recentKeys|stringCache)$/;
