#include "client/cli/backup/vanished.h"

#include "client/cli/report/security_report.h"
#include "client/cli/text.h"

namespace catamaran::cli::backup {
namespace {

// `name_of` gets the key of each entry that `after` lacks, and returns nothing to leave it out.
template <class Map>
void AddMissing(const std::optional<Map>& before, const std::optional<Map>& after, auto name_of,
                std::vector<std::string>* names) {
  if (!before || !after) return;
  for (const auto& [key, value] : *before) {
    std::string name = after->contains(key) ? "" : name_of(key);
    if (!name.empty()) names->push_back(std::move(name));
  }
}

void AddMissingSchemas(const cluster_file::Registry& before, const cluster_file::Registry& after,
                       std::vector<std::string>* names) {
  for (const auto& [name, subject] : before.subjects) {
    const cluster_file::Subject* const now = cluster_file::Lookup(after.subjects, name);
    if (now == nullptr) {
      names->push_back(Cat("subject ", name));
      continue;
    }
    for (const auto& [number, version] : subject.versions) {
      const cluster_file::Version* const same = cluster_file::Lookup(now->versions, number);
      if (same == nullptr || (same->deleted && !version.deleted))
        names->push_back(Cat("version ", number, " of subject ", name));
    }
  }
}

}  // namespace

std::vector<std::string> Vanished(const cluster_file::Model& before,
                                  const cluster_file::Model& after) {
  std::vector<std::string> names;
  if (before.schemas && after.schemas) AddMissingSchemas(*before.schemas, *after.schemas, &names);
  const auto queue = [](const std::string& name) { return "queue " + name; };
  const auto user = [](const std::string& name) { return "user " + name; };
  const auto group = [](const cluster_file::Reader& reader) {
    return reader.is_queue ? "" : "group " + reader.name;
  };
  const auto quota = [](const cluster_file::QuotaKey& key) {
    return Cat("the quota of", key.first ? Cat(" user \"", *key.first, "\"") : "",
               key.second ? Cat(" client \"", *key.second, "\"") : "");
  };
  AddMissing(before.queues, after.queues, queue, &names);
  AddMissing(before.users, after.users, user, &names);
  AddMissing(before.quotas, after.quotas, quota, &names);
  AddMissing(before.offsets, after.offsets, group, &names);
  if (!before.acls || !after.acls) return names;
  for (const client::Acl& acl : *before.acls) {
    if (!after.acls->contains(acl)) names.push_back(Cat("the ACL \"", AclText(acl), "\""));
  }
  return names;
}

}  // namespace catamaran::cli::backup
