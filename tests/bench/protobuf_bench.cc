// How fast records of about 1 KiB are checked against a Protobuf schema, decoded and encoded.
#include <chrono>
#include <cstdio>
#include <functional>

#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "schema/formats.h"

namespace catamaran::schema {
namespace {

constexpr char kOrderSchema[] = R"(syntax = "proto3";
  message Order { string id = 1; int64 time = 2; string note = 3; repeated Item items = 4;
                  repeated int32 readings = 5; }
  message Item { string sku = 1; string title = 2; int32 count = 3; double price = 4; })";

// Prints the best of several rounds, as other processes only ever add time.
void Measure(const char* what, size_t bytes, const std::function<bool()>& run) {
  constexpr int kRuns = 500;
  double best = 1e18;
  for (int round = 0; round < 50; ++round) {
    const auto start = SystemClock().Now();
    for (int i = 0; i < kRuns; ++i) CATAMARAN_CHECK(run(), "the record is valid");
    const std::chrono::duration<double, std::nano> time = SystemClock().Now() - start;
    best = std::min(best, time.count() / kRuns);
  }
  std::printf("  %-9s %8.0f ns %8.2f GB/s\n", what, best, static_cast<double>(bytes) / best);
}

void MeasureOrder(const Schema& schema, int items, size_t title_bytes) {
  std::string json = Cat(R"({"id":"order-1234567","time":1767225600000,"readings":[1,200,70000],)",
                         R"("note":")", std::string(150, 'n'), R"(","items":[)");
  for (int i = 0; i < items; ++i) {
    json += Cat(i > 0 ? "," : "", R"({"sku":"sku-)", 1000 + i,
                R"(","count":3,"price":9.5,"title":")", std::string(title_bytes, 't'), "\"}");
  }
  json += "]}";
  const std::string bytes = schema.FromJson(json, "").value();
  const Payload payload{std::nullopt, bytes};
  std::printf("%zu bytes, %d fields\n", bytes.size(), 4 + 5 * items);
  Measure("Check", bytes.size(), [&] { return schema.Check(payload).ok(); });
  Measure("ToJson", bytes.size(), [&] { return schema.ToJson(payload).ok(); });
  Measure("FromJson", bytes.size(), [&] { return schema.FromJson(json, "").ok(); });
}

}  // namespace
}  // namespace catamaran::schema

int main() {
  using namespace catamaran::schema;
  const auto schema = ParseProtobuf({Format::kProtobuf, kOrderSchema}).value();
  MeasureOrder(*schema, 10, 60);
  MeasureOrder(*schema, 30, 3);
}
