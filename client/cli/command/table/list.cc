#include "base/batch/batch.h"
#include "catamaran/v1/consumer_service.pb.h"
#include "client/cli/command/table/table_command.h"
#include "client/cli/table/key_report.h"

namespace catamaran::cli {

class TableList : public TableCommand {
  // How far a watch has read a partition.
  struct Cursor {
    int64_t position = 0;
    std::optional<int32_t> epoch = {};  // of the record before it
    int64_t tombstones_from = 0;        // as the list had it
    int64_t log_start = 0;              // the view has no key below it
  };
  struct Listing {
    std::string topic_id;
    std::vector<KeyEvent> entries;
    std::map<int32_t, Cursor> cursors;
    std::vector<v1::TableHold> holds;
  };

  void Define(Flags& flags) override {
    flags.Help(
        "List the keys of a table with their values, sorted within each partition. Exit code 8 if "
        "a transaction that stays open for the whole --timeout might hide changes",
        "  catamaran table list config\n"
        "  catamaran table list members --prefix worker- --keys-only -o name\n"
        "  catamaran table list config --watch -o json");
    DefineTable(flags);
    flags.Plain("--prefix", "TEXT", &prefix_, "Only keys that begin with this text");
    flags.Switch("--keys-only", &keys_only_, "Leave out the values");
    const Flag watch =
        flags.Switch("--watch", &watch_,
                     "Print a line for each key, and then one for each change. It misses no last "
                     "value and no deletion");
    flags
        .Switch("--stale", &stale_,
                "Also works without a metadata quorum, and waits for no open transaction, but the "
                "keys can be outdated")
        .Excludes({watch});
  }

  Outcome Run() override {
    if (watch_) return Watch();
    CATAMARAN_ASSIGN_OR_RETURN(Listing listing, List());
    bool is_complete = true;
    if (!listing.holds.empty() && !stale_) {
      std::vector<PartitionIndex> held;
      for (const v1::TableHold& hold : listing.holds) held.emplace_back(hold.partition());
      CATAMARAN_ASSIGN_OR_RETURN(is_complete, AwaitHolds(held));
      CATAMARAN_ASSIGN_OR_RETURN(listing, List());
      if (is_complete) listing.holds.clear();  // they have begun after this command
    }
    WarnOfHolds(listing);
    return Show(KeysReport(listing.entries, keys_only_, global_.output),
                is_complete ? ExitCode::kOk : ExitCode::kPartial);
  }

  void WarnOfHolds(const Listing& listing) {
    for (size_t i = 0; i < std::min(listing.holds.size(), kHoldsShownMax); ++i)
      WarnOfHold(listing.holds[i]);
  }

  absl::StatusOr<Listing> List() {
    v1::ListKeysRequest request;
    request.set_topic(table_);
    request.set_prefix(prefix_);
    request.set_page_size(kPageSize);
    request.set_stale(stale_);
    request.set_keys_only(keys_only_ || global_.output == OutputFormat::kName);
    Listing listing;
    do {
      CATAMARAN_ASSIGN_OR_RETURN(auto page, admin_->Call<v1::ListKeysResponse>(request));
      const Cursor cursor{.position = page.offset(), .tombstones_from = page.tombstones_from()};
      const bool is_first = listing.cursors.emplace(page.partition(), cursor).second;
      if (is_first && page.has_hold()) listing.holds.push_back(page.hold());
      if (page.misplaced_keys() > 0) WarnOfMisplacedKeys(page.partition());
      for (v1::TableEntry& entry : *page.mutable_entries())
        listing.entries.push_back(EventOf(std::move(entry)));
      listing.topic_id = page.topic_id();
      request.set_topic_id(page.topic_id());
      request.set_page_token(page.next_page_token());
    } while (!request.page_token().empty());
    return listing;
  }

  void WarnOfMisplacedKeys(int32_t partition) {
    if (std::exchange(warned_of_places_, true)) return;
    console_->Warn(Cat("Partition ", Printable(table_), "-", partition,
                       " has keys that murmur2 places in another one. So the list can have a key "
                       "twice, or an outdated or deleted one. catamaran table get checks a key."));
  }

  Outcome Watch() {
    CATAMARAN_RETURN_IF_ERROR(StartOver());
    while (!console_->out_broken()) {
      const absl::Status status = must_list_ ? StartOver() : ReadChanges();
      const Reason reason = ReasonOf(status);
      if (status.ok()) {
        trouble_.reset();
      } else if (reason == Reason::kTopicIdMismatch || reason == Reason::kUnknownPartition) {
        must_list_ = true;  // StartOver says why
        WaitInterruptible(kLookAgainAfter);
      } else {
        CATAMARAN_RETURN_IF_ERROR(WaitOut(status));
      }
    }
    return ExitCode::kOk;
  }

  // Lists the table, and prints how it differs from all that was printed.
  absl::Status StartOver() {
    CATAMARAN_ASSIGN_OR_RETURN(Listing listing, List());
    WarnOfHolds(listing);
    if (!topic_id_.empty() && listing.topic_id != topic_id_) {
      console_->Warn(Cat("Table ", Printable(table_),
                         " was recreated. Its versions and tokens start over. The differences "
                         "follow."));
    }
    topic_id_ = listing.topic_id;
    cursors_ = std::move(listing.cursors);
    must_list_ = false;
    describe_at_ = MonotonicTime();
    PrintEvents(view_.Replace(std::move(listing.entries)), keys_only_);
    return absl::OkStatus();
  }

  void ListAgain(std::string_view why) {
    console_->Warn(Cat(why, " The table is listed again, and the differences follow."));
    must_list_ = true;
    WaitInterruptible(kLookAgainAfter);
  }

  // A Fetch doesn't tell of new partitions.
  absl::Status CheckTopic() {
    CATAMARAN_ASSIGN_OR_RETURN(const auto topic, admin_->DescribeTopic(table_));
    describe_at_ = SystemClock().Now() + kDescribeEvery;
    takes_writes_ = false;
    for (const client::ConfigValue& setting : topic.configs) {
      takes_writes_ |= setting.name == "table" && setting.value == "write";
      must_list_ |= setting.name == "table" && setting.value == "off";  // which then fails
    }
    if (topic.topic_id.uuid.ToBytes() != topic_id_) {
      return MakeError(Reason::kTopicIdMismatch, "The topic was recreated.");
    }
    if (topic.partitions.size() > cursors_.size())
      ListAgain(Cat("Table ", Printable(table_), " has got more partitions."));
    return absl::OkStatus();
  }

  // A Fetch waits for one partition. So with several, one call first asks which have news.
  absl::Status ReadChanges() {
    if (SystemClock().Now() >= describe_at_) return CheckTopic();
    if (cursors_.size() == 1) return Read(cursors_.begin()->first, WatchWaitMs());
    std::vector<PartitionIndex> partitions;
    for (const auto& [partition, cursor] : cursors_) partitions.emplace_back(partition);
    CATAMARAN_ASSIGN_OR_RETURN(
        const std::vector<PartitionBounds> bounds,
        LookUpBounds(admin_.get(), table_, partitions, client::IsolationLevel::kReadCommitted));
    bool has_advanced = false;
    for (size_t i = 0; i < partitions.size() && !must_list_; ++i) {
      const Cursor& cursor = cursors_.at(partitions[i].value());
      const int64_t before = cursor.position;
      if (bounds[i].end.value() == before && bounds[i].start.value() <= cursor.log_start) continue;
      CATAMARAN_RETURN_IF_ERROR(Read(partitions[i].value(), /*wait_ms=*/0));
      has_advanced |= cursor.position > before;
    }
    if (!has_advanced) WaitInterruptible(kLookAgainAfter);
    return absl::OkStatus();
  }

  absl::Status Read(int32_t partition, int32_t wait_ms) {
    Cursor& cursor = cursors_.at(partition);
    v1::FetchRequest request;
    request.set_topic(table_);
    request.set_topic_id(topic_id_);
    request.set_partition(partition);
    request.set_offset(cursor.position);
    request.set_max_records(kPageSize);
    request.set_max_wait_ms(wait_ms);
    if (cursor.epoch.has_value()) request.set_last_read_epoch(*cursor.epoch);
    const auto response = admin_->Call<v1::FetchResponse>(request);
    const std::string name = Cat("Partition ", Printable(table_), "-", partition);
    if (ReasonOf(response.status()) == Reason::kOffsetOutOfRange) {
      ListAgain(Cat(name, NumberIn(response.status(), "log_start") > cursor.position
                              ? " has deleted records before they were read."
                              : " has lost records that were read, so versions can repeat."));
      return absl::OkStatus();
    }
    CATAMARAN_RETURN_IF_ERROR(response.status());
    if (response->tombstones_from() > std::max(cursor.position, cursor.tombstones_from)) {
      ListAgain(Cat(name, " has removed tombstones before they were read."));
      return absl::OkStatus();
    }
    PrintEvents(NewsIn(*response, partition), keys_only_);
    cursor.position = response->next_offset();
    if (response->has_next_offset_epoch()) cursor.epoch = response->next_offset_epoch();
    // Before the end, a key's next record might still come.
    const int64_t end = response->last_stable_offset();
    if (response->log_start_offset() > cursor.log_start && end >= 0 && cursor.position >= end) {
      cursor.log_start = response->log_start_offset();
      PrintEvents(view_.DropBelow(partition, cursor.log_start), keys_only_);
    }
    return absl::OkStatus();
  }

  std::vector<KeyEvent> NewsIn(const v1::FetchResponse& response, int32_t partition) {
    std::vector<KeyEvent> news;
    for (const v1::StoredRecord& record : response.records()) {
      if (!record.has_key() || !record.key().starts_with(prefix_)) continue;
      if (PartitionForKey(record.key(), static_cast<int32_t>(cursors_.size())).value() != partition)
        WarnOfMisplacedKeys(partition);
      KeyEvent event = EventOfRecord(record, partition);
      if (view_.Apply(event)) news.push_back(std::move(event));
    }
    return news;
  }

  // As a list would show it. docs/formats.md has the headers.
  KeyEvent EventOfRecord(const v1::StoredRecord& record, int32_t partition) const {
    KeyEvent event{record.key(), std::nullopt, partition, record.offset(), record.timestamp_ms()};
    if (!record.has_value()) return event;
    event.value = keys_only_ || global_.output == OutputFormat::kName ? "" : record.value();
    event.token = record.offset();
    if (!takes_writes_) return event;
    for (const v1::RecordHeader& header : record.headers()) {
      if (header.key() == "catamaran.token")
        event.token = ParseInt64(header.value()).value_or(record.offset());
      if (header.key() == "catamaran.ttl-ms")
        event.ttl_ms = ParseNumber<int32_t>(header.value()).value_or(0);
    }
    return event;
  }

  static constexpr int32_t kPageSize = 5'000;
  static constexpr size_t kHoldsShownMax = 5;
  static constexpr Duration kDescribeEvery = std::chrono::seconds(1);

  std::string prefix_;
  bool keys_only_ = false;
  bool watch_ = false;
  bool stale_ = false;
  bool warned_of_places_ = false;
  // Of a watch.
  KeyView view_;
  std::string topic_id_;
  std::map<int32_t, Cursor> cursors_;
  bool must_list_ = false;
  bool takes_writes_ = false;  // otherwise producers choose the headers, which then mean nothing
  MonotonicTime describe_at_;
};

template std::unique_ptr<Command> New<TableList>();

}  // namespace catamaran::cli
