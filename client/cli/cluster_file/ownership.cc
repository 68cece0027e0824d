#include "client/cli/cluster_file/ownership.h"

#include <algorithm>

#include "client/cli/cluster_file/write.h"
#include "client/cli/text.h"

namespace catamaran::cli::cluster_file {
namespace {

// "a/" for "a/b" and for "a/b/". Empty: there is none above.
std::string FolderAbove(std::string_view path) {
  if (!path.empty()) path.remove_suffix(1);
  return std::string(path.substr(0, path.rfind('/') + 1));
}

}  // namespace

std::optional<std::map<std::string, Prefixes>> PrefixesBySection(const std::vector<Claim>& claims) {
  std::set<std::string> with_sections;  // files
  for (const Claim& claim : claims) {
    if (!claim.sections.empty()) with_sections.insert(claim.path);
  }
  std::optional<std::map<std::string, Prefixes>> owned;
  std::map<std::string, Prefixes> lent;  // by file or folder
  for (const Claim& claim : claims) {
    if (!claim.prefixes.has_value()) continue;
    if (!owned.has_value()) owned.emplace();
    const Prefixes& own = *claim.prefixes;
    for (const std::string& each : claim.sections) (*owned)[each].insert(own.begin(), own.end());
    if (!claim.sections.empty()) continue;
    const bool is_for_file = with_sections.contains(claim.path);
    lent[is_for_file ? claim.path : FolderAbove(claim.path)].insert(own.begin(), own.end());
  }
  std::set<std::pair<std::string, std::string>> borrowed;  // lenders and sections
  for (const Claim& claim : claims) {
    if (claim.prefixes.has_value()) continue;
    std::string lender = claim.path;
    while (!lender.empty() && !lent.contains(lender)) lender = FolderAbove(lender);
    if (!lent.contains(lender)) continue;
    for (const std::string& each : claim.sections) borrowed.emplace(lender, each);
  }
  for (const auto& [lender, section] : borrowed) {
    (*owned)[section].insert(lent[lender].begin(), lent[lender].end());
  }
  return owned;
}

bool Owns(const Model& file, const std::string& section, std::string_view name) {
  if (!file.owns.has_value()) return true;
  const Prefixes* const prefixes = Lookup(*file.owns, section);
  if (prefixes == nullptr) return false;
  for (size_t size = 1; size <= name.size(); ++size) {
    if (prefixes->contains(name.substr(0, size))) return true;
  }
  return false;
}

bool Owns(const Model& file, const client::Acl& acl) {
  return Owns(file, "acls", acl.resource == client::AclResource::kCluster ? "" : acl.name);
}

bool Owns(const Model& file, const QuotaKey& quota) {
  return Owns(file, "quotas", quota.first.value_or(quota.second.value_or("")));
}

std::vector<std::string> NotOwned(const Model& file) {
  std::vector<std::string> others;
  if (!file.owns.has_value()) return others;
  const auto add = [&](const char* section, const char* kind, const auto& all) {
    for (const auto& each : all) {
      if (!Owns(file, section, each.first)) others.push_back(Cat(kind, " ", Printable(each.first)));
    }
  };
  if (file.topics) add("topics", "topic", *file.topics);
  if (file.schemas) add("schemas", "subject", file.schemas->subjects);
  if (file.queues) add("queues", "queue", *file.queues);
  if (file.groups) add("groups", "group", *file.groups);
  if (file.users) add("users", "user", *file.users);
  if (file.mirrors) add("mirrors", "mirror", *file.mirrors);
  if (file.acls) {
    for (const client::Acl& acl : *file.acls) {
      if (!Owns(file, acl)) others.push_back(Cat("ACL ", YamlLine(AclDocument(acl))));
    }
  }
  if (file.quotas) {
    for (const auto& [key, limits] : *file.quotas) {
      if (!Owns(file, key)) others.push_back(Cat("quota ", YamlLine(QuotaDocument(key, {}))));
    }
  }
  return others;
}

}  // namespace catamaran::cli::cluster_file
