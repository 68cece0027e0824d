// Warns of settings that don't do what their names say, or not yet.
#pragma once

#include <string>
#include <vector>

#include "client/admin.h"
#include "client/cli/console.h"

namespace catamaran::cli {

// One warning for each setting with a note. `owner` comes first in each, and can be empty.
void WarnOfNotes(const std::vector<client::ConfigValue>& settings, const std::string& owner,
                 Console* console);

// The same for a topic. If the topic or the cluster sets an age, also warns of a leader that
// deletes nothing by age at present, unless no record reaches that age before the wait ends.
void WarnOfSettings(client::Admin* admin, const client::TopicDescription& topic, Console* console);

}  // namespace catamaran::cli
