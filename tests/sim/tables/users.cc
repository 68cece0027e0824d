#include "tests/sim/tables/users.h"

#include <algorithm>
#include <utility>

#include "broker/routing/wire_error.h"
#include "catamaran/v1/producer_service.pb.h"

namespace catamaran::sim::tables {
namespace {

// Calls Act() again and again, with pauses.
class User : public TableClient {
 public:
  User(Chronicle* chronicle, const std::string& role, int number)
      : TableClient(chronicle, role, number) {
    executor_->Post([this] { Continue(); });
  }

 protected:
  virtual void Act() = 0;  // it ends with Continue()

  void Continue() {
    AfterPause([this] {
      if (!chronicle_.is_calm) Act();
    });
  }
  void Idle() {
    After(std::chrono::milliseconds(200), [this] { Continue(); });
  }
  int32_t AnyLifetime() { return static_cast<int32_t>(random_.Between(1'000, 2'500)); }
  static v1::KeyCondition* AddCondition(Write* write, const std::string& key) {
    v1::KeyCondition* const condition = write->request.add_conditions();
    condition->set_key(key);
    return condition;
  }
};

class Visitor : public User {
 public:
  Visitor(Chronicle* chronicle, const std::string& role, int number)
      : User(chronicle, role, number) {}

 protected:
  void Act() override {
    Visit([this] { Continue(); });
  }

  void Visit(Then then) {
    const Table& table = random_.OneIn(4) ? chronicle_.read_table : chronicle_.write_table;
    if (!table.is_ready) return After(std::chrono::milliseconds(200), then);
    if (table.takes_writes && random_.OneIn(2))
      return random_.OneIn(8) ? RepeatOldWrite(then) : WriteAny(then);
    random_.OneIn(4) ? ListAny(table, then) : GetAny(table, then);
  }

 private:
  void GetAny(const Table& table, Then then) {
    v1::GetKeyRequest request;
    request.set_key(AnyOf(table.keys));
    request.set_stale(random_.OneIn(8));
    if (!table.takes_writes && random_.OneIn(4))
      request.add_partitions(AnyOf(table.partitions).index);
    Get(table, request, [=, this, &table](const v1::GetKeyResponse* response) mutable {
      if (response == nullptr || !random_.OneIn(6)) return then();
      request.set_after_version(response->has_entry() ? response->entry().version() : -1);
      request.set_max_wait_ms(static_cast<int32_t>(random_.Between(1, 1'500)));
      Get(table, request, [then](const v1::GetKeyResponse*) { then(); });
    });
  }

  void ListAny(const Table& table, Then then) {
    v1::ListKeysRequest request;
    if (random_.OneIn(3)) request.set_prefix(random_.OneIn(2) ? "a" : "b");
    if (random_.OneIn(3)) request.set_page_size(static_cast<int32_t>(random_.Between(1, 3)));
    request.set_keys_only(random_.OneIn(4));
    request.set_stale(random_.OneIn(3));
    List(table, request, nullptr, [then](bool) { then(); });
  }

  // Mostly one that held in the last answer.
  void AddAnyCondition(Write* write, const std::string& key) {
    v1::KeyCondition* const condition = AddCondition(write, key);
    const Shown& known = known_[key];
    const bool exists = known.token >= 0;
    if (!exists || random_.OneIn(4)) return condition->set_exists(exists != random_.OneIn(5));
    random_.OneIn(3) ? condition->set_token(known.token) : condition->set_version(known.version);
  }

  void WriteAny(Then then) {
    const Partition& partition = AnyOf(chronicle_.write_table.partitions);
    const bool has_id = !random_.OneIn(6);
    Write* const write = NewWrite(partition, has_id);
    // The first key is the holders' lock, which is seldom taken from them.
    std::vector<std::string> keys(partition.keys.begin() + !random_.OneIn(8), partition.keys.end());
    do {
      std::swap(keys[random_.Below(keys.size())], keys.back());
      if ((has_id || !write->request.changes().empty()) && random_.OneIn(4)) {
        write->request.add_changes()->set_key(keys.back());
      } else {
        AddPut(write, keys.back(), random_.OneIn(8) ? AnyLifetime() : 0);
      }
      if (random_.OneIn(2)) AddAnyCondition(write, keys.back());
      keys.pop_back();
    } while (!keys.empty() && random_.OneIn(3));
    if (random_.OneIn(6)) AddAnyCondition(write, AnyOf(partition.keys));
    if (has_id) old_writes_.push_back(write);
    Submit(write, [then](const Attempt&) { then(); });
  }

  // As a client whose answer was lost.
  void RepeatOldWrite(Then then) {
    Write* const write = old_writes_.empty() ? nullptr : AnyOf(old_writes_);
    if (write == nullptr || !CanRepeat(*write)) return then();
    Send(write, ChooseBroker(), [then](const Attempt&) { then(); });
  }

  std::vector<Write*> old_writes_;
};

class Loyalist final : public Visitor {
 public:
  Loyalist(Chronicle* chronicle, int number) : Visitor(chronicle, "loyalist", number) {}

 private:
  void Act() override {
    if (chronicle_.is_calm) return;
    if (chronicle_.deposed_broker != 0) Visit([] {});
    After(std::chrono::milliseconds(200), [this] { Act(); });
  }
  std::string ChooseBroker() override {
    return chronicle_.deposed_broker != 0 ? BrokerAddress(chronicle_.deposed_broker) : AnyBroker();
  }
};

class Holder final : public User {
 public:
  Holder(Chronicle* chronicle, int number) : User(chronicle, "holder", number) {}

 private:
  const Partition& home() const { return chronicle_.write_table.partitions.front(); }
  const std::string& lock() const { return home().keys.front(); }

  void Act() override {
    if (!chronicle_.write_table.is_ready) return Idle();
    if (token_ < 0) return Acquire();
    if (!random_.OneIn(8)) return UseToken();
    if (random_.OneIn(3)) token_ = -1;  // it crashes. Otherwise it wakes up with its old token
    After(std::chrono::seconds(4), [this] { Continue(); });
  }

  void Acquire() {
    Write* const write = NewWrite(home(), /*has_id=*/true);
    AddCondition(write, lock())->set_exists(false);
    AddPut(write, lock(), AnyLifetime());
    Submit(write, [this](const Attempt& attempt) {
      if (attempt.result == Attempt::Result::kStored) {
        chronicle_.Count("lock taken");
        token_ = attempt.response.results(0).token();
      }
      if (attempt.result != Attempt::Result::kMismatch) return Continue();
      v1::GetKeyRequest wait;
      wait.set_key(lock());
      wait.set_after_version(attempt.failed_key.version);
      wait.set_max_wait_ms(AnyLifetime());
      Get(chronicle_.write_table, wait, [this](const v1::GetKeyResponse*) { Continue(); });
    });
  }

  void UseToken() {
    Write* const write = NewWrite(home(), /*has_id=*/true);
    AddCondition(write, lock())->set_token(token_);
    if (random_.OneIn(8)) {
      write->request.add_changes()->set_key(lock());
      token_ = -1;
    } else if (random_.OneIn(2)) {
      AddPut(write, lock(), AnyLifetime());
    } else {
      AddPut(write, home().keys.back());
    }
    Submit(write, [this](const Attempt& attempt) {
      if (attempt.result == Attempt::Result::kMismatch) {
        chronicle_.Count("holder fenced");
        token_ = -1;
      }
      Continue();
    });
  }

  int64_t token_ = -1;
};

class Producer final : public User {
 public:
  Producer(Chronicle* chronicle, int number) : User(chronicle, "producer", number) {}

 private:
  void Act() override {
    const Table& table = chronicle_.read_table;
    if (table.partitions.empty()) return Idle();
    const Partition& partition = AnyOf(table.partitions);
    v1::ProduceRequest request;
    request.set_topic(table.topic->name);
    request.set_partition(partition.index);
    if (random_.OneIn(4)) request.set_compression(v1::COMPRESSION_LZ4);
    for (int64_t left = random_.Between(1, 4); left > 0; --left) {
      const auto [key, value] = chronicle_.NewRecord(partition, random_);
      v1::Record* const record = request.add_records();
      record->set_key(key);
      if (value.has_value()) record->set_value(*value);
    }
    if (table.is_ready && request.records(0).has_value() && random_.OneIn(3)) {
      request.set_expected_offset(std::max<int64_t>(partition.now.end - random_.OneIn(4), 0));
      chronicle_.expectations.push_back({request.records(0).value(), request.expected_offset()});
    }
    MaybeHold();
    carrier_->Call<v1::ProduceResponse>(
        ChooseBroker(), Method::kProduce, request, ChooseTimeout(),
        [this, expects = request.has_expected_offset()](const auto& answer) {
          const bool has_error = answer.ok() && answer->results(0).has_error();
          OnAnswer(has_error ? broker::FromProto(answer->results(0).error()) : answer.status(),
                   expects);
        });
  }

  void OnAnswer(const absl::Status& status, bool expects_offset) {
    const bool is_of_offset = ReasonOf(status) == Reason::kVersionMismatch;
    if (!status.ok() && !(expects_offset && is_of_offset))
      chronicle_.OnError("Produce", chronicle_.read_table, status);
    Continue();
  }
};

}  // namespace

std::unique_ptr<TableClient> MakeVisitor(Chronicle* chronicle, int number) {
  return std::make_unique<Visitor>(chronicle, "visitor", number);
}

std::unique_ptr<TableClient> MakeHolder(Chronicle* chronicle, int number) {
  return std::make_unique<Holder>(chronicle, number);
}

std::unique_ptr<TableClient> MakeLoyalist(Chronicle* chronicle, int number) {
  return std::make_unique<Loyalist>(chronicle, number);
}

std::unique_ptr<TableClient> MakeProducer(Chronicle* chronicle, int number) {
  return std::make_unique<Producer>(chronicle, number);
}

}  // namespace catamaran::sim::tables
