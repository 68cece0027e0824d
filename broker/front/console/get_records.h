// GET /api/topics/NAME/records: drives a RecordScan.
#pragma once

#include <string>

#include "broker/front/console/exchange.h"

namespace catamaran::broker {

// On the thread of Console::reads.
void ServeGetRecords(Exchange exchange, const std::string& topic);

}  // namespace catamaran::broker
