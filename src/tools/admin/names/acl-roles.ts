/** The operations that `producer` and `consumer` stand for, by type of resource. They are those of kafka-acls, but a share group's members also set its settings. */
export const ACL_ROLES = {
  producer: {
    topic: ["write", "describe", "create"],
    transactionalId: ["write", "describe"],
    cluster: ["idempotentWrite"],
  },
  consumer: { topic: ["read", "describe"], group: ["read", "alterConfigs"] },
} as const;
