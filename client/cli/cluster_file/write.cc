#include "client/cli/cluster_file/write.h"

#include <algorithm>
#include <cmath>

#include "client/cli/acl_check.h"
#include "client/cli/registry/schema_text.h"
#include "client/cli/report/security_report.h"
#include "client/cli/text.h"

namespace catamaran::cli::cluster_file {
namespace {

// YAML allows 1,024 characters for a key without a question mark.
constexpr size_t kSimpleKeyBytesMax = 1'000;

bool IsEmptyValue(const Value& value) {
  return value.is_null() || (value.string() != nullptr && value.string()->empty()) ||
         (value.array() != nullptr && value.array()->empty()) ||
         (value.object() != nullptr && value.object()->empty());
}

Value WithoutEmpty(std::initializer_list<Value::Member> members) {
  Value::Object object;
  for (const Value::Member& member : members) {
    if (!IsEmptyValue(member.second)) object.push_back(member);
  }
  return object;
}

Value Unless(bool is_usual, Value value) { return is_usual ? Value() : std::move(value); }

template <class T, class Write>
Value EachByName(const std::map<std::string, T>& all, Write write) {
  Value::Object object;
  for (const auto& [name, each] : all) object.emplace_back(name, write(each));
  return object;
}

template <class Enum, size_t kCount>
const char* WordAmong(Enum value, const std::pair<const char*, Enum> (&words)[kCount]) {
  for (const auto& [word, meaning] : words) {
    if (meaning == value) return word;
  }
  return "unknown";
}

Value SettingsDocument(const Settings& settings) {
  return EachByName(settings, [](const std::string& text) {
    const std::optional<int64_t> number = ParseNumber<int64_t>(text);
    if (number.has_value() && Cat(*number) == text) return Value(*number);
    return text == "true" || text == "false" ? Value(text == "true") : Value(text);
  });
}

Value ScopeDocument(const Scope& scope) {
  return Members({{"settings", SettingsDocument(scope.settings)}});
}

Value TopicDocument(const Topic& topic) {
  return WithoutEmpty({{"partitions", topic.partitions},
                       {"replication_factor", topic.replication_factor},
                       {"settings", SettingsDocument(topic.settings)}});
}

Value QueueDocument(const Queue& queue) {
  return Members({{"topics", queue.topics}, {"settings", SettingsDocument(queue.settings)}});
}

Value SubjectDocument(const Subject& subject) {
  Value::Array versions;
  for (const auto& [number, version] : subject.versions) {
    const client::Schema& schema = version.schema;
    Value::Array references;
    for (const client::SchemaReference& each : schema.references) {
      references.push_back(
          Members({{"name", each.name}, {"subject", each.subject}, {"version", each.version}}));
    }
    versions.push_back(WithoutEmpty({{"version", number},
                                     {"id", schema.id},
                                     {"guid", schema.guid},
                                     {"format", WordOf(schema.format)},
                                     {"deleted", Unless(!version.deleted, true)},
                                     {"references", std::move(references)},
                                     {"metadata", schema.metadata_json},
                                     {"rule_set", schema.rule_set_json},
                                     {"text", schema.text}}));
  }
  return WithoutEmpty(
      {{"settings", SchemaSettingsDocument(subject.settings)}, {"versions", std::move(versions)}});
}

Value UserDocument(const User& user) {
  Value::Array hashes;
  for (const PasswordHash& hash : user.hashes) {
    hashes.push_back(Members({{"mechanism", hash.mechanism},
                              {"iterations", hash.iterations},
                              {"salt", ToBase64(hash.salt)},
                              {"stored_key", ToBase64(hash.stored_key)},
                              {"server_key", ToBase64(hash.server_key)}}));
  }
  return WithoutEmpty({{"groups", Value::Array(user.groups.begin(), user.groups.end())},
                       {"has_password", Unless(user.has_password != true, true)},
                       {"password_hashes", std::move(hashes)}});
}

Value FinishedJobsDocument(const std::optional<client::FinishedJobs>& jobs) {
  if (!jobs.has_value()) return Value();
  return Members({{"below_offset", jobs->below}, {"before_ms", jobs->before.value()}});
}

Value OffsetsDocument(const std::map<Reader, Positions>& offsets) {
  Value::Array all;
  for (const auto& [reader, positions] : offsets) {
    for (const auto& [partition, position] : positions) {
      all.push_back(WithoutEmpty({{reader.is_queue ? "queue" : "group", reader.name},
                                  {"topic", partition.topic},
                                  {"partition", partition.partition},
                                  {"offset", position.offset},
                                  {"metadata", position.metadata},
                                  {"finished_jobs", FinishedJobsDocument(position.finished)}}));
    }
  }
  return all;
}

// Whether the text needs no escapes, but those for `plain`.
bool NeedsOnlyEscapesOf(std::string text, std::string_view plain) {
  std::erase_if(text, [plain](char c) { return plain.find(c) != plain.npos; });
  return WriteJsonLine(text) == Cat("\"", text, "\"");
}

std::string YamlScalar(const Value& value) {
  const std::string* const text = value.string();
  if (text != nullptr && text->find('"') != text->npos && text->find('\'') == text->npos &&
      NeedsOnlyEscapesOf(*text, "\"\\")) {
    return Cat("'", *text, "'");
  }
  std::string written = WriteYaml(value);
  written.pop_back();
  return written;
}

// Without white space at its ends or at those of its lines, which YAML or an editor would change.
bool FitsBlock(const std::string& text) {
  return text.find('\n') != text.npos && text[0] > ' ' && text.find(" \n") == text.npos &&
         text.find("\t\n") == text.npos && !text.ends_with("\n\n") && !text.ends_with(' ') &&
         !text.ends_with('\t') && NeedsOnlyEscapesOf(text, "\"\\\n\t");
}

void AppendMembers(const Value::Object& members, size_t indent, bool follows_dash,
                   std::string* out);

// What follows "key:".
void AppendMemberValue(const Value& value, size_t indent, std::string* out) {
  const std::string margin(indent, ' ');
  const std::string* const text = value.string();
  const Value::Array* const items = value.array();
  if (text != nullptr && FitsBlock(*text)) {
    const bool ends_line = text->ends_with('\n');
    out->append(ends_line ? " |\n" : " |-\n");
    for (const std::string& line : cli::Split(text->substr(0, text->size() - ends_line), '\n')) {
      out->append(line.empty() ? "\n" : Cat(margin, line, "\n"));
    }
  } else if (value.object() != nullptr && !value.object()->empty()) {
    out->push_back('\n');
    AppendMembers(*value.object(), indent, /*follows_dash=*/false, out);
  } else if (items != nullptr && !items->empty() && items->front().object() != nullptr) {
    out->push_back('\n');
    for (const Value& item : *items) {
      out->append(Cat(margin, "- "));
      if (item.Find("text") == nullptr) {
        out->append(Cat(YamlLine(item), "\n"));
      } else {
        AppendMembers(*item.object(), indent + 2, /*follows_dash=*/true, out);
      }
    }
  } else {
    out->append(Cat(" ", YamlLine(value), "\n"));
  }
}

void AppendMembers(const Value::Object& members, size_t indent, bool follows_dash,
                   std::string* out) {
  const std::string margin(indent, ' ');
  for (const auto& [name, value] : members) {
    if (!std::exchange(follows_dash, false)) out->append(margin);
    const std::string key = YamlScalar(name);
    out->append(key.size() <= kSimpleKeyBytesMax ? key : Cat("? ", key, "\n", margin)).append(":");
    AppendMemberValue(value, indent + 2, out);
  }
}

}  // namespace

Value AclDocument(const client::Acl& acl) {
  const bool is_prefix = acl.pattern == client::AclPattern::kPrefixed;
  return WithoutEmpty(
      {{"principal", acl.principal},
       {"effect", acl.effect == client::AclEffect::kDeny ? "deny" : "allow"},
       {"operation", WordAmong(acl.operation, kAclOperations)},
       {"resource", WordAmong(acl.resource, kAclResources)},
       {"name", Unless(acl.resource == client::AclResource::kCluster, acl.name)},
       // Without a pattern, a * at the end can make a prefix.
       {"pattern", Unless(!is_prefix && !EndsInStar(acl.name), is_prefix ? "prefixed" : "literal")},
       {"host", Unless(acl.host == "*", acl.host)}});
}

Value QuotaDocument(const QuotaKey& key, const client::QuotaLimits& limits) {
  Value quota = Value::Object();
  if (key.first.has_value()) quota.Add("user", *key.first);
  if (key.second.has_value()) quota.Add("client_id", *key.second);
  for (const auto& [name, limit] : limits) {
    const bool is_whole = limit == std::floor(limit) && limit < 1e18;
    quota.Add(name, is_whole ? Value(static_cast<int64_t>(limit)) : Value(limit));
  }
  return quota;
}

Value MirrorDocument(const Mirror& mirror) {
  const MirrorSelection& selection = mirror.selection;
  // An empty list is written, too, since a missing one has a default.
  Value document = Members({{"topics", selection.topics}});
  if (!selection.omits_groups) document.Add("groups", selection.groups);
  if (!selection.omits_subjects) document.Add("subjects", selection.subjects);
  const Value rest = WithoutEmpty(
      {{"acls", Unless(!selection.acls, true)},
       {"bytes_per_second", Unless(mirror.bytes_per_second == 0, mirror.bytes_per_second)},
       {"from_ms", mirror.from_ms},
       {"adopt", Unless(!mirror.adopts, true)},
       {"paused", Unless(mirror.is_paused != true, true)},
       {"promoted", Unless(!mirror.is_promoted, true)},
       {"copies", Value::Array(mirror.copies.begin(), mirror.copies.end())}});
  for (const auto& [key, value] : *rest.object()) document.Add(key, value);
  return document;
}

Value SchemaSettingsDocument(const client::SchemaSettings& settings) {
  return WithoutEmpty({{"compatibility", WordOf(settings.compatibility)},
                       {"mode", WordOf(settings.mode)},
                       {"normalize", settings.normalize},
                       {"lenient", settings.lenient},
                       {"validate_new", settings.validate_new}});
}

Value FileDocument(const Model& model) {
  Value file = WithoutEmpty({{"format", kFormat}, {"incomplete", model.incomplete}});
  if (model.settings) file.Add("settings", SettingsDocument(model.settings->settings));
  if (model.settings && !model.settings->broker_defaults.empty()) {
    file.Add("broker_defaults", SettingsDocument(model.settings->broker_defaults));
  }
  if (model.brokers) {
    Value brokers = Value::Object();
    for (const auto& [id, each] : *model.brokers) brokers.Add(Cat(id.value()), ScopeDocument(each));
    file.Add("brokers", std::move(brokers));
  }
  if (model.topics) file.Add("topics", EachByName(*model.topics, TopicDocument));
  if (const std::optional<Registry>& registry = model.schemas) {
    file.Add("schemas",
             WithoutEmpty({{"settings", SchemaSettingsDocument(registry->settings)},
                           {"last_id", Unless(registry->last_id == 0, registry->last_id)},
                           {"subjects", EachByName(registry->subjects, SubjectDocument)}}));
  }
  if (model.queues) file.Add("queues", EachByName(*model.queues, QueueDocument));
  if (model.groups) file.Add("groups", EachByName(*model.groups, ScopeDocument));
  if (model.users) file.Add("users", EachByName(*model.users, UserDocument));
  if (model.acls) {
    Value::Array acls;
    for (const client::Acl& acl : *model.acls) acls.push_back(AclDocument(acl));
    file.Add("acls", std::move(acls));
  }
  if (model.quotas) {
    Value::Array quotas;
    for (const auto& [key, limits] : *model.quotas) quotas.push_back(QuotaDocument(key, limits));
    file.Add("quotas", std::move(quotas));
  }
  if (model.mirrors) file.Add("mirrors", EachByName(*model.mirrors, MirrorDocument));
  if (model.offsets) file.Add("offsets", OffsetsDocument(*model.offsets));
  return file;
}

std::string YamlLine(const Value& value) {
  std::vector<std::string> parts;
  if (const Value::Array* items = value.array()) {
    for (const Value& item : *items) parts.push_back(YamlLine(item));
    return Cat("[", Join(parts, ", "), "]");
  }
  if (value.object() == nullptr) return YamlScalar(value);
  for (const auto& [name, member] : *value.object()) {
    parts.push_back(Cat(YamlScalar(name), ": ", YamlLine(member)));
  }
  return Cat("{", Join(parts, ", "), "}");
}

std::string ReadableYaml(const Value& document) {
  std::string text;
  AppendMembers(*document.object(), 0, /*follows_dash=*/false, &text);
  return text;
}

}  // namespace catamaran::cli::cluster_file
