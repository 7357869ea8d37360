/** What a name of another client means here. */
export interface Meaning {
  /** The option with this meaning, if there is one. */
  readonly option?: string;
  readonly remedy?: string;
}

const manualCommit: Meaning = {
  option: "commit",
  remedy:
    'Write commit: "manual" for no commits but your own; without it what is done is committed.',
};
const commitInterval: Meaning = { option: "commit", remedy: "Write commit: { everyMs: … }." };
const startPlace: Meaning = {
  option: "from",
  remedy: 'Write from: "earliest" or from: "latest".',
};
const isolation: Meaning = {
  option: "isolation",
  remedy: 'Write isolation: "read_committed" (the default) or "read_uncommitted".',
};
const protocol: Meaning = { option: "tls", remedy: "Write tls: true for SSL and SASL_SSL." };
const login: Meaning = {
  option: "sasl",
  remedy: "Write sasl: { mechanism, username, password }.",
};
const certificates: Meaning = { option: "tls", remedy: "Write tls: { ca, cert, key }." };
const addresses: Meaning = {
  remedy: 'Give the addresses as the first argument: connect("host:9092", options).',
};
const transactions: Meaning = {
  remedy: "Use kafka.transaction(id, run), or kafka.transactionalProducer(id, options).",
};

/**
 * Option names of kafkajs, librdkafka and Apache Kafka's own clients, without capitals, dots, dashes and underscores.
 * If a name has several meanings, the first one counts whose option exists.
 */
const meanings: Readonly<Record<string, string | Meaning | readonly (string | Meaning)[]>> = {
  // Connecting
  ssl: "tls",
  securityprotocol: protocol,
  sslcalocation: certificates,
  sslcertificatelocation: certificates,
  sslkeylocation: certificates,
  enablesslcertificateverification: "rejectUnauthorized",
  saslmechanism: login,
  saslmechanisms: login,
  saslusername: login,
  saslpassword: login,
  oauthbearerprovider: "token",
  user: ["username", "principal"],
  brokers: addresses,
  bootstrapservers: addresses,
  bootstrap: addresses,
  metadatabrokerlist: addresses,
  connectiontimeout: ["requestTimeoutMs", "timeoutMs"],
  loglevel: "logger",
  logcreator: "logger",
  clientrack: "rack",
  rackid: "rack",
  connectionsmaxidlems: "connectionIdleMaxMs",
  timeout: "timeoutMs",
  abortsignal: "signal",
  // Consuming
  groupid: "group",
  consumergroup: "group",
  autocommit: manualCommit,
  enableautocommit: manualCommit,
  autocommitinterval: commitInterval,
  autocommitintervalms: commitInterval,
  autocommitthreshold: commitInterval,
  frombeginning: startPlace,
  autooffsetreset: [startPlace, "onOutOfRange"],
  startingoffset: startPlace,
  readuncommitted: isolation,
  isolationlevel: isolation,
  minbytes: "fetchMinBytes",
  maxbytes: "fetchMaxBytes",
  maxbytesperpartition: "fetchPartitionMaxBytes",
  maxpartitionfetchbytes: "fetchPartitionMaxBytes",
  fetchmessagemaxbytes: "fetchPartitionMaxBytes",
  maxwaittimeinms: "fetchWaitMs",
  fetchmaxwaitms: "fetchWaitMs",
  fetchwaitmaxms: "fetchWaitMs",
  partitionassigners: "assignors",
  partitionassignmentstrategy: "assignors",
  groupremoteassignor: "remoteAssignor",
  groupinstanceid: "instanceId",
  maxpollrecords: ["maxRecords", "max"],
  batchsize: ["batchBytes", "max"],
  partitionsconsumedconcurrently: "concurrency",
  // Producing
  buffermemory: "bufferBytes",
  maxrequestsize: "requestBytesMax",
  messagemaxbytes: "requestBytesMax",
  maxblockms: "blockTimeoutMs",
  messagetimeoutms: "deliveryTimeoutMs",
  enableidempotence: "idempotent",
  idempotence: "idempotent",
  compressiontype: "compression",
  compressioncodec: "compression",
  maxinflightrequests: "inFlightRequestsMax",
  maxinflightrequestsperconnection: "inFlightRequestsMax",
  allowautotopiccreation: "createTopics",
  allowautocreatetopics: "createTopics",
  createpartitioner: "partitioner",
  transactionalid: transactions,
  transactiontimeout: "transactionTimeoutMs",
  maxattempts: "attemptsMax",
  retries: "attemptsMax",
  message: "value",
  payload: "value",
  body: "value",
  // Administering
  topic: "name",
  topicname: ["name", "topic"],
  name: "topic",
  numpartitions: ["partitions", "count"],
  partitioncount: ["partitions", "count"],
  totalcount: "count",
  partitions: "count",
  partitionid: "partition",
  partitionindex: "partition",
  replicas: "replicationFactor",
  replicaassignment: "assignments",
  configentries: "config",
  settings: "config",
  resourcetype: "type",
  resourcename: "name",
  confignames: "names",
  offset: "before",
  before: "offset",
};

/** A name without capitals, dots, dashes and underscores. */
export function plainName(name: string): string {
  return name.toLowerCase().replaceAll(/[._-]/g, "");
}

/** The meaning of another client's name among these options; `undefined` for an unknown one. */
export function meaningOf(name: string, known: readonly string[]): Meaning | undefined {
  const plain = plainName(name);
  if (!Object.hasOwn(meanings, plain)) return undefined;
  for (const one of [meanings[plain] ?? []].flat()) {
    const meaning = typeof one === "string" ? { option: one } : one;
    if (meaning.option === undefined || known.includes(meaning.option)) return meaning;
  }
  return undefined;
}

/** All options that names of other clients refer to. @internal */
export function meantOptions(): ReadonlySet<string> {
  const all = Object.values(meanings).flat();
  return new Set(all.flatMap((one) => (typeof one === "string" ? one : (one.option ?? []))));
}
