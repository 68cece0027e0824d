// Rates of Check, ToJson and FromJson on one thread, in MB of binary records and by processor time.
#include <cstdio>
#include <ctime>

#include "tests/schema/avro/avro_rig.h"

namespace catamaran::schema {
namespace {

template <class Call>
void PrintRate(const char* name, size_t bytes, Call call) {
  const std::clock_t start = std::clock();
  double calls = 0;
  for (; std::clock() - start < CLOCKS_PER_SEC / 2; calls += 1000) {
    for (int i = 0; i < 1000; ++i) CATAMARAN_CHECK(call().ok(), "the record is valid");
  }
  const double seconds = static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
  std::printf("  %-8s %7.0f ns %6.0f MB/s\n", name, seconds / calls * 1e9,
              calls * static_cast<double>(bytes) / seconds / 1e6);
}

// A record of `groups` times a string, an optional string, a long, an int and a double.
void Measure(int groups, const std::string& text) {
  const auto schema = Avro(RecordOf(
      "Car", ListOf(groups, [](int i) {
        return Cat(FieldOf(Cat("s", i), "'string'"), ",", FieldOf(Cat("o", i), "['null','string']"),
                   ",", FieldOf(Cat("l", i), "'long'"), ",", FieldOf(Cat("i", i), "'int'"), ",",
                   FieldOf(Cat("d", i), "'double'"));
      })));
  const std::string members = ListOf(groups, [&](int i) {
    return Cat("'s", i, "':'", text, "','o", i, "':'", text, "','l", i, "':1767225600000,'i", i,
               "':180,'d", i, "':48.13743");
  });
  const std::string json = Quotes(Cat("{", members, "}"));
  const std::string bytes = schema->FromJson(json, "").value();
  std::printf("%zu bytes, %d fields, strings like \"%s\"\n", bytes.size(), 5 * groups,
              text.c_str());
  PrintRate("Check", bytes.size(), [&] { return schema->Check({.bytes = bytes}); });
  PrintRate("ToJson", bytes.size(), [&] { return schema->ToJson({.bytes = bytes}); });
  PrintRate("FromJson", bytes.size(), [&] { return schema->FromJson(json, ""); });
}

}  // namespace
}  // namespace catamaran::schema

int main() {
  catamaran::schema::Measure(10, "parked in the second row of the north yard");
  catamaran::schema::Measure(10, "parked in the second row at the Z\u00fcrich lot");
  catamaran::schema::Measure(33, "parked");
}
