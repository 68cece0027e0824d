// What a file's key `owns` means: only what begins with one of its prefixes can be deleted. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/cli/cluster_file/model.h"

namespace catamaran::cli::cluster_file {

// What one document of a file has.
struct Claim {
  std::string path;  // of the file
  std::vector<std::string> sections = {};
  std::optional<Prefixes> prefixes = {};  // absent: no key `owns`
};

// For Model::owns. Prefixes count for the sections of their own document, so a team without ACLs in
// git doesn't lose them because another team has some. A document without sections lends its
// prefixes to those that have none: in its file, or if that has no sections, in and below its
// folder. The nearest lender counts.
std::optional<std::map<std::string, Prefixes>> PrefixesBySection(const std::vector<Claim>& claims);

// All three are true for a file without that key. `section` is of kSections.
bool Owns(const Model& file, const std::string& section, std::string_view name);
// By the name of its resource, whoever its principal is. Otherwise two teams would own one ACL.
bool Owns(const Model& file, const client::Acl& acl);
// By its user, or else by its client id.
bool Owns(const Model& file, const QuotaKey& quota);

// What the file has and doesn't own, such as "topic cars". It would stay after it left the file.
std::vector<std::string> NotOwned(const Model& file);

}  // namespace catamaran::cli::cluster_file
