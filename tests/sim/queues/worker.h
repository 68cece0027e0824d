// Workers of three kinds. Those of gRPC only make the load, since wiretap.h sees what they do.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "tests/sim/queues/chronicle.h"

namespace catamaran::sim::queues {

// What a worker does next with a delivery.
struct Decision {
  Duration after{0};
  Verdict verdict = kAccept;
  std::optional<Duration> duration = {};
};
Decision Decide(const Chronicle& chronicle, const Job& job, Random& random);

class Worker {
 public:
  virtual ~Worker() = default;
};

// `chronicle` must outlive them. `name` is also their host.
std::unique_ptr<Worker> MakeStreamWorker(Chronicle* chronicle, std::string name);
std::unique_ptr<Worker> MakePullWorker(Chronicle* chronicle, std::string name);
std::unique_ptr<Worker> MakeKafkaWorker(Chronicle* chronicle, std::string name);

}  // namespace catamaran::sim::queues
