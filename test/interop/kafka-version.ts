/** The release of Apache Kafka that tests run and that fixtures come from. The poms get it as `kafka.version`. */
export const KAFKA_VERSION = "4.4.0";
