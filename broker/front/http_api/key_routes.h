// The routes of a table (docs/develop/http.md#tables). They call TableService's handlers, so they
// have its rights, limits and quotas. Call all on the thread of WebContext::calls.
#pragma once

#include <string>

#include "broker/front/web/exchange.h"

namespace catamaran::broker {

// GET, HEAD, PUT and DELETE of /api/topics/NAME/keys/KEY. `encoded_key` is as the path has it.
void ServeKey(Exchange exchange, const std::string& topic, const std::string& encoded_key);
// GET /api/topics/NAME/keys.
void ServeKeyList(Exchange exchange, const std::string& topic);
// GET /api/topics/NAME/table: the setting `table`, also for a caller who can't read settings.
void ServeTableMode(Exchange exchange, const std::string& topic);

}  // namespace catamaran::broker
