// A machine that calls the tables, and enters each call into the chronicle.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/tables/chronicle.h"

namespace catamaran::sim::tables {

// The trial owns it. Its methods and callbacks run on its executor.
class TableClient : public SimClient {
 public:
  // `chronicle` must outlive it.
  TableClient(Chronicle* chronicle, const std::string& role, int number);

 protected:
  using Then = std::function<void()>;
  using OnKey = std::function<void(const v1::GetKeyResponse*)>;     // null: it has failed
  using OnPage = std::function<void(const v1::ListKeysResponse*)>;  // likewise
  using OnAttempt = std::function<void(const Attempt&)>;

  void Get(const Table& table, v1::GetKeyRequest request, OnKey done);
  // Calls `on_page` for each page, and then `done`. A page that fails is the last one.
  void List(const Table& table, v1::ListKeysRequest request, OnPage on_page,
            std::function<void(bool is_whole)> done);
  Write* NewWrite(const Partition& partition, bool has_id);
  void AddPut(Write* write, const std::string& key, int32_t ttl_ms = 0);
  // Sends it once, to `address`.
  void Send(Write* write, const std::string& address, OnAttempt done);
  // Repeats one with an id while it has neither a result nor a mismatch. Sometimes it gives up.
  void Submit(Write* write, OnAttempt done);
  // Whether the brokers must still know its id when another attempt arrives.
  bool CanRepeat(const Write& write) const;

  void After(Duration wait_max, Then what);
  void AfterPause(Then what);
  virtual std::string ChooseBroker();
  Duration ChooseTimeout();
  void MaybeHold();
  template <class T>
  const T& AnyOf(const std::vector<T>& all) {
    return all[random_.Below(all.size())];
  }

  Chronicle& chronicle_;
  const int number_;
  std::map<std::string, Shown> known_;  // of the `write` table, by the latest answers

 private:
  struct Listing;
  void ListPage(const std::shared_ptr<Listing>& listing);
  Sight NewSight(Sight::Kind kind, const Partition& partition, const Moment& call) const;
  std::vector<Moment> MomentsOf(const Table& table) const;
  void Note(Sight sight);
  void NoteKey(const Table& table, const v1::GetKeyRequest& request,
               const v1::GetKeyResponse& response, const std::vector<Moment>& calls, bool is_final);
  void NotePage(Listing& listing, const v1::ListKeysResponse& page,
                const std::vector<Moment>& calls, bool is_final);
  void NoteAttempt(const Write& write, const Moment& call,
                   const absl::StatusOr<v1::WriteKeysResponse>& response, Attempt* attempt);
};

Shown ToShown(const v1::TableEntry& entry, bool has_value);

}  // namespace catamaran::sim::tables
