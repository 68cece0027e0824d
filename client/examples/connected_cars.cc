// The connected-cars pipeline on a Catamaran topic: cars send telemetry, keyed by car; two
// independent consumer groups read the same stream. The hot path prints cars that need attention at
// once. The cold path archives all readings and adds up the fleet's fuel. If the topic is a table,
// a car's present state can be looked up without a consumer.
//
//   connected_cars drive --brokers HOST:PORT --topic cars --cars 20 --readings 5000
//   connected_cars hot   --brokers HOST:PORT --topic cars     # any number of them, until SIGTERM
//   connected_cars cold  --brokers HOST:PORT --topic cars --readings 5000 --archive TOPIC
//   connected_cars state --brokers HOST:PORT --topic cars car-0007   # the topic must be a table
#include <CLI/CLI.hpp>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/error.h"
#include "base/text.h"
#include "catamaran/v1/table_service.pb.h"
#include "client/admin.h"
#include "client/examples/readers.h"
#include "client/examples/telemetry.h"
#include "client/producer.h"

namespace catamaran::examples {
namespace {

constexpr Duration kFlushTimeout = std::chrono::seconds(60);
constexpr int kHotSessionSeconds = 45;
// A transaction fences a reader that was wrongly taken for dead, so nothing is archived twice.
constexpr int kColdSessionSeconds = 2;

struct Options {
  std::vector<std::string> brokers = {"127.0.0.1:7400"};
  std::string topic = "cars";
  int cars = 20;
  int64_t readings = 5000;
  uint64_t seed = 1;
  std::string archive = "cars-archive";
  int session_seconds = 0;  // 0: the reader's default
  std::string car;
};

client::ClientOptions ClientOptionsOf(const Options& options) {
  client::ClientOptions result;
  result.bootstrap = options.brokers;
  result.client_id = "connected-cars";
  return result;
}

absl::Status Drive(const Options& options) {
  CATAMARAN_ASSIGN_OR_RETURN(
      auto producer, client::Producer::Create(ClientOptionsOf(options), client::ProducerOptions()));
  Fleet fleet(options.cars, options.seed, SystemClock().WallNow().value());
  FuelTotals sent;
  for (int64_t i = 0; i < options.readings; ++i) {
    Reading reading = fleet.Next();
    std::string json = ToJson(reading);
    CATAMARAN_RETURN_IF_ERROR(producer->Send({.topic = options.topic,
                                              .partition = std::nullopt,
                                              .key = reading.car,
                                              .value = json,
                                              .headers = {},
                                              .timestamp = TimestampMs(reading.time_ms)}));
    sent.Add(reading);
  }
  // Returns OK only if every reading is acknowledged. Otherwise returns the first error.
  CATAMARAN_RETURN_IF_ERROR(producer->Close(kFlushTimeout));
  std::printf("%s\n", sent.Summary().c_str());
  return absl::OkStatus();
}

// The table has each car's last reading, since the car is the key.
absl::Status PrintState(const Options& options) {
  CATAMARAN_ASSIGN_OR_RETURN(auto admin, client::Admin::Create(ClientOptionsOf(options)));
  v1::GetKeyRequest request;
  request.set_topic(options.topic);
  request.set_key(options.car);
  CATAMARAN_ASSIGN_OR_RETURN(const auto found, admin->Call<v1::GetKeyResponse>(request));
  if (!found.has_entry())
    return absl::NotFoundError(
        Cat("Topic ", options.topic, " has no reading of ", options.car, "."));
  CATAMARAN_ASSIGN_OR_RETURN(const Reading last, FromJson(found.entry().value()));
  std::puts(Cat(last.car, ": ", last.speed_kmh, " km/h, engine ", last.engine_celsius, " C, tyres ",
                last.tyre_kpa, " kPa, ", NeedsAttention(last).value_or("no warning"))
                .c_str());
  return absl::OkStatus();
}

ReaderOptions ReaderOptionsOf(const Options& options, const char* group,
                              int usual_session_seconds) {
  ReaderOptions reader;
  reader.client = ClientOptionsOf(options);
  reader.topic = options.topic;
  reader.group = group;
  reader.session_timeout = std::chrono::seconds(
      options.session_seconds > 0 ? options.session_seconds : usual_session_seconds);
  reader.readings = options.readings;
  reader.archive = options.archive;
  return reader;
}

int Main(int argc, char** argv) {
  Options options;
  CLI::App app("Connected cars: telemetry through a Catamaran topic");
  app.require_subcommand(1);
  app.add_option("-b,--brokers", options.brokers, "Brokers, HOST:PORT, comma-separated")
      ->delimiter(',')
      ->envname("CATAMARAN_BROKERS")
      ->capture_default_str();
  app.add_option("--topic", options.topic, "The topic")->capture_default_str();
  app.add_option("--readings", options.readings,
                 "drive: number of readings to send. cold: stop when the archive has this many")
      ->check(CLI::Range(int64_t{1}, int64_t{1} << 40))
      ->capture_default_str();
  app.add_option("--cars", options.cars, "drive: how many cars")
      ->check(CLI::Range(1, 9999))
      ->capture_default_str();
  app.add_option("--seed", options.seed, "drive: seed of the generated readings")
      ->capture_default_str();
  app.add_option("--archive", options.archive,
                 "cold: the topic that keeps all readings. It must exist")
      ->capture_default_str();
  app.add_option("--session-seconds", options.session_seconds,
                 "hot, cold: seconds until the partitions of a failed reader move to another one. "
                 "Default: 45 for hot, 2 for cold")
      ->check(CLI::Range(1, 1800));
  app.fallthrough();
  auto* drive = app.add_subcommand("drive", "Send readings and print their totals");
  auto* hot = app.add_subcommand("hot", "Print cars that need attention, until Ctrl-C");
  app.add_subcommand("cold", "Archive the readings and print the fleet's fuel consumption");
  auto* state = app.add_subcommand("state", "Look up a car's last reading in the topic's table");
  state->add_option("car", options.car, "The car, such as car-0007")->required();
  CLI11_PARSE(app, argc, argv);

  if (!*drive && !*state) StopOnSignals();
  absl::Status status = *drive   ? Drive(options)
                        : *state ? PrintState(options)
                        : *hot   ? RunHot(ReaderOptionsOf(options, "hot", kHotSessionSeconds))
                                 : RunCold(ReaderOptionsOf(options, "cold", kColdSessionSeconds));
  if (!status.ok()) {
    std::fprintf(stderr, "connected_cars: %s\n", std::string(status.message()).c_str());
    return 1;
  }
  return 0;
}

}  // namespace
}  // namespace catamaran::examples

int main(int argc, char** argv) { return catamaran::examples::Main(argc, argv); }
