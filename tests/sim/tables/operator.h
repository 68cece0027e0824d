// Creates the tables, and demands answers from them after the last fault.
#pragma once

#include <map>
#include <string>

#include "tests/sim/tables/client.h"

namespace catamaran::sim::tables {

class Operator final : public TableClient {
 public:
  explicit Operator(Chronicle* chronicle);

  // Lists both tables, takes a lease, and waits for its expiry with a get.
  void Conclude();
  // What it can't get done so far. Empty: it has concluded.
  const std::string& awaited() const { return awaited_; }

 private:
  template <class Response, class Request>
  void Insist(Method method, const Request& request, std::function<void(const Response&)> done);
  void Create(Table* table, Then then);
  void Configure(const Table& table, const std::string& name, const std::string& value, Then then);
  void ListAll(const Table& table, Then then);
  void TakeLease();
  void AwaitExpiry(const std::string& key, int64_t version);

  std::string awaited_ = "the tables aren't created";
};

}  // namespace catamaran::sim::tables
