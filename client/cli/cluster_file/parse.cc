#include "client/cli/cluster_file/parse.h"

#include <arpa/inet.h>

#include <cmath>

#include "client/cli/cluster_file/refusal.h"
#include "client/cli/cluster_file/yaml_tree.h"
#include "client/cli/registry/schema_text.h"
#include "client/cli/report/security_report.h"
#include "client/cli/report/setting_units.h"

namespace catamaran::cli::cluster_file {
namespace {

// Keeps the first error, and continues with empty values.
class Parser {
 public:
  absl::StatusOr<Model> Parse(const Node& root) {
    std::vector<std::string> keys(std::begin(kSections), std::end(kSections));
    keys.insert(keys.end(), {"format", "incomplete", "offsets"});
    // First, since another format can have other keys.
    if (const Node* format = Child(root, "format"); format && format->text != Cat(kFormat)) {
      Fail(*format, Cat("This version reads only format ", kFormat, ". Upgrade catamaran."));
    }
    if (root.kind != Node::Kind::kMap) Fail(root, "The file must have sections, such as topics:.");
    Keys(root, keys);
    Model model;
    for (const Node& section : root.children) ReadSection(section, &model);
    if (!error_.ok()) return error_;
    return model;
  }

 private:
  // ---- values ----

  void Fail(const Node& node, std::string_view message) {
    if (error_.ok()) error_ = InvalidFile(node.line, message);
  }

  static std::string Called(const Node& node) {
    return node.key.empty() ? "This entry" : Quoted(node.key);
  }

  static const Node* Child(const Node& map, std::string_view key) {
    for (const Node& child : map.children) {
      if (child.key == key) return &child;
    }
    return nullptr;
  }

  const Node& Required(const Node& map, std::string_view key) {
    if (const Node* child = Child(map, key)) return *child;
    Fail(map, Cat(Called(map), " needs the key ", key, "."));
    return none_;
  }

  // A missing key is null.
  const Node& Optional(const Node& map, std::string_view key) const {
    const Node* const child = Child(map, key);
    return child != nullptr ? *child : none_;
  }

  const std::vector<Node>& Entries(const Node& node) {
    if (node.kind == Node::Kind::kMap || node.kind == Node::Kind::kNull) return node.children;
    Fail(node, Cat(Called(node), " must have keys with values, such as NAME: VALUE."));
    return none_.children;
  }

  const std::vector<Node>& Items(const Node& node) {
    if (node.kind == Node::Kind::kList || node.kind == Node::Kind::kNull) return node.children;
    Fail(node, Cat(Called(node), " must be a list, such as [a, b]."));
    return none_.children;
  }

  void Keys(const Node& map, const std::vector<std::string>& known) {
    for (const Node& child : Entries(map)) {
      if (IsIn(known, child.key)) continue;
      const std::optional<std::string> nearest = Nearest(child.key.substr(0, 100), known);
      Fail(child, Cat(Quoted(child.key), " isn't a valid key here. ",
                      nearest ? Cat("Did you mean ", *nearest, "?")
                              : Cat("Use ", Join(known, ", "), ".")));
    }
  }

  std::string Text(const Node& node) {
    if (node.kind == Node::Kind::kNull) {
      Fail(node, Cat(Called(node), " has no value. For a text, write \"", node.text, "\"."));
    } else if (node.kind != Node::Kind::kText) {
      Fail(node, Cat(Called(node), " must be a single value."));
    }
    return node.text;
  }

  std::string TextOr(const Node& map, std::string_view key, const char* otherwise) {
    const Node* const child = Child(map, key);
    return child != nullptr ? Text(*child) : otherwise;
  }

  void FailValue(const Node& node, std::string_view advice) {
    Fail(node,
         Cat(Quoted(node.text), " isn't a valid value for ", node.key, ": use ", advice, "."));
  }

  int64_t Number(const Node& node, int64_t min, int64_t max) {
    const std::string text = Text(node);
    const std::optional<int64_t> number = ParseNumber<int64_t>(text);
    // Other programs would read 010 as 8.
    if (number && *number >= min && *number <= max && Cat(*number) == text) return *number;
    FailValue(node, Cat("a whole number from ", min, " to ", max));
    return min;
  }

  int32_t Number32(const Node& node, int32_t min, int32_t max = INT32_MAX) {
    return static_cast<int32_t>(Number(node, min, max));
  }

  std::optional<bool> Flag(const Node& map, std::string_view key) {
    const Node* const child = Child(map, key);
    if (child == nullptr) return std::nullopt;
    const std::string text = Text(*child);
    if (text != "true" && text != "false") FailValue(*child, "true or false");
    return text == "true";
  }

  template <class Enum, size_t kCount>
  Enum Choice(const Node& node, const std::pair<const char*, Enum> (&choices)[kCount]) {
    const std::string text = Text(node);
    std::vector<std::string> words;
    for (const auto& [word, value] : choices) {
      if (text == word) return value;
      words.emplace_back(word);
    }
    FailValue(node, Join(words, ", "));
    return choices[0].second;
  }

  template <class Enum>
  void SchemaWord(const Node& map, std::string_view key, Enum* target) {
    const Node* const child = Child(map, key);
    if (child == nullptr) return;
    if (const std::optional<Enum> word = ParseWord<Enum>(Text(*child))) {
      *target = *word;
      return;
    }
    const auto words = WordsOf(Enum{});
    FailValue(*child, Join(std::vector<std::string>(words.begin() + 1, words.end()), ", "));
  }

  std::string Bytes(const Node& node) {
    const std::optional<std::string> bytes = FromBase64(Text(node));
    if (!bytes.has_value()) Fail(node, Cat(Called(node), " must be in base64."));
    return bytes.value_or("");
  }

  // The calls for users, ACLs, quotas and subjects have no dry run that would check their names.
  std::string Name(const Node& node, std::string name) {
    const auto is_control = [](unsigned char c) { return c < ' ' || c == 127; };
    if (name.empty() || name.size() > 255 || std::any_of(name.begin(), name.end(), is_control)) {
      Fail(node, Cat(Quoted(name),
                     " isn't a valid name: use 1 to 255 bytes, without control characters."));
    }
    return name;
  }

  std::string UserGroup(const Node& node, std::string name) {
    if (name == "*" || name.starts_with("Group:")) {
      Fail(node, Cat(Quoted(name), " isn't a valid group of users: use a name such as ops."));
    }
    return Name(node, std::move(name));
  }

  // ---- sections ----

  void ReadSection(const Node& node, Model* model) {
    const std::string& key = node.key;
    // Otherwise a file that was cut off here would ask to delete everything.
    if (node.kind == Node::Kind::kNull) {
      Fail(node, Cat(Called(node), " has no value. Remove it, or write {} or [] to have none."));
    }
    if (key == "incomplete") {
      for (const Node& each : Items(node)) model->incomplete.push_back(Text(each));
    } else if (key == "settings") {
      model->settings = ReadScope(node, node);
    } else if (key == "brokers") {
      model->brokers = ReadBrokers(node);
    } else if (key == "topics") {
      model->topics = ReadEach(node, &Parser::ReadTopic);
    } else if (key == "schemas") {
      model->schemas = ReadRegistry(node);
    } else if (key == "queues") {
      model->queues = ReadEach(node, &Parser::ReadQueue);
    } else if (key == "groups") {
      model->groups = ReadEach(node, &Parser::ReadSettingsOnly);
    } else if (key == "users") {
      model->users = ReadEach(node, &Parser::ReadUser);
    } else if (key == "acls") {
      model->acls = Acls();
      for (const Node& each : Items(node)) model->acls->insert(ReadAcl(each));
    } else if (key == "quotas") {
      model->quotas = ReadQuotas(node);
    } else if (key == "offsets") {
      model->offsets = ReadOffsets(node);
    }
  }

  template <class T>
  std::map<std::string, T> ReadEach(const Node& map, T (Parser::*read)(const Node&)) {
    std::map<std::string, T> all;
    for (const Node& each : Entries(map)) all.emplace(each.key, (this->*read)(each));
    return all;
  }

  Scope ReadScope(const Node& owner, const Node& settings) {
    Scope scope{.place = {.line = owner.line}};
    for (const Node& each : Entries(settings)) {
      const absl::StatusOr<std::string> value = WithoutUnit(each.key, Text(each));
      if (!value.ok()) Fail(each, FromAbsl(value.status().message()));
      scope.settings[each.key] = value.value_or("");
      scope.place.settings[each.key] = each.line;
    }
    return scope;
  }

  Scope ReadSettingsOnly(const Node& node) {
    Keys(node, {"settings"});
    return ReadScope(node, Optional(node, "settings"));
  }

  std::map<BrokerId, Scope> ReadBrokers(const Node& node) {
    std::map<BrokerId, Scope> brokers;
    for (const Node& each : Entries(node)) {
      const Node id{Node::Kind::kText, each.line, "a broker's id", each.key};
      brokers[BrokerId(Number32(id, 0))] = ReadSettingsOnly(each);
    }
    return brokers;
  }

  Topic ReadTopic(const Node& node) {
    Keys(node, {"partitions", "replication_factor", "settings"});
    Scope scope = ReadScope(node, Optional(node, "settings"));
    Topic topic{.settings = std::move(scope.settings), .place = std::move(scope.place)};
    if (const Node* count = Child(node, "partitions"))
      topic.partitions = Number32(*count, 1, 10'000);
    if (const Node* count = Child(node, "replication_factor")) {
      topic.replication_factor = Number32(*count, 1, 1'000);
    }
    return topic;
  }

  Queue ReadQueue(const Node& node) {
    Keys(node, {"topics", "settings"});
    const Node& settings = Optional(node, "settings");
    Scope scope = ReadScope(node, settings);
    for (const Node& each : Entries(settings)) {
      if (each.key == kQueueTopics) Fail(each, "A queue's topics belong under the key topics.");
      if (!IsOfQueues(each.key)) Fail(each, Cat(Quoted(each.key), " isn't a setting of queues."));
    }
    Queue queue{.settings = std::move(scope.settings), .place = std::move(scope.place)};
    std::set<std::string> topics;
    for (const Node& each : Items(Required(node, "topics"))) {
      const std::string topic = Text(each);
      if (!topics.insert(topic).second)
        Fail(each, Cat("The queue has topic ", Quoted(topic), " twice."));
      queue.topics.push_back(topic);
    }
    if (queue.topics.empty()) Fail(node, "A queue needs a topic.");
    return queue;
  }

  client::SchemaSettings ReadSchemaSettings(const Node& node) {
    Keys(node, {"compatibility", "mode", "normalize", "lenient", "validate_new"});
    client::SchemaSettings settings{.normalize = Flag(node, "normalize"),
                                    .lenient = Flag(node, "lenient"),
                                    .validate_new = Flag(node, "validate_new")};
    SchemaWord(node, "compatibility", &settings.compatibility);
    SchemaWord(node, "mode", &settings.mode);
    return settings;
  }

  Version ReadVersion(const Node& node) {
    Keys(node, {"version", "id", "guid", "format", "deleted", "references", "metadata", "rule_set",
                "text"});
    client::Schema schema{.id = Number32(Required(node, "id"), 1),
                          .guid = TextOr(node, "guid", ""),
                          .text = Text(Required(node, "text")),
                          .metadata_json = TextOr(node, "metadata", ""),
                          .rule_set_json = TextOr(node, "rule_set", "")};
    Required(node, "format");
    SchemaWord(node, "format", &schema.format);
    for (const Node& each : Items(Optional(node, "references"))) {
      Keys(each, {"name", "subject", "version"});
      schema.references.push_back({Text(Required(each, "name")), Text(Required(each, "subject")),
                                   Number32(Required(each, "version"), 1)});
    }
    return {std::move(schema), Flag(node, "deleted").value_or(false), node.line};
  }

  Subject ReadSubject(const Node& node) {
    Name(node, node.key);
    Keys(node, {"settings", "versions"});
    Subject subject{.settings = ReadSchemaSettings(Optional(node, "settings")), .line = node.line};
    for (const Node& each : Items(Optional(node, "versions"))) {
      Version version = ReadVersion(each);
      const int32_t number = Number32(Required(each, "version"), 1);
      if (subject.versions.emplace(number, std::move(version)).second) continue;
      Fail(each,
           Cat("Version ", number, " is already in line ", subject.versions[number].line, "."));
    }
    return subject;
  }

  Registry ReadRegistry(const Node& node) {
    Keys(node, {"settings", "last_id", "subjects"});
    Registry registry{.settings = ReadSchemaSettings(Optional(node, "settings")),
                      .subjects = ReadEach(Optional(node, "subjects"), &Parser::ReadSubject),
                      .line = node.line};
    if (const Node* id = Child(node, "last_id")) registry.last_id = Number32(*id, 0);
    return registry;
  }

  User ReadUser(const Node& node) {
    if (node.key == "*" || node.key == "ANONYMOUS") Fail(node, "This user name is reserved.");
    Name(node, node.key);
    Keys(node, {"groups", "has_password", "password_hashes"});
    User user{.has_password = Flag(node, "has_password"), .line = node.line};
    for (const Node& each : Items(Optional(node, "groups"))) {
      user.groups.insert(UserGroup(each, Text(each)));
    }
    for (const Node& each : Items(Optional(node, "password_hashes"))) {
      Keys(each, {"mechanism", "iterations", "salt", "stored_key", "server_key"});
      user.hashes.push_back({Text(Required(each, "mechanism")),
                             Number32(Required(each, "iterations"), 1),
                             Bytes(Required(each, "salt")), Bytes(Required(each, "stored_key")),
                             Bytes(Required(each, "server_key"))});
      if (user.has_password == false) Fail(each, "This hash contradicts has_password: false.");
      user.has_password = true;
    }
    return user;
  }

  std::string ReadPrincipal(const Node& node) {
    const std::string principal = Text(node);
    if (principal.starts_with("User:")) return "User:" + Name(node, principal.substr(5));
    if (principal.starts_with("Group:")) return "Group:" + UserGroup(node, principal.substr(6));
    FailValue(node, "User:NAME, Group:NAME, or User:* for everybody");
    return principal;
  }

  client::Acl ReadAcl(const Node& node) {
    using client::AclEffect, client::AclPattern;
    static constexpr std::pair<const char*, AclPattern> kPatterns[] = {
        {"literal", AclPattern::kLiteral}, {"prefixed", AclPattern::kPrefixed}};
    static constexpr std::pair<const char*, AclEffect> kEffects[] = {{"allow", AclEffect::kAllow},
                                                                     {"deny", AclEffect::kDeny}};
    Keys(node, {"principal", "effect", "operation", "resource", "name", "pattern", "host"});
    client::Acl acl{.principal = ReadPrincipal(Required(node, "principal")),
                    .operation = Choice(Required(node, "operation"), kAclOperations),
                    .resource = Choice(Required(node, "resource"), kAclResources),
                    .pattern = AclPattern::kLiteral,
                    .effect = AclEffect::kAllow,
                    .host = TextOr(node, "host", "*")};
    if (const Node* pattern = Child(node, "pattern")) acl.pattern = Choice(*pattern, kPatterns);
    if (const Node* effect = Child(node, "effect")) acl.effect = Choice(*effect, kEffects);
    in6_addr address = {};
    if (acl.host != "*" && inet_pton(AF_INET, acl.host.c_str(), &address) != 1 &&
        inet_pton(AF_INET6, acl.host.c_str(), &address) != 1) {
      FailValue(Optional(node, "host"), "an IP address");
    }
    if (acl.resource != client::AclResource::kCluster) {
      const Node& name = Required(node, "name");
      acl.name = Name(name, Text(name));
      return acl;
    }
    acl.name = TextOr(node, "name", kClusterName);
    if (acl.name != kClusterName || acl.pattern != AclPattern::kLiteral) {
      Fail(node, "An ACL for the cluster has no name and no pattern.");
    }
    return acl;
  }

  std::map<QuotaKey, client::QuotaLimits> ReadQuotas(const Node& node) {
    std::map<QuotaKey, client::QuotaLimits> quotas;
    for (const Node& quota : Items(node)) {
      Keys(quota, {"user", "client_id", "producer_byte_rate", "consumer_byte_rate",
                   "request_percentage", "controller_mutation_rate"});
      QuotaKey key;
      client::QuotaLimits limits;
      for (const Node& each : Entries(quota)) {
        const std::string text = Text(each);
        if (each.key == "user" || each.key == "client_id") {
          (each.key == "user" ? key.first : key.second) = text.empty() ? text : Name(each, text);
          continue;
        }
        const int64_t bytes = each.key.ends_with("byte_rate") ? ParseByteSize(text).value_or(0) : 0;
        const double limit = ParseNumber<double>(text).value_or(static_cast<double>(bytes));
        if (!std::isfinite(limit) || limit <= 0) FailValue(each, "a number above 0");
        limits[each.key] = limit;
      }
      if (key == QuotaKey()) Fail(quota, "A quota needs a user, a client_id, or both.");
      if (limits.empty()) Fail(quota, "A quota needs a limit, such as producer_byte_rate.");
      if (!quotas.emplace(key, limits).second) Fail(quota, "An earlier quota is for the same.");
    }
    return quotas;
  }

  std::map<Reader, Positions> ReadOffsets(const Node& node) {
    std::map<Reader, Positions> offsets;
    for (const Node& each : Items(node)) {
      const bool is_queue = Child(each, "queue") != nullptr;
      is_queue ? Keys(each, {"queue", "topic", "partition", "offset"})
               : Keys(each, {"group", "queue", "topic", "partition", "offset", "metadata"});
      const Reader reader{is_queue, Text(Required(each, is_queue ? "queue" : "group"))};
      const client::TopicPartition partition{
          Text(Required(each, "topic")), PartitionIndex(Number32(Required(each, "partition"), 0))};
      const Position position{Offset(Number(Required(each, "offset"), 0, INT64_MAX)),
                              TextOr(each, "metadata", ""), each.line};
      const auto [first, is_new] = offsets[reader].emplace(partition, position);
      if (!is_new) Fail(each, Cat("Line ", first->second.line, " is about the same partition."));
    }
    return offsets;
  }

  const Node none_ = {};
  absl::Status error_;
};

}  // namespace

absl::StatusOr<Model> ParseFile(std::string_view text) {
  CATAMARAN_ASSIGN_OR_RETURN(const Node root, ReadYaml(text));
  return Parser().Parse(root);
}

}  // namespace catamaran::cli::cluster_file
