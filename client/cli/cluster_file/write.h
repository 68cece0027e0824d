// Writes a cluster file. Pure, and the same model always gives the same text.
#pragma once

#include <string>

#include "client/cli/cluster_file/model.h"
#include "client/cli/report/document.h"

namespace catamaran::cli::cluster_file {

Value FileDocument(const Model& model);

// Unlike WriteYaml, it puts a list's entry on one line, and keeps the lines of a schema.
std::string ReadableYaml(const Value& document);

// As the file has them.
Value AclDocument(const client::Acl& acl);
Value QuotaDocument(const QuotaKey& key, const client::QuotaLimits& limits);
Value MirrorDocument(const Mirror& mirror);
Value SchemaSettingsDocument(const client::SchemaSettings& settings);
std::string YamlLine(const Value& value);

}  // namespace catamaran::cli::cluster_file
