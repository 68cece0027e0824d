// The result of a benchmark.
#pragma once

#include "client/cli/record/latency.h"
#include "client/cli/report/report.h"

namespace catamaran::cli {

struct Throughput {
  std::string topic;
  int64_t records = 0;
  int64_t bytes = 0;  // of keys and values
  Duration elapsed{0};
};

Report BenchReport(const Throughput& throughput, const LatencyHistogram& latency = {});

}  // namespace catamaran::cli
