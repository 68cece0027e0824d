// Who has set up a queue's dead letters is stored among its settings. No client can list or set
// it (broker/queue/service/author.h).
#pragma once

namespace catamaran::metadata {

inline constexpr char kDeadLetterAuthorName[] = "errors.deadletterqueue.author";

}  // namespace catamaran::metadata
