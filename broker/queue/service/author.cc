#include "broker/queue/service/author.h"

#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/security/budgets.h"
#include "metadata/image/group_config.h"
#include "metadata/image/open_names.h"
#include "metadata/image/queue_author.h"

namespace catamaran::broker {
namespace {

constexpr size_t kAuthorBytesMax = 32 << 10;
constexpr std::string_view kByPassword = "password";

// As docs/formats.md says.
std::string EncodeAuthor(const Caller& caller) {
  std::string text(caller.password_version > 0 ? kByPassword : "other");
  const auto add = [&text](const std::string& line) { text += "\n" + absl::CHexEscape(line); };
  add(caller.address);
  add(caller.principal);
  absl::c_for_each(caller.groups, add);
  return text;
}

struct Author {
  Caller caller;
  bool is_deleted = false;  // its user. A new password ends none of its rights
};

Author ReadAuthor(std::string_view text, const metadata::MetadataImage& image) {
  std::vector<std::string> lines;
  for (std::string_view line : Split(text, '\n')) {
    absl::CUnescape(ToAbsl(line), &lines.emplace_back());
  }
  lines.resize(std::max<size_t>(lines.size(), 3));
  const std::string user = lines[2].substr(lines[2].find(':') + 1);
  return {{.principal = lines[2], .address = lines[1], .groups = {lines.begin() + 3, lines.end()}},
          lines[0] == kByPassword && !image.security()->users->contains(user)};
}

// The copies are of the topics in share.topics, or of all topics if there are none.
absl::Status AuthorizeCopies(const Authorizer& authorizer, const Caller& caller,
                             const std::string& queue, const std::vector<std::string>& topics) {
  absl::Status allowed = authorizer.Authorize(caller, Operation::kRead, GroupNamed(queue));
  if (topics.empty() && !authorizer.Authorize(caller, Operation::kAlter, kTheCluster).ok()) {
    allowed.Update(MakeError(Reason::kPermissionDenied,
                             "Dead letters with copies need the queue's topics in share.topics, "
                             "or the right to alter the cluster. Set share.topics, too."));
  }
  for (const std::string& topic : topics) {
    // Without the name, which the request might not have.
    if (authorizer.Authorize(caller, Operation::kRead, TopicNamed(topic)).ok()) continue;
    allowed.Update(Denial(caller, Operation::kRead, {Resource::kTopic}));
  }
  return allowed;
}

// Otherwise, two changes that are harmless on their own could both pass.
absl::Status ExpectVersion(MetadataRevision checked, metadata::UpdateConfigCommand& command,
                           metadata::CommandOptions& options) {
  if (!command.expected_version.has_value()) {
    command.expected_version = checked;
    options.request_id = {};  // a retry would have another version, and is harmless
  } else if (*command.expected_version > checked) {
    return MakeError(Reason::kLeaderUnknown,
                     "This broker doesn't know that version of the settings yet. Nothing was "
                     "changed. Retry after a short pause.");
  }
  return absl::OkStatus();
}

absl::Status MakeAuthor(const Caller& caller, const metadata::ConfigValues& before,
                        metadata::UpdateConfigCommand& command) {
  if (command.owner.empty()) {
    if (before.contains(metadata::kDeadLetterAuthorName)) {
      command.remove.push_back(metadata::kDeadLetterAuthorName);
    }
    return absl::OkStatus();
  }
  const std::string& text = command.set[metadata::kDeadLetterAuthorName] = EncodeAuthor(caller);
  if (text.size() <= kAuthorBytesMax) return absl::OkStatus();
  return MakeError(Reason::kLimitExceeded,
                   Cat("The groups of this login have more than ", kAuthorBytesMax,
                       " bytes, so it can't set up dead letters. Use another login."));
}

absl::Status AuthorIsUnfit(const Caller& author, const char* why) {
  return MakeError(
      Reason::kPermissionDenied,
      Cat(Shown(author.principal), " ", why,
          ", and the dead letters are written in its name. To take them over, run 'catamaran queue "
          "alter QUEUE --dead-letters TOPIC' with the same topic."));
}

}  // namespace

absl::Status CheckCopiesStayGuarded(const metadata::MetadataImage& image,
                                    const std::vector<std::string>& topics,
                                    const std::string& dead_letter_topic) {
  if (!metadata::IsOpenTopic(image, dead_letter_topic)) return absl::OkStatus();
  for (const std::string& topic : topics) {
    if (metadata::IsOpenTopic(image, topic)) continue;
    return metadata::OpenTopicError(
        dead_letter_topic,
        Cat("Dead letters would copy the records of '", topic, "' there, which an ACL guards."));
  }
  return absl::OkStatus();
}

absl::Status AuthorizeDeadLetterSettings(const ServiceContext& context, const Caller& caller,
                                         metadata::UpdateConfigCommand& command,
                                         metadata::CommandOptions& options) {
  command.set.erase(metadata::kDeadLetterAuthorName);
  std::erase(command.remove, metadata::kDeadLetterAuthorName);
  const auto changes = [&command](const std::string& name) {
    return command.set.contains(name) || absl::c_count(command.remove, name) > 0;
  };
  if (!changes(metadata::kDeadLetterTopicName) && !changes(metadata::kQueueTopicsName) &&
      !changes("errors.deadletterqueue.copy.record.enable")) {
    return absl::OkStatus();
  }
  const Authorizer& authorizer = *context.authorizer;
  const metadata::ImageRef image = context.metadata->image();
  const metadata::ScopedConfigs stored = image->configs().OfGroup(*command.group);
  if (!authorizer.May(caller, Operation::kAlter, kTheCluster)) {
    CATAMARAN_RETURN_IF_ERROR(ExpectVersion(stored.version, command, options));
  }
  metadata::ConfigValues changed = stored.values;
  for (const std::string& name : command.remove) changed.erase(name);
  for (const auto& [name, value] : command.set) changed[name] = value;
  const metadata::QueueConfig before = metadata::EffectiveQueueConfig(stored.values);
  const metadata::QueueConfig after = metadata::EffectiveQueueConfig(changed);
  const bool has_new_copies =
      after.copies_dead_records &&
      (!before.copies_dead_records || before.dead_letter_topic != after.dead_letter_topic ||
       before.topics != after.topics);
  const bool names_topic = command.set.contains(metadata::kDeadLetterTopicName);
  if (after.dead_letter_topic.empty() || (!names_topic && !has_new_copies)) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(
      authorizer.Authorize(caller, Operation::kWrite, TopicNamed(after.dead_letter_topic)));
  // Kafka's older call repeats all settings, which takes nothing over.
  const bool only_repeats = before.dead_letter_topic == after.dead_letter_topic &&
                            !has_new_copies && command.set.size() > 1;
  if (only_repeats) return absl::OkStatus();
  if (after.copies_dead_records) {
    CATAMARAN_RETURN_IF_ERROR(AuthorizeCopies(authorizer, caller, *command.group, after.topics));
    CATAMARAN_RETURN_IF_ERROR(
        CheckCopiesStayGuarded(*image, after.topics, after.dead_letter_topic));
  }
  return MakeAuthor(caller, stored.values, command);
}

absl::Status AuthorizeDeadLetters(const ServiceContext& context, const DeadLetters& dead) {
  const metadata::ImageRef image = context.metadata->image();
  const bool has_copies = absl::c_any_of(dead.letters, [](const DeadLetter& letter) {
    return letter.record.key || letter.record.value || !letter.record.headers.empty();
  });
  // The ACLs or the cluster's setting can have changed since the letters were set up.
  if (has_copies) CATAMARAN_RETURN_IF_ERROR(CheckCopiesStayGuarded(*image, {dead.topic}, dead.to));
  const metadata::ConfigValues settings = image->configs().OfGroup(dead.queue).values;
  const auto stored = settings.find(metadata::kDeadLetterAuthorName);
  if (stored == settings.end()) return absl::OkStatus();
  const Authorizer& authorizer = *context.authorizer;
  const auto [author, is_deleted] = ReadAuthor(stored->second, *image);
  const NamedResource target = TopicNamed(dead.to);
  if (is_deleted && authorizer.Explain(author, Operation::kWrite, target).enforced) {
    return AuthorIsUnfit(author, "was deleted");
  }
  absl::Status allowed = authorizer.Authorize(author, Operation::kWrite, target);
  if (absl::IsPermissionDenied(allowed)) return AuthorIsUnfit(author, "can't write to their topic");
  if (!allowed.ok() || !has_copies) return allowed;
  std::vector<std::string> topics = metadata::EffectiveQueueConfig(settings).topics;
  if (!topics.empty()) topics = {dead.topic};
  allowed = AuthorizeCopies(authorizer, author, dead.queue, topics);
  if (!absl::IsPermissionDenied(allowed)) return allowed;
  return AuthorIsUnfit(author, "lacks a right to copy the queue's records");
}

}  // namespace catamaran::broker
