#include "client/cli/command/bench/report.h"

#include "client/cli/text.h"

namespace catamaran::cli {

Report BenchReport(const Throughput& throughput, const LatencyHistogram& latency) {
  constexpr std::pair<const char*, double> kPercentiles[] = {
      {"p50", 0.5}, {"p90", 0.9}, {"p99", 0.99}, {"p99.9", 0.999}, {"max", 1.0}};
  Value::Object milliseconds;
  std::vector<std::string> texts;
  for (const auto& [name, fraction] : kPercentiles) {
    const Duration value = fraction == 1.0 ? latency.max() : latency.Percentile(fraction);
    milliseconds.emplace_back(name, static_cast<double>(value.count()) / 1e6);
    texts.push_back(Cat(name, " ", FormatDuration(value)));
  }
  const double seconds = std::max(1e-9, static_cast<double>(throughput.elapsed.count()) / 1e9);
  const double record_rate = static_cast<double>(throughput.records) / seconds;
  const double byte_rate = static_cast<double>(throughput.bytes) / seconds;
  return Itemize({Field("topic", throughput.topic), Count("Records", "records", throughput.records),
                  Bytes("Data", "bytes", throughput.bytes),
                  Column("Time", "seconds", seconds).As(FormatDuration(throughput.elapsed)),
                  Column("Rate", "records_per_second", record_rate)
                      .As(Cat(FormatCount(static_cast<int64_t>(record_rate)), " records/s, ",
                              FormatBytes(byte_rate), "/s")),
                  Field("bytes_per_second", byte_rate),
                  Column("Latency", "latency_ms", milliseconds)
                      .As(Join(texts, ", "))
                      .If(latency.count() > 0)});
}

}  // namespace catamaran::cli
