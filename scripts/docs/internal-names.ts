/** Exports and members that only Moldau's own modules use. The package keeps them, and the API reference leaves them out. */
import type { ExportedName } from "./exported-names.ts";

const words = (text: string): readonly string[] => text.trim().split(/\s+/);

/** The internal exports of each folder. */
export const INTERNAL_EXPORTS: Readonly<Record<string, readonly string[]>> = {
  "src/common/protocol": words(`
    decodeRequestBodyInSteps encodeResponseInSteps heapFactorOf interpretedCodecOf refusalOf refuseTrailing`),
};

export const INTERNAL_MEMBERS: Readonly<Record<string, readonly string[]>> = {
  ClientMetrics: words(
    "addConsumer addProducer dropDeparted keepsDeparted listDeparted node onAdded remove restore",
  ),
  Cluster: words(`
    anyBrokerBounds anyConnection ask bounds closeConnectionTo connect connectionTo controllerConnection
    coordinatorNodeOf coordinatorOf deadline findTopicAt forget isOfControllers knownLeaderOf knownTopic
    leaderAndEpoch leaderOf learnLeader metadataOf newChannel openConnectionTo platform shutdown
    topic topicById versions dependents lastSilenceMs leaderWatch metadataError`),
  Consumer: words("committed isAtWork positionsToCommit"),
  ConsumerRecord: words("decoded keyThrough valueThrough"),
  Distribution: words("add"),
  Kafka: words("connect extendedWorker isAtWork"),
  Reader: words(`
    claimHeap fail failInt64 failNull failTaggedFieldSize failTruncated heapBytesLeft int64From limitHeap
    readsNullAsEmpty take`),
  ShareConsumer: words("isAtWork"),
  ShareRecord: words("delivered failed finished renewed settle"),
  TestBroker: words("isProgramAtWork"),
  Transaction: words("end"),
  Worker: words("isAtWork"),
  Writer: words(
    "beginSized bytes endSized fail failNull failRange failType failUnsupported offset putUuid take",
  ),
};

/** Users create instances of these classes themselves, and get all others from a function. */
const CONSTRUCTED_BY_USERS = words("Admin Headers KafkaError Reader Writer");

/** A field of an interface with its comment. The field does not exist at run time. */
const INFERENCE_FIELD = /\n {2}\/\*\*.*\n {2}readonly types\?:[^]*?;(?=\n)/;
/** `OffsetSource` describes a consumer by the methods that a transaction calls. */
const CONSUMER_METHODS = /\{\n +groupMetadata\(\)[^}]*\}/;

/** An export as users need it; `undefined` if all of it is internal. */
export function withoutInternals(exported: ExportedName): ExportedName | undefined {
  const { name, file, signature, members } = exported;
  const folder = file.split("/", 3).join("/");
  if (INTERNAL_EXPORTS[folder]?.includes(name) === true) return undefined;
  const hidden = [
    ...(INTERNAL_MEMBERS[name] ?? []),
    ...(CONSTRUCTED_BY_USERS.includes(name) ? [] : ["constructor"]),
    'Symbol.for("nodejs.util.inspect.custom")',
  ];
  return {
    ...exported,
    signature: signature.replace(INFERENCE_FIELD, "").replace(CONSUMER_METHODS, "Consumer"),
    members: members.filter((member) => !hidden.includes(member.name)),
  };
}
