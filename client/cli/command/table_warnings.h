// What commands say before they let the versions and tokens of a table fall or repeat.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/admin.h"

namespace catamaran::cli {

// The value of its setting `table`. "off" also if the user can't see the settings.
std::string TableSettingOf(const client::TopicDescription& topic);
inline bool IsTable(const client::TopicDescription& topic) {
  return TableSettingOf(topic) != "off";
}

// Whether `change` takes table=write from a topic that can't get it back.
bool EndsWriteTableForGood(client::Admin* admin, const std::string& topic,
                           const client::ConfigChange& change);

// Asks for the settings of each of `topics`. One that can't be described counts as no table.
std::vector<std::string> TablesAmong(client::Admin* admin, const std::vector<std::string>& topics);

// "Versions and tokens of table a can fall or repeat, `cause`. ...". `tables` must not be empty.
std::string FallingVersions(const std::vector<std::string>& tables, std::string_view cause);

}  // namespace catamaran::cli
