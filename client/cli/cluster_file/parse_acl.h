// Reads one entry of a file's section acls. Pure.
#pragma once

#include <vector>

#include "client/cli/cluster_file/value_reader.h"

namespace catamaran::cli::cluster_file {

// One ACL for each operation of the entry. `might_be_export`: of its document. An ACL that can't
// match is an error. It's only a warning in an entry that an export might have written, since a
// cluster can have such ACLs and must be restorable.
std::vector<client::Acl> ReadAclEntry(const Node& node, bool might_be_export, ValueReader* reader);

}  // namespace catamaran::cli::cluster_file
