/**
 * The operations that `producer` and `consumer` stand for, by type of resource. Beyond those of kafka-acls, the client reads
 * the retention of topics, and a share group's members set its settings.
 */
export const ACL_ROLES = {
  producer: {
    topic: ["write", "describe", "create", "describeConfigs"],
    transactionalId: ["write", "describe"],
    cluster: ["idempotentWrite"],
  },
  consumer: { topic: ["read", "describe", "describeConfigs"], group: ["read", "alterConfigs"] },
} as const;
