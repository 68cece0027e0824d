// What `produce` and `bench produce` share.
#pragma once

#include "client/cli/command/command.h"
#include "client/producer.h"

namespace catamaran::cli {

class SendingCommand : public Command {
 protected:
  void DefinePartition(Flags& flags, const std::string& about);
  void DefineSending(Flags& flags);
  // Sets admin_ and described_. Checks the topic and the partition, so that the user learns of a
  // misspelled one before anything is typed or read.
  absl::Status OpenTopic();
  // OpenTopic, and then sets producer_ in place of admin_.
  absl::Status OpenProducer();

  std::string topic_;
  client::TopicDescription described_;
  std::optional<int32_t> partition_;
  client::ProducerOptions options_;  // on_batch moves into the producer
  std::unique_ptr<client::Producer> producer_;
};

}  // namespace catamaran::cli
