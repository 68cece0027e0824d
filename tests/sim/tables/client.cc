#include "tests/sim/tables/client.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"

namespace catamaran::sim::tables {
namespace {

// The promise is two minutes. The rest is for cuts, pauses and holds on the way.
constexpr Duration kRepeatsWithin = std::chrono::seconds(70);
constexpr Duration kCallHoldMax = std::chrono::seconds(5);
constexpr int kLullStretch = 40;

}  // namespace

Shown ToShown(const v1::TableEntry& entry, bool has_value) {
  return {entry.key(),
          Shown::Kind::kValue,
          entry.version(),
          entry.token(),
          has_value ? std::optional(entry.value()) : std::nullopt,
          entry.ttl_ms()};
}

TableClient::TableClient(Chronicle* chronicle, const std::string& role, int number)
    : SimClient(chronicle->world, absl::StrCat(role, number), {}),
      chronicle_(*chronicle),
      number_(number) {}

void TableClient::After(Duration wait_max, Then what) {
  executor_->PostAt(Now() + Duration(random_.Between(0, wait_max.count())), std::move(what));
}

void TableClient::AfterPause(Then what) {
  if (chronicle_.plan.IsLull(chronicle_.Now()) && !random_.OneIn(kLullStretch))
    return After(chronicle_.plan.pause_max, [this, what] { AfterPause(what); });
  After(random_.OneIn(3) ? Duration(0) : chronicle_.plan.pause_max, std::move(what));
}

// Most calls avoid a deposed leader, so that its successor gets writes.
std::string TableClient::ChooseBroker() {
  const std::string address = AnyBroker();
  const int deposed = chronicle_.deposed_broker;
  return deposed != 0 && address == BrokerAddress(deposed) && !random_.OneIn(8) ? ChooseBroker()
                                                                                : address;
}

Duration TableClient::ChooseTimeout() {
  if (chronicle_.is_calm) return std::chrono::seconds(10);
  return std::chrono::milliseconds(random_.Between(5, random_.OneIn(8) ? 7'000 : 700));
}

void TableClient::MaybeHold() {
  if (chronicle_.is_calm || !random_.Chance(chronicle_.plan.hold_chance)) return;
  chronicle_.Count("call of a client held");
  world_.network->HoldNext(Duration(random_.Between(0, kCallHoldMax.count())),
                           /*answers=*/random_.OneIn(2));
}

Sight TableClient::NewSight(Sight::Kind kind, const Partition& partition,
                            const Moment& call) const {
  return {kind, number_, &partition, call, chronicle_.MomentOf(partition)};
}

std::vector<Moment> TableClient::MomentsOf(const Table& table) const {
  std::vector<Moment> moments;
  for (const Partition& partition : table.partitions)
    moments.push_back(chronicle_.MomentOf(partition));
  return moments;
}

void TableClient::Note(Sight sight) {
  std::string text = absl::StrCat(name_, " sees in ", sight.partition->name());
  for (const Shown& shown : sight.keys) {
    absl::StrAppend(&text, ", ", ToString(shown));
    if (sight.partition->table->takes_writes) known_[shown.key] = shown;
  }
  chronicle_.Say(text);
  chronicle_.sights.push_back(std::move(sight));
}

// ---- gets ----

void TableClient::Get(const Table& table, v1::GetKeyRequest request, OnKey done) {
  request.set_topic(table.topic->name);
  MaybeHold();
  carrier_->Call<v1::GetKeyResponse>(
      ChooseBroker(), Method::kGetKey, request,
      ChooseTimeout() + std::chrono::milliseconds(request.max_wait_ms()),
      [this, &table, request, done, calls = MomentsOf(table),
       is_final = chronicle_.is_final](const absl::StatusOr<v1::GetKeyResponse>& response) {
        if (response.ok()) {
          NoteKey(table, request, *response, calls, is_final);
          return done(&*response);
        }
        if (ReasonOf(response.status()) != Reason::kKeyAmbiguous) {
          chronicle_.OnError("GetKey", table, response.status());
          return done(nullptr);
        }
        chronicle_.Count("ambiguous key");
        const auto has_key = [&request](const Partition& partition) {
          return partition.copied < partition.now.end ||
                 absl::c_any_of(partition.log,
                                [&](const Committed& each) { return each.key == request.key(); });
        };
        if (absl::c_count_if(table.partitions, has_key) < 2)
          chronicle_.Violate("K3: " + request.key() + " is ambiguous, but in only one partition");
        done(nullptr);
      });
}

void TableClient::NoteKey(const Table& table, const v1::GetKeyRequest& request,
                          const v1::GetKeyResponse& response, const std::vector<Moment>& calls,
                          bool is_final) {
  chronicle_.Count(request.stale() ? "stale get" : "get");
  if (!response.holds().empty()) chronicle_.Count("get before an open transaction");
  if (response.misplaced()) chronicle_.Count("misplaced key found");
  if (request.has_after_version()) {
    const int64_t version = response.has_entry() ? response.entry().version() : -1;
    const bool is_same = version == request.after_version();
    chronicle_.Count(is_same ? "wait without a change" : "wait with a change");
    const Duration waited = chronicle_.Now() - calls.front().time;
    if (is_same && waited < chronicle_.plan.Shortest(request.max_wait_ms()))
      chronicle_.Violate("a get hasn't waited for a change: " + request.ShortDebugString());
  }
  for (const Partition& partition : table.partitions) {
    const bool is_searched = table.takes_writes
                                 ? absl::c_linear_search(partition.keys, request.key())
                                 : request.partitions().empty() ||
                                       absl::c_linear_search(request.partitions(), partition.index);
    Shown shown{request.key(), Shown::Kind::kNothing};
    if (response.has_entry() && response.entry().partition() == partition.index) {
      shown = ToShown(response.entry(), /*has_value=*/true);
    } else if (response.has_deleted_in() && response.deleted_in() == partition.index) {
      shown.kind = Shown::Kind::kTombstone;
    } else if (!is_searched) {
      continue;
    } else if (table.takes_writes) {
      shown.kind = Shown::Kind::kTombstoneOrNothing;
    }
    Sight sight =
        NewSight(Sight::Kind::kGet, partition, calls[static_cast<size_t>(partition.index)]);
    sight.is_stale = request.stale();
    sight.is_final = is_final;
    sight.keys = {std::move(shown)};
    Note(std::move(sight));
  }
}

// ---- lists ----

struct TableClient::Listing {
  const Table& table;
  v1::ListKeysRequest request;
  OnPage on_page;
  std::function<void(bool)> done;
  int32_t partition = -1;  // of the last page
  std::string last_key = {};
};

void TableClient::List(const Table& table, v1::ListKeysRequest request, OnPage on_page,
                       std::function<void(bool)> done) {
  request.set_topic(table.topic->name);
  ListPage(std::make_shared<Listing>(
      Listing{table, std::move(request), std::move(on_page), std::move(done)}));
}

void TableClient::ListPage(const std::shared_ptr<Listing>& listing) {
  MaybeHold();
  carrier_->Call<v1::ListKeysResponse>(
      ChooseBroker(), Method::kListKeys, listing->request, ChooseTimeout(),
      [this, listing, calls = MomentsOf(listing->table),
       is_final = chronicle_.is_final](const absl::StatusOr<v1::ListKeysResponse>& page) {
        if (!page.ok()) {
          chronicle_.OnError("ListKeys", listing->table, page.status());
          return listing->done(false);
        }
        NotePage(*listing, *page, calls, is_final);
        if (listing->on_page) listing->on_page(&*page);
        if (page->next_page_token().empty()) return listing->done(true);
        listing->request.set_page_token(page->next_page_token());
        ListPage(listing);
      });
}

void TableClient::NotePage(Listing& listing, const v1::ListKeysResponse& page,
                           const std::vector<Moment>& calls, bool is_final) {
  const Table& table = listing.table;
  const v1::ListKeysRequest& request = listing.request;
  chronicle_.Count(request.stale() ? "stale page" : "page");
  if (std::exchange(listing.partition, page.partition()) != page.partition())
    listing.last_key.clear();
  const Partition& partition = table.partitions.at(static_cast<size_t>(page.partition()));
  Sight sight =
      NewSight(Sight::Kind::kPage, partition, calls[static_cast<size_t>(partition.index)]);
  sight.is_stale = request.stale();
  sight.is_final = is_final;
  sight.position = page.offset();
  // A full page says nothing about the keys after its last one.
  const bool is_full = page.entries_size() == request.page_size() && request.page_size() > 0;
  int next = 0;
  for (const std::string& key : table.keys) {
    if (!key.starts_with(request.prefix()) || key <= listing.last_key) continue;
    if (is_full && next == page.entries_size()) break;
    if (next < page.entries_size() && page.entries(next).key() == key) {
      sight.keys.push_back(ToShown(page.entries(next++), !request.keys_only()));
    } else if (!table.takes_writes || absl::c_linear_search(partition.keys, key)) {
      sight.keys.push_back({key});
    }
  }
  if (next < page.entries_size())
    chronicle_.Violate("K3: a page has a key that doesn't belong there: " +
                       page.entries(next).key());
  if (next > 0) listing.last_key = page.entries(next - 1).key();
  const int64_t limit = table.takes_writes ? chronicle_.plan.write_table_bytes : 0;
  if (limit > 0 && page.partition_bytes() > limit)
    chronicle_.Violate(partition.name() + " has grown past its table.bytes");
  Note(std::move(sight));
}

// ---- writes ----

Write* TableClient::NewWrite(const Partition& partition, bool has_id) {
  Write& write =
      chronicle_.writes.emplace_back(Write{std::ssize(chronicle_.writes), number_, &partition});
  write.request.set_topic(partition.table->topic->name);
  if (has_id) write.request.set_request_id(absl::StrCat("w", write.number));
  if (random_.OneIn(6)) write.request.set_timeout_ms(static_cast<int32_t>(random_.Between(1, 300)));
  return &write;
}

void TableClient::AddPut(Write* write, const std::string& key, int32_t ttl_ms) {
  v1::KeyChange* const change = write->request.add_changes();
  change->set_key(key);
  change->set_value(chronicle_.NewValue(write->number, random_));
  change->set_ttl_ms(ttl_ms);
}

void TableClient::Send(Write* write, const std::string& address, OnAttempt done) {
  Attempt* const attempt = &write->attempts.emplace_back(Attempt{chronicle_.Now()});
  chronicle_.Say(absl::StrCat(name_, " sends write ", write->number, " to ", address));
  MaybeHold();
  carrier_->Call<v1::WriteKeysResponse>(
      address, Method::kWriteKeys, write->request, ChooseTimeout(),
      [this, write, attempt, done, call = chronicle_.MomentOf(*write->partition)](
          const absl::StatusOr<v1::WriteKeysResponse>& response) {
        NoteAttempt(*write, call, response, attempt);
        done(*attempt);
      });
}

void TableClient::NoteAttempt(const Write& write, const Moment& call,
                              const absl::StatusOr<v1::WriteKeysResponse>& response,
                              Attempt* attempt) {
  const absl::Status& status = response.status();
  attempt->answer = chronicle_.MomentOf(*write.partition);
  chronicle_.Say(absl::StrCat("write ", write.number, " gets ", std::string(status.message())));
  if (response.ok()) {
    attempt->result = Attempt::Result::kStored;
    attempt->response = *response;
    chronicle_.Count(response->duplicate() ? "write answered as a duplicate" : "write stored");
    for (int i = 0; i < response->results_size(); ++i) {
      const std::string& key = write.request.changes(i).key();
      known_[key] = {key, Shown::Kind::kValue, response->results(i).version(),
                     response->results(i).token()};
    }
  } else if (ReasonOf(status) == Reason::kVersionMismatch) {
    attempt->result = Attempt::Result::kMismatch;
    attempt->failed_condition = NumberIn(status, "condition");
    chronicle_.Count("mismatch");
    const auto index = static_cast<int>(attempt->failed_condition);
    if (index < 0 || index >= write.request.conditions_size())
      return chronicle_.Violate("K2: a mismatch names no condition: " + status.ToString());
    const int64_t version = NumberIn(status, "version");
    attempt->failed_key = {write.request.conditions(index).key(),
                           version < 0 ? Shown::Kind::kTombstoneOrNothing : Shown::Kind::kValue,
                           version, NumberIn(status, "token")};
    Sight sight = NewSight(Sight::Kind::kMismatch, *write.partition, call);
    sight.keys = {attempt->failed_key};
    sight.refused = &write;
    Note(std::move(sight));
  } else {
    chronicle_.OnError("WriteKeys", *write.partition->table, status);
    if (GetErrorDetail(status).has_value() && OutcomeOf(status) == Outcome::kRejected)
      attempt->result = Attempt::Result::kRejected;
  }
}

bool TableClient::CanRepeat(const Write& write) const {
  return !write.request.request_id().empty() &&
         chronicle_.Now() < write.attempts.front().call + kRepeatsWithin;
}

void TableClient::Submit(Write* write, OnAttempt done) {
  Send(write, ChooseBroker(), [this, write, done](const Attempt& attempt) {
    using enum Attempt::Result;
    const bool is_open = attempt.result == kUnknown || attempt.result == kRejected;
    if (!is_open || !CanRepeat(*write) || random_.OneIn(attempt.result == kUnknown ? 12 : 4))
      return done(attempt);
    After(std::chrono::milliseconds(200), [this, write, done] { Submit(write, done); });
  });
}

}  // namespace catamaran::sim::tables
