// What a topic's schema.validation.* settings mean for its JSON Schemas.
#pragma once

#include <string>
#include <string_view>

#include "client/cli/command/command.h"

namespace catamaran::cli {

// `side` is "key" or "value".
std::string ValidationOf(const client::TopicDescription& topic, std::string_view side);

// With `strict`, warns of a version whose records are refused. With `full`, says that `strict`
// would check more, or which version is in its way. Says so if it can't read all versions.
void AdviseOnValidation(const GlobalOptions& global, const client::TopicDescription& topic,
                        Console* console);

}  // namespace catamaran::cli
