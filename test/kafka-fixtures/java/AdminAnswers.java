import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.File;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaFilter;

/** Asks the broker at an address for its topics, offsets, groups, producers and users, and writes them to a file. */
public class AdminAnswers {
  static final ObjectMapper json = new ObjectMapper();
  static final ObjectNode answers = json.createObjectNode();

  public static void main(String[] args) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", args[0]))) {
      addCluster(admin);
      List<TopicPartition> partitions = addTopics(admin);
      addOffsets(admin, partitions);
      addGroups(admin);
      addProducers(admin, partitions);
    }
    json.writeValue(new File(args[1]), answers);
  }

  static void addCluster(Admin admin) throws Exception {
    answers.put("clusterId", admin.describeCluster().clusterId().get());
    ObjectNode features = answers.putObject("features"), quotas = answers.putObject("clientQuotas");
    admin.describeFeatures().featureMetadata().get().finalizedFeatures()
        .forEach((name, range) -> features.put(name, range.maxVersionLevel()));
    admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get()
        .forEach((entity, values) -> quotas.putPOJO(entity.entries().toString(), values));
    answers.putPOJO("scramUsers", admin.describeUserScramCredentials().users().get());
    var cluster = new ConfigResource(ConfigResource.Type.BROKER, "");
    answers.putPOJO("clusterDefaultBrokerConfigs", configs(admin, cluster, ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG));
  }

  static List<TopicPartition> addTopics(Admin admin) throws Exception {
    List<TopicPartition> partitions = new ArrayList<>();
    ObjectNode topics = answers.putObject("topics");
    Set<String> names = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
    for (TopicDescription topic : new TreeMap<>(admin.describeTopics(names).allTopicNames().get()).values()) {
      var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic.name());
      topics.putObject(topic.name()).put("id", topic.topicId().toString()).put("partitions", topic.partitions().size())
          .putPOJO("configs", configs(admin, resource, ConfigSource.DYNAMIC_TOPIC_CONFIG));
      for (var info : topic.partitions()) partitions.add(new TopicPartition(topic.name(), info.partition()));
    }
    return partitions;
  }

  static Map<String, String> configs(Admin admin, ConfigResource resource, ConfigSource source) throws Exception {
    Map<String, String> values = new TreeMap<>();
    for (ConfigEntry entry : admin.describeConfigs(List.of(resource)).all().get().get(resource).entries()) {
      if (entry.source() == source) values.put(entry.name(), entry.value());
    }
    return values;
  }

  static void addOffsets(Admin admin, List<TopicPartition> partitions) throws Exception {
    record Query(String name, OffsetSpec spec, IsolationLevel isolation) {}
    ObjectNode all = answers.putObject("offsets");
    for (Query query : List.of(
        new Query("earliest", OffsetSpec.earliest(), IsolationLevel.READ_UNCOMMITTED),
        new Query("lastStable", OffsetSpec.latest(), IsolationLevel.READ_COMMITTED),
        new Query("latest", OffsetSpec.latest(), IsolationLevel.READ_UNCOMMITTED),
        new Query("maxTimestamp", OffsetSpec.maxTimestamp(), IsolationLevel.READ_UNCOMMITTED))) {
      ObjectNode offsets = all.putObject(query.name());
      for (TopicPartition partition : partitions) {
        var result = admin.listOffsets(Map.of(partition, query.spec()), new ListOffsetsOptions(query.isolation()));
        offsets.put(partition.toString(), result.partitionResult(partition).get().offset());
      }
    }
  }

  static void addGroups(Admin admin) throws Exception {
    ObjectNode groups = answers.putObject("groups"), groupOffsets = answers.putObject("groupOffsets");
    for (GroupListing group : admin.listGroups().all().get()) {
      groups.putObject(group.groupId()).put("state", group.groupState().orElseThrow().toString())
          .put("protocol", group.protocol()).put("type", group.type().orElseThrow().toString());
      ObjectNode offsets = groupOffsets.putObject(group.groupId());
      admin.listConsumerGroupOffsets(group.groupId()).partitionsToOffsetAndMetadata().get()
          .forEach((partition, commit) -> offsets.putObject(partition.toString()).put("offset", commit.offset())
              .put("leaderEpoch", commit.leaderEpoch().orElse(-1)).put("metadata", commit.metadata()));
    }
  }

  static void addProducers(Admin admin, List<TopicPartition> partitions) throws Exception {
    ObjectNode producers = answers.putObject("activeProducers");
    var described = admin.describeProducers(partitions).all().get();
    for (TopicPartition partition : partitions) {
      described.get(partition).activeProducers().stream().sorted(Comparator.comparing(ProducerState::producerId))
          .forEach(state -> producers.withArray(partition.toString()).addObject()
              .put("producerId", state.producerId()).put("producerEpoch", state.producerEpoch())
              .put("lastSequence", state.lastSequence()).put("lastTimestamp", state.lastTimestamp())
              .put("coordinatorEpoch", state.coordinatorEpoch().orElse(-1))
              .put("currentTransactionStartOffset", state.currentTransactionStartOffset().orElse(-1)));
    }
  }
}
