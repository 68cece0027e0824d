// A producer that uses ProduceSession with notices, as the libraries do. It notes all that brokers
// have told it, and compares that with the topic in the end. Violations fail the running test.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/batch/batch.h"
#include "base/error.h"
#include "base/random.h"
#include "tests/sim/session_stream.h"

namespace catamaran::sim {

// A record's value is "NUMBER STREAM ", so the log shows which attempt stored it.
class SessionProducer {
 public:
  static constexpr size_t kBatchBytesMax = 4'000;  // the topic's max.message.bytes
  static constexpr size_t kUnansweredMax = 40;
  static constexpr Duration kSilenceMax = std::chrono::seconds(5);

  SessionProducer(std::string topic, Random random, bool unordered)
      : topic_(std::move(topic)), unordered_(unordered), random_(random) {}

  // Adds a message of a few records, unless many have no answer.
  void Produce() {
    if (messages_.size() >= kUnansweredMax || partition_count_ == 0) return;
    Message& message = messages_.emplace_back();
    if (random_.OneIn(3) || unordered_)
      message.partition = random_.Below(static_cast<uint64_t>(partition_count_));
    for (int64_t left = random_.OneIn(2) ? 1 : random_.Between(2, 5); left > 0; --left) {
      message.numbers.push_back(records_.size());
      records_.push_back({.has_key = random_.OneIn(2), .is_too_large = random_.OneIn(150)});
    }
  }

  void Connect(SimBroker* broker, MonotonicTime now) {
    v1::ProduceSessionRequest::Open open;
    open.set_topic(topic_);
    open.set_notices(true);
    open.set_unordered(unordered_);
    if (resume_.has_value()) *open.mutable_resume() = *resume_;
    stream_ = SessionStream::Open(broker, std::move(open));
    ++stream_number_;
    heard_at_ = now;
  }

  // Takes the responses and writes what it can. Afterwards stream() might be null.
  void Step(MonotonicTime now) {
    if (stream_ == nullptr) return;
    while (const auto response = stream_->Take()) {
      heard_at_ = now;
      OnResponse(*response);
    }
    if (stream_->status().has_value()) return OnEnd(*stream_->status());
    if (now - heard_at_ > kSilenceMax) return Abandon();
    while (is_open_ && written_ < messages_.size()) WriteNext();
  }
  // The broker doesn't notice, and might go on with what was written.
  void Abandon() { OnEnd(absl::CancelledError()); }

  // `partitions`: the values in each partition of the topic with the id `topic_id`.
  void Check(const std::string& topic_id,
             const std::vector<std::vector<std::string>>& partitions) const {
    ASSERT_FALSE(lost_topics_.contains(topic_id)) << "a session was lost though its topic exists";
    std::map<size_t, Place> found;
    for (size_t partition = 0; partition < partitions.size(); ++partition) {
      std::optional<size_t> previous;
      for (size_t offset = 0; offset < partitions[partition].size(); ++offset) {
        const std::string& value = partitions[partition][offset];
        const size_t number = std::stoul(value);
        const Place place = {static_cast<int32_t>(partition), static_cast<int64_t>(offset)};
        ASSERT_TRUE(found.emplace(number, place).second) << "stored twice: " << value;
        ASSERT_LT(std::exchange(previous, number), number) << "out of order: " << value;
        ASSERT_FALSE(not_stored_.contains(value)) << "stored though denied: " << value;
        ASSERT_FALSE(records_[number].was_given_up) << "stored though given up: " << value;
      }
    }
    for (size_t number = 0; number < records_.size(); ++number) {
      const Record& record = records_[number];
      if (record.topic_id != topic_id) continue;
      ASSERT_TRUE(found.contains(number)) << "acknowledged and lost: " << number;
      ASSERT_EQ(found[number].first, record.place.first) << number;
      ASSERT_TRUE(record.place.second < 0 || found[number] == record.place) << number;
    }
  }

  const std::shared_ptr<SessionStream>& stream() const { return stream_; }
  bool is_idle() const { return is_open_ && messages_.empty(); }
  int32_t partition_count() const { return partition_count_; }
  std::string topic_id() const { return resume_.has_value() ? resume_->topic_id() : ""; }
  // The kinds of things that have happened.
  const std::set<std::string>& seen() const { return seen_; }

 private:
  using Place = std::pair<int32_t, int64_t>;  // partition and offset
  struct Record {
    bool has_key = false;
    bool is_too_large = false;
    bool was_given_up = false;
    std::string topic_id;  // once it's acknowledged
    Place place;
  };
  struct Message {
    std::vector<size_t> numbers;
    std::optional<int32_t> partition;
    int32_t partition_count = 0;  // 0: it was never written
    bool in_doubt = false;
    int64_t id = 0;  // on the stream that it was last written to
  };

  std::string ValueOf(size_t number) const {
    return absl::StrCat(number, " ", stream_number_, " ",
                        std::string(records_[number].is_too_large ? kBatchBytesMax : 0, 'x'));
  }

  void WriteNext() {
    Message& message = messages_[written_++];
    message.id = next_id_++;
    if (unordered_) message.partition = message.partition.value_or(0);
    if (message.partition_count == 0) message.partition_count = partition_count_;
    v1::ProduceSessionRequest::Send send;
    send.set_message_id(message.id);
    send.set_partition_count(message.partition_count);
    if (message.partition.has_value()) send.set_partition(*message.partition);
    for (const size_t number : message.numbers) {
      v1::Record* record = send.add_records();
      record->set_value(ValueOf(number));
      if (records_[number].has_key) record->set_key(absl::StrCat(number));
    }
    stream_->Write(std::move(send));
  }

  void OnResponse(const v1::ProduceSessionResponse& response) {
    ASSERT_FALSE(end_.has_value()) << "a response after `end`";
    ASSERT_EQ(response.message_id() == -1, !std::exchange(has_opened_, true));
    ASSERT_GT(response.partition_count(), 0);
    partition_count_ = std::max(partition_count_, response.partition_count());
    if (response.has_end()) end_ = response.end();
    if (response.message_id() == -2) return;
    if (response.message_id() == -1) {
      is_open_ = true;
      next_id_ = response.resume().next_message_id();
    }
    if (response.message_id() >= 0) OnAnswer(response);
    resume_ = response.resume();
  }

  void OnAnswer(const v1::ProduceSessionResponse& answer) {
    // An answer is for the first message, or in an unordered session the first of its partition.
    const auto first = absl::c_find_if(messages_, [&](const Message& each) {
      return !unordered_ || each.partition == answer.results(0).partition();
    });
    ASSERT_LT(static_cast<size_t>(first - messages_.begin()), written_);
    ASSERT_EQ(answer.message_id(), first->id);
    if (first != messages_.begin()) seen_.insert("overtaken");
    const Message message = *first;
    messages_.erase(first);
    --written_;
    for (const auto& result : answer.results()) {
      std::vector<size_t> numbers;
      for (const int32_t index : result.record_indexes()) {
        numbers.push_back(message.numbers.at(static_cast<size_t>(index)));
      }
      if (result.has_error()) {
        ASSERT_EQ(result.error().reason(), "RECORD_TOO_LARGE") << result.error().message();
        OnTooLarge(numbers, result.partition(), message.partition_count);
        continue;
      }
      int64_t offset = result.receipt().base_offset();
      if (result.receipt().duplicate()) seen_.insert(offset < 0 ? "forgotten" : "duplicate");
      for (const size_t number : numbers) {
        records_[number].topic_id = topic_id();
        records_[number].place = {result.partition(), offset < 0 ? offset : offset++};
        if (message.partition.has_value() || !records_[number].has_key) continue;
        ASSERT_EQ(PartitionForKey(absl::StrCat(number), message.partition_count).value(),
                  result.partition());
      }
    }
  }

  // Sends the other records again, before all later ones.
  void OnTooLarge(const std::vector<size_t>& numbers, int32_t partition, int32_t count) {
    seen_.insert("too large");
    is_open_ = false;
    Message rest = {.partition = partition, .partition_count = count};
    for (const size_t number : numbers) {
      not_stored_.insert(ValueOf(number));
      records_[number].was_given_up = records_[number].is_too_large;
      if (!records_[number].is_too_large) rest.numbers.push_back(number);
    }
    if (!rest.numbers.empty()) retries_.push_back(std::move(rest));
  }

  void OnEnd(absl::Status status) {
    const bool by_broker = status.ok() || GetErrorDetail(status).has_value();
    EXPECT_TRUE(!by_broker || end_.has_value() == has_opened_) << status;
    NoteDoubts();
    messages_.insert(messages_.begin(), retries_.begin(), retries_.end());
    retries_.clear();
    // In an unordered session, earlier messages of other partitions can still be there.
    absl::c_stable_sort(messages_, [](const Message& a, const Message& b) {
      return a.numbers.front() < b.numbers.front();
    });
    if (by_broker && !status.ok()) OnError(status);
    // As after a delivery timeout. Their ids and sequences go to other records.
    while (!messages_.empty() && !messages_.back().in_doubt && random_.OneIn(2)) {
      for (const size_t number : messages_.back().numbers) records_[number].was_given_up = true;
      messages_.pop_back();
    }
    stream_ = nullptr;
    end_.reset();
    written_ = 0;
    is_open_ = has_opened_ = false;
  }

  void NoteDoubts() {
    if (end_.has_value() && end_->use_another_broker()) seen_.insert("use another broker");
    for (size_t i = 0; i < written_; ++i) {
      if (!end_.has_value() || absl::c_count(end_->maybe_stored(), messages_[i].id) > 0) {
        if (end_.has_value()) seen_.insert("maybe stored");
        messages_[i].in_doubt = true;
        continue;
      }
      seen_.insert("not stored");
      for (const size_t number : messages_[i].numbers) not_stored_.insert(ValueOf(number));
    }
  }

  void OnError(const absl::Status& status) {
    const Reason reason = ReasonOf(status);
    if (IsRetriable(reason) || OutcomeOf(reason) == Outcome::kUnknown) return;
    ASSERT_TRUE(reason == Reason::kUnknownTopic || reason == Reason::kVersionMismatch) << status;
    if (has_opened_ || !resume_.has_value()) return;
    seen_.insert("new session");
    lost_topics_.insert(topic_id());
    std::erase_if(messages_, [](const Message& message) { return message.in_doubt; });
    for (Message& message : messages_) message = {.numbers = message.numbers};
    resume_.reset();
    partition_count_ = 0;
  }

  const std::string topic_;
  const bool unordered_;
  Random random_;
  std::vector<Record> records_;        // by number
  std::set<std::string> not_stored_;   // values
  std::set<std::string> lost_topics_;  // the ids of those whose sessions weren't resumed
  std::set<std::string> seen_;

  std::optional<v1::ProduceSessionResume> resume_;
  int32_t partition_count_ = 0;
  std::deque<Message> messages_;  // without an answer
  std::vector<Message> retries_;

  std::shared_ptr<SessionStream> stream_;
  int stream_number_ = 0;
  size_t written_ = 0;  // of `messages_`, to this stream
  int64_t next_id_ = 0;
  bool has_opened_ = false;
  bool is_open_ = false;
  std::optional<v1::ProduceSessionResponse::End> end_;
  MonotonicTime heard_at_;
};

}  // namespace catamaran::sim
