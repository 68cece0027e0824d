#include "client/cli/cluster_file/parse.h"

#include <cmath>

#include "absl/strings/ascii.h"
#include "client/cli/acl_check.h"
#include "client/cli/cluster_file/advice.h"
#include "client/cli/cluster_file/ownership.h"
#include "client/cli/cluster_file/parse_acl.h"
#include "client/cli/cluster_file/refusal.h"
#include "client/cli/cluster_file/value_reader.h"
#include "client/cli/registry/schema_text.h"
#include "client/cli/report/setting_units.h"

namespace catamaran::cli::cluster_file {
namespace {

// What the sources of one run share besides their model.
struct ParseState {
  YamlUsage usage;
  std::map<std::string, Line> firsts;  // where each thing is, by a text that names it
  std::vector<Claim> claims;           // one for each document
};

// Adds one source to a model.
class Parser : public ValueReader {
 public:
  Parser(const std::string& name, ParseState* state, Model* model)
      : ValueReader(name), path_(name), state_(state), model_(model) {}

  void Parse(std::string_view text) {
    const YamlErrorSink report = [this](int line, std::string_view why) { FailAt(line, why); };
    for (Node& root : ReadYaml(text, &state_->usage, report)) ReadDocument(std::move(root));
  }

 private:
  void ReadDocument(Node root) {
    if (root.kind != Node::Kind::kMap) {
      return Fail(root, "The file must have sections, such as topics:.");
    }
    // First, since another format can have other keys.
    if (const Node* format = Child(root, "format"); format && format->text != Cat(kFormat)) {
      return Fail(*format, Cat("This version reads only format ", kFormat, ". Upgrade catamaran."));
    }
    std::vector<std::string> keys(std::begin(kSections), std::end(kSections));
    keys.insert(keys.end(), {"format", "incomplete", "offsets", "owns", "broker_defaults"});
    std::erase_if(root.children, [&keys](const Node& each) { return IsTemplate(each, keys); });
    Keys(root, keys);
    // No export has prefixes.
    might_be_export_ = Child(root, "format") != nullptr && Child(root, "owns") == nullptr;
    state_->claims.push_back({.path = path_});
    for (const std::string& key : keys) {
      if (const Node* section = Child(root, key)) ReadSection(key, *section);
    }
  }

  // A key that only holds anchors, as Docker Compose and GitLab have them.
  static bool IsTemplate(const Node& node, const std::vector<std::string>& keys) {
    if (node.key.starts_with("x-") || node.key.starts_with('.')) return true;
    const auto is_key = [&node](const std::string& key) { return IsSpellingOf(node.key, key); };
    return node.has_anchor && std::none_of(keys.begin(), keys.end(), is_key) &&
           !Nearest(absl::AsciiStrToLower(node.key.substr(0, 100)), keys).has_value();
  }

  template <class T>
  static T& Opened(std::optional<T>& section) {
    return section.has_value() ? *section : section.emplace();
  }

  void ReadSection(const std::string& key, const Node& node) {
    // Otherwise a file that was cut off here would ask to delete everything.
    if (node.kind == Node::Kind::kNull) {
      Fail(node, Cat(Called(node), " has no value. Remove it, or write {} or [] to have none."));
    }
    Claim& claim = state_->claims.back();
    if (std::find(std::begin(kSections), std::end(kSections), key) != std::end(kSections)) {
      claim.sections.push_back(key);
    }
    if (key == "incomplete") {
      for (const Node& each : Texts(node)) model_->incomplete.push_back(each.text);
    } else if (key == "owns") {
      ReadPrefixes(node, &Opened(claim.prefixes));
    } else if (key == "broker_defaults") {
      ReadBrokerDefaults(node);
    } else if (key == "settings") {
      if (!model_->settings) model_->settings = Scope{.place = {LineOf(node)}};
      ReadSettings(node, &*model_->settings);
    } else if (key == "brokers") {
      ReadBrokers(node, &Opened(model_->brokers));
    } else if (key == "topics") {
      ReadEach(node, "Topic", &Parser::ReadTopic, &Opened(model_->topics));
    } else if (key == "schemas") {
      if (!model_->schemas) model_->schemas = Registry{.line = LineOf(node)};
      ReadRegistry(node, &*model_->schemas);
    } else if (key == "queues") {
      ReadEach(node, "Queue", &Parser::ReadQueue, &Opened(model_->queues));
    } else if (key == "groups") {
      ReadEach(node, "Group", &Parser::ReadSettingsOnly, &Opened(model_->groups));
    } else if (key == "users") {
      ReadEach(node, "User", &Parser::ReadUser, &Opened(model_->users));
    } else if (key == "acls") {
      Acls& acls = Opened(model_->acls);
      for (const Node& each : Items(node)) {
        for (client::Acl& acl : ReadAclEntry(each, might_be_export_, this)) {
          acls.insert(std::move(acl));
        }
      }
    } else if (key == "quotas") {
      ReadQuotas(node, &Opened(model_->quotas));
    } else if (key == "mirrors") {
      ReadEach(node, "Mirror", &Parser::ReadMirror, &Opened(model_->mirrors));
    } else if (key == "offsets") {
      ReadOffsets(node, &Opened(model_->offsets));
    }
  }

  void FailTwice(const Node& node, std::string_view what, const Line& first) {
    Fail(node, Cat(what, " is already in ", first.file ? Cat(Printable(*first.file), ", ") : "",
                   "line ", first.number, ". Write it once."));
  }

  // No document overrides another, since their order means nothing. `id` tells things apart.
  void CheckIsFirst(const Node& node, std::string_view what, const std::string& id) {
    const auto [first, is_new] = state_->firsts.emplace(id, LineOf(node));
    if (!is_new) FailTwice(node, what, first->second);
  }

  template <class T>
  void ReadEach(const Node& map, std::string_view kind, T (Parser::*read)(const Node&),
                std::map<std::string, T>* all) {
    for (const Node& each : Entries(map)) {
      CheckIsFirst(each, Cat(kind, " ", Quoted(each.key)), Cat(kind, " ", each.key));
      all->emplace(each.key, (this->*read)(each));
    }
  }

  void ReadPrefixes(const Node& node, Prefixes* prefixes) {
    for (const Node& each : Texts(node)) {
      const std::string prefix = each.text.substr(0, each.text.size() - EndsInStar(each.text));
      if (prefix.empty() || prefix.find_first_of("*,") != prefix.npos) {
        FailValue(each, "a list of beginnings of names, such as [shop., dlq.shop.]");
      }
      prefixes->insert(prefix);
    }
  }

  void ReadSettings(const Node& node, Scope* scope) {
    for (const Node& each : Entries(node)) {
      const std::string name = absl::AsciiStrToLower(each.key);
      const auto [first, is_new] = scope->place.settings.emplace(name, LineOf(each));
      if (!is_new) FailTwice(each, Cat("The setting ", Quoted(name)), first->second);
      scope->settings[name] = SettingValue(name, each);
    }
  }

  // Comes after the section settings, and doesn't open it: --delete would reset what it lacks.
  void ReadBrokerDefaults(const Node& node) {
    Scope noted;
    ReadSettings(node, &noted);
    if (!model_->settings) return Warn(node, "broker_defaults is ignored without settings.");
    model_->settings->broker_defaults.merge(noted.settings);
  }

  Scope ReadScope(const Node& owner) {
    Scope scope{.place = {LineOf(owner)}};
    ReadSettings(Optional(owner, "settings"), &scope);
    return scope;
  }

  Scope ReadSettingsOnly(const Node& node) {
    Keys(node, {"settings"});
    return ReadScope(node);
  }

  void ReadBrokers(const Node& node, std::map<BrokerId, Scope>* brokers) {
    for (const Node& each : Entries(node)) {
      const Node id{
          .kind = Node::Kind::kText, .line = each.line, .key = "a broker's id", .text = each.key};
      CheckIsFirst(each, Cat("Broker ", Quoted(each.key)), Cat("Broker ", each.key));
      (*brokers)[BrokerId(Number32(id, 0))] = ReadSettingsOnly(each);
    }
  }

  Topic ReadTopic(const Node& node) {
    TopicName(node, node.key);
    Keys(node, {"partitions", "replication_factor", "settings"});
    Scope scope = ReadScope(node);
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
    Scope scope = ReadScope(node);
    for (const auto& [name, line] : scope.place.settings) {
      if (name == kQueueTopics)
        FailAt(line.number, "A queue's topics belong under the key topics.");
      if (!IsOfQueues(name)) FailAt(line.number, Cat(Quoted(name), " isn't a setting of queues."));
    }
    Queue queue{.settings = std::move(scope.settings), .place = std::move(scope.place)};
    // A queue that a person has added to an export hardly has them all.
    queue.predates_times =
        might_be_export_ && !queue.settings.contains(kQueueTimes) &&
        std::all_of(std::begin(kSettingsOfEachQueue), std::end(kSettingsOfEachQueue),
                    [&queue](const char* name) { return queue.settings.contains(name); });
    const Node& listed = Required(node, "topics");
    std::set<std::string> topics;
    for (const Node& each : Texts(listed)) {
      if (!topics.insert(TopicName(each, each.text)).second) {
        Fail(each, Cat("The queue has topic ", Quoted(each.text), " twice."));
      }
      queue.topics.push_back(each.text);
    }
    if (queue.topics.empty() && listed.children.empty()) Fail(listed, "A queue needs a topic.");
    return queue;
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
    return {std::move(schema), Flag(node, "deleted").value_or(false), LineOf(node)};
  }

  Subject ReadSubject(const Node& node) {
    Name(node, node.key);
    Keys(node, {"settings", "versions"});
    Subject subject{.settings = ReadSchemaSettings(Optional(node, "settings")),
                    .line = LineOf(node)};
    for (const Node& each : Items(Optional(node, "versions"))) {
      Version version = ReadVersion(each);
      const int32_t number = Number32(Required(each, "version"), 1);
      if (subject.versions.emplace(number, std::move(version)).second) continue;
      Fail(each, Cat("Version ", number, " is already in line ",
                     subject.versions[number].line.number, "."));
    }
    return subject;
  }

  void ReadRegistry(const Node& node, Registry* registry) {
    Keys(node, {"settings", "last_id", "subjects"});
    if (const Node* settings = Child(node, "settings")) {
      CheckIsFirst(*settings, "The registry's key settings", "Registry");
      registry->settings = ReadSchemaSettings(*settings);
    }
    ReadEach(Optional(node, "subjects"), "Subject", &Parser::ReadSubject, &registry->subjects);
    if (const Node* id = Child(node, "last_id")) {
      registry->last_id = std::max(registry->last_id, Number32(*id, 0));
    }
  }

  User ReadUser(const Node& node) {
    if (node.key == "*" || node.key == "ANONYMOUS") Fail(node, "This user name is reserved.");
    Name(node, node.key);
    Keys(node, {"groups", "has_password", "password_hashes"});
    User user{.has_password = Flag(node, "has_password"), .line = LineOf(node)};
    for (const Node& each : Texts(Optional(node, "groups"))) {
      user.groups.insert(UserGroup(each, each.text));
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

  void ReadQuotas(const Node& node, std::map<QuotaKey, client::QuotaLimits>* quotas) {
    for (const Node& quota : Items(node)) {
      Keys(quota, {"user", "client_id", "producer_byte_rate", "consumer_byte_rate",
                   "request_percentage", "controller_mutation_rate"});
      if (quota.kind != Node::Kind::kMap && quota.kind != Node::Kind::kNull) continue;
      const auto entity = [&](const char* key) -> std::optional<std::string> {
        const Node* const child = Child(quota, key);
        if (child == nullptr) return std::nullopt;
        return Text(*child).empty() ? "" : Name(*child, child->text);
      };
      const QuotaKey key(entity("user"), entity("client_id"));
      client::QuotaLimits limits;
      for (const std::string name : {"producer_byte_rate", "consumer_byte_rate",
                                     "request_percentage", "controller_mutation_rate"}) {
        const Node* const child = Child(quota, name);
        if (child == nullptr) continue;
        const std::string text = Text(*child);
        const int64_t bytes = name.ends_with("byte_rate") ? ParseSizeWithUnit(text).value_or(0) : 0;
        const double limit = ParseNumber<double>(text).value_or(static_cast<double>(bytes));
        if (!std::isfinite(limit) || limit <= 0) FailValue(*child, "a number above 0");
        limits[name] = limit;
      }
      if (limits.empty()) Fail(quota, "A quota needs a limit, such as producer_byte_rate.");
      if (key == QuotaKey()) {
        Fail(quota, "A quota needs a user, a client_id, or both.");
        continue;
      }
      // No name has a line break.
      CheckIsFirst(quota, "A quota for the same user and client_id",
                   Cat("Quota ", key.first.value_or("\n"), "\n", key.second.value_or("\n")));
      quotas->emplace(key, limits);
    }
  }

  // Only a broker checks the patterns.
  std::vector<std::string> ReadSelected(const Node& list) {
    std::vector<std::string> names;
    for (const Node& each : Texts(list)) names.push_back(Name(each, each.text));
    return names;
  }

  Mirror ReadMirror(const Node& node) {
    const auto fits = [](unsigned char c) {
      return absl::ascii_isalnum(c) || c == '-' || c == '_';
    };
    if (node.key.empty() || !std::all_of(node.key.begin(), node.key.end(), fits)) {
      Fail(node, Cat(Quoted(node.key),
                     " isn't a valid name of a mirror: use that of its source's file, without "
                     ".toml. It has only letters, digits, '-' and '_'."));
    }
    Keys(node, {"topics", "groups", "subjects", "acls", "bytes_per_second", "from_ms", "adopt",
                "paused", "promoted", "copies"});
    const Node& topics = Required(node, "topics");
    Mirror mirror{
        .selection = {ReadSelected(topics), ReadSelected(Optional(node, "groups")),
                      ReadSelected(Optional(node, "subjects")), Flag(node, "acls").value_or(false),
                      /*omits_groups=*/Child(node, "groups") == nullptr,
                      /*omits_subjects=*/Child(node, "subjects") == nullptr},
        .adopts = Flag(node, "adopt").value_or(false),
        .is_paused = Flag(node, "paused"),
        .is_promoted = Flag(node, "promoted").value_or(false),
        .line = LineOf(node)};
    if (mirror.selection.topics.empty() && topics.children.empty()) {
      Fail(topics, "A mirror needs topics. For all, write [\"*\"].");
    }
    if (const Node* rate = Child(node, "bytes_per_second")) {
      mirror.bytes_per_second = ParseSizeWithUnit(Text(*rate)).value_or(-1);
      if (mirror.bytes_per_second != 0 && mirror.bytes_per_second < 1'024)
        FailValue(*rate, "a size of 1KiB or more, or 0 for no limit");
    }
    if (const Node* from = Child(node, "from_ms")) mirror.from_ms = Number(*from, 0, INT64_MAX);
    for (const Node& each : Texts(Optional(node, "copies"))) {
      mirror.copies.insert(TopicName(each, each.text));
    }
    return mirror;
  }

  client::FinishedJobs ReadFinishedJobs(const Node& node) {
    Keys(node, {"below_offset", "before_ms"});
    return {Offset(Number(Required(node, "below_offset"), 0, INT64_MAX)),
            TimestampMs(Number(Required(node, "before_ms"), 0, INT64_MAX))};
  }

  void ReadOffsets(const Node& node, std::map<Reader, Positions>* offsets) {
    for (const Node& each : Items(node)) {
      const bool is_queue = Child(each, "queue") != nullptr;
      is_queue ? Keys(each, {"queue", "topic", "partition", "offset", "finished_jobs"})
               : Keys(each, {"group", "queue", "topic", "partition", "offset", "metadata"});
      const Reader reader{is_queue, Text(Required(each, is_queue ? "queue" : "group"))};
      const client::TopicPartition partition{
          Text(Required(each, "topic")), PartitionIndex(Number32(Required(each, "partition"), 0))};
      Position position{Offset(Number(Required(each, "offset"), 0, INT64_MAX)),
                        TextOr(each, "metadata", ""), LineOf(each)};
      if (const Node* jobs = is_queue ? Child(each, "finished_jobs") : nullptr) {
        const client::FinishedJobs finished = ReadFinishedJobs(*jobs);
        if (finished.below > position.offset) position.finished = finished;
      }
      const auto [first, is_new] = (*offsets)[reader].emplace(partition, position);
      if (!is_new) FailTwice(each, "An offset for this reader and partition", first->second.line);
    }
  }

  const std::string path_;
  ParseState* const state_;
  Model* const model_;
  bool might_be_export_ = false;  // the current document
};

using NamedTexts = std::vector<std::pair<std::string, std::string_view>>;
Parsed ParseTexts(const NamedTexts& sources);

// What one team's file has, and another one's owns.
void WarnOfOthersThings(const NamedTexts& sources, Parsed* all) {
  constexpr size_t kNamedMax = 10;
  const std::vector<std::string> of_nobody = NotOwned(all->model);
  const std::set<std::string> unowned(of_nobody.begin(), of_nobody.end());
  for (const auto& source : sources) {
    std::vector<std::string> others = NotOwned(ParseTexts({source}).model);
    std::erase_if(others, [&unowned](const std::string& one) { return unowned.contains(one); });
    if (others.empty()) continue;
    all->warnings.push_back(Cat(Printable(source.first),
                                " has what another file owns, and removes if it's applied alone "
                                "with --delete: ",
                                SomeOf(others, kNamedMax, "; "), "."));
  }
}

Parsed ParseTexts(const NamedTexts& sources) {
  Parsed parsed;
  ParseState state;
  for (const auto& [name, text] : sources) {
    Parser parser(name, &state, &parsed.model);
    parser.Parse(text);
    parser.Finish(&parsed);
  }
  parsed.model.owns = PrefixesBySection(state.claims);
  if (sources.size() > 1 && parsed.model.owns && parsed.errors.empty())
    WarnOfOthersThings(sources, &parsed);
  return parsed;
}

}  // namespace

Parsed ParseFiles(const std::vector<Source>& sources) {
  std::vector<std::pair<std::string, std::string_view>> texts;
  for (const Source& source : sources) texts.emplace_back(source.name, source.text);
  return ParseTexts(texts);
}

absl::StatusOr<Model> ParseFile(std::string_view text) {
  Parsed parsed = ParseTexts({{"", text}});
  if (!parsed.errors.empty()) return parsed.errors.front();
  return std::move(parsed.model);
}

}  // namespace catamaran::cli::cluster_file
