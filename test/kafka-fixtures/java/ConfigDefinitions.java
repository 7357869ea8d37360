import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.*;
import java.util.*;
import java.util.function.BiConsumer;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.utils.internals.AppInfoParser;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.server.config.*;
import org.apache.kafka.server.metrics.ClientMetricsConfigs;
import org.apache.kafka.storage.internals.log.LogConfig;

/** Writes the names, types, defaults and bounds of Kafka's settings into a folder, without their descriptions. */
public class ConfigDefinitions {
  static final ObjectMapper json = new ObjectMapper();
  static final BiConsumer<String, ObjectNode> NOTHING_MORE = (name, row) -> {};

  public static void main(String[] args) throws Exception {
    Path folder = Path.of(args[0]);
    List<String> throttles = rows(QuotaConfig.brokerQuotaConfigs(), NOTHING_MORE);
    write(folder, "broker", oneLine("dynamicOnly", throttles),
        lines("configs", rows(KafkaConfig.configDef(), ConfigDefinitions::addBrokerFacts)));
    write(folder, "topic", lines("configs", rows(LogConfig.configDefCopy(), ConfigDefinitions::addTopicFacts)));
    write(folder, "group", lines("configs", rows(GroupConfig.CONFIG_DEF,
        (name, row) -> GroupConfig.brokerSynonym(name).ifPresent(synonym -> row.put("brokerSynonym", synonym)))));
    write(folder, "client-metrics", lines("configs", rows(ClientMetricsConfigs.configDef(), NOTHING_MORE)));
    write(folder, "quota", oneLine("ip", rows(QuotaConfig.ipConfigs(), NOTHING_MORE)), oneLine("broker", throttles),
        lines("userAndClientId", rows(QuotaConfig.userAndClientQuotaConfigs(), NOTHING_MORE)));
  }

  static List<String> rows(ConfigDef definitions, BiConsumer<String, ObjectNode> addFacts) throws Exception {
    List<String> rows = new ArrayList<>();
    for (ConfigDef.ConfigKey key : new TreeMap<>(definitions.configKeys()).values()) {
      ObjectNode row = json.createObjectNode().put("name", key.name).put("type", key.type.name());
      if (key.hasDefault()) row.put("default", ConfigDef.convertToString(key.defaultValue, key.type));
      else row.put("required", true);
      if (key.validator != null) row.set("validator", describe(key.validator));
      row.put("importance", key.importance.name());
      if (key.internalConfig) row.put("internal", true);
      addFacts.accept(key.name, row);
      rows.add(row.toString());
    }
    return rows;
  }

  static void addBrokerFacts(String name, ObjectNode row) {
    row.put("updateMode", DynamicBrokerConfig.dynamicConfigUpdateModes().getOrDefault(name, "read-only"));
    List<String> synonyms = DynamicBrokerConfig.brokerConfigSynonyms(name, false);
    if (synonyms.size() > 1) row.putPOJO("synonyms", synonyms);
    new TreeMap<>(ServerTopicConfigSynonyms.TOPIC_CONFIG_SYNONYMS).forEach((topicName, brokerName) -> {
      if (brokerName.equals(name)) row.withArray("defaultsTopicConfig").add(topicName);
    });
  }

  static void addTopicFacts(String name, ObjectNode row) {
    List<ConfigSynonym> synonyms = ServerTopicConfigSynonyms.ALL_TOPIC_CONFIG_SYNONYMS.get(name);
    if (synonyms == null) return;
    ArrayNode list = row.put("serverDefault", synonyms.get(0).name()).putArray("serverSynonyms");
    for (ConfigSynonym synonym : synonyms) {
      ObjectNode entry = list.addObject().put("name", synonym.name());
      long factor = Long.parseLong(synonym.converter().apply("1"));
      if (factor != 1) entry.put("multiplyBy", factor);
    }
  }

  static ObjectNode describe(ConfigDef.Validator validator) throws Exception {
    Class<?> type = validator.getClass();
    boolean isCustom = type.isAnonymousClass() || type.isSynthetic() || validator instanceof ConfigDef.LambdaValidator;
    ObjectNode facts = json.createObjectNode().put("kind", isCustom ? "custom" : type.getSimpleName());
    if (isCustom) return facts;
    if (validator instanceof ConfigDef.Range) {
      for (String bound : List.of("min", "max")) {
        if (field(validator, bound) != null) facts.put(bound, field(validator, bound).toString());
      }
    }
    if (validator instanceof ConfigDef.ValidString || validator instanceof ConfigDef.CaseInsensitiveValidString) {
      facts.putPOJO("values", field(validator, "validStrings"));
    }
    // A text with brackets lists the allowed values. Any other text is a description.
    if (validator.toString().contains("[")) facts.put("text", validator.toString());
    if (validator instanceof ConfigDef.ValidList) {
      for (String flag : List.of("isEmptyAllowed", "isNullAllowed")) facts.putPOJO(flag, field(validator, flag));
    }
    return facts;
  }

  /** Validators have no getters. */
  static Object field(ConfigDef.Validator validator, String name) throws Exception {
    var field = validator.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(validator);
  }

  static String oneLine(String name, List<String> rows) {
    return "\"" + name + "\":[" + String.join(",", rows) + "]";
  }

  static String lines(String name, List<String> rows) {
    return "\"" + name + "\":[\n" + String.join(",\n", rows) + "\n]";
  }

  static void write(Path folder, String kind, String... lists) throws Exception {
    String text = "{\"kafkaVersion\":\"" + AppInfoParser.getVersion() + "\",\n" + String.join(",\n", lists) + "}\n";
    Files.writeString(folder.resolve(kind + "-configs.json"), text);
  }
}
