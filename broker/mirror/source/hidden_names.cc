#include "broker/mirror/source/hidden_names.h"

#include "metadata/image/commands.h"

namespace catamaran::broker::mirror {

std::optional<std::string> SelectedNameUnder(const std::string& acl_name, bool is_prefix,
                                             const NameChoice& choice) {
  if (acl_name == "*" || acl_name.size() > kSelectedNameBytesMax) return std::nullopt;
  for (const NamePattern& pattern : choice.patterns) {
    const std::string name = is_prefix ? pattern.Example(acl_name) : acl_name;
    if (name.size() <= kSelectedNameBytesMax && pattern.Matches(name) && !choice.Excludes(name))
      return name;
  }
  return std::nullopt;
}

std::map<std::string, std::string> NamesThatMightBeHidden(
    SourceResource resource, const NameChoice& choice, const metadata::SecurityState::Acls& acls) {
  std::map<std::string, std::string> names;
  for (const NamePattern& pattern : choice.patterns) {
    if (!choice.Excludes(pattern.Example())) names[pattern.Example()] = pattern.text();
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
