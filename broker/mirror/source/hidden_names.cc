#include "broker/mirror/source/hidden_names.h"

#include "absl/strings/str_replace.h"
#include "metadata/image/commands.h"

namespace catamaran::broker::mirror {
namespace {

// An exclusion can match an invented name by chance, as "!*mirror*" does. So there is a second one,
// whose invented part has no character of the first one's.
std::vector<std::string> ExamplesOf(const NamePattern& pattern, const std::string& prefix) {
  const std::string rest = pattern.text().substr(pattern.text().find('*'));
  return {pattern.Example(prefix), prefix + absl::StrReplaceAll(rest, {{"*", "ZQ9X7J"}})};
}

std::optional<std::string> FirstSelected(const std::vector<std::string>& names,
                                         const NamePattern& pattern, const NameChoice& choice) {
  for (const std::string& name : names) {
    if (name.size() <= kSelectedNameBytesMax && pattern.Matches(name) && !choice.Excludes(name))
      return name;
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> SelectedNameUnder(const std::string& acl_name, bool is_prefix,
                                             const NameChoice& choice) {
  if (acl_name == "*" || acl_name.size() > kSelectedNameBytesMax) return std::nullopt;
  for (const NamePattern& pattern : choice.patterns) {
    const auto names = is_prefix ? ExamplesOf(pattern, acl_name) : std::vector{acl_name};
    if (auto name = FirstSelected(names, pattern, choice)) return name;
  }
  return std::nullopt;
}

std::map<std::string, std::string> NamesThatMightBeHidden(
    SourceResource resource, const NameChoice& choice, const metadata::SecurityState::Acls& acls) {
  std::map<std::string, std::string> names;
  for (const NamePattern& pattern : choice.patterns) {
    const std::string prefix = pattern.text().substr(0, pattern.text().find('*'));
    if (const auto name = FirstSelected(ExamplesOf(pattern, prefix), pattern, choice))
      names[*name] = pattern.text();
  }
  for (const metadata::Acl& acl : acls) {
    if (static_cast<SourceResource>(acl.resource) != resource) continue;
    const bool is_prefix = acl.pattern == metadata::AclPattern::kPrefixed;
    if (const std::optional<std::string> name = SelectedNameUnder(acl.name, is_prefix, choice))
      names.try_emplace(*name, is_prefix ? acl.name + "*" : acl.name);
  }
  if (resource == SourceResource::kTopic) {
    std::erase_if(names, [](const auto& entry) {
      return IsInternalTopic(entry.first) ||
             !metadata::ValidateTopicName(entry.first, /*internal=*/false).ok();
    });
  }
  return names;
}

}  // namespace catamaran::broker::mirror
