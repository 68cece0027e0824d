// How a follower handles a leader's appends and heartbeats (§5.3).
#include <algorithm>

#include "base/check.h"
#include "raft/core/encoding.h"
#include "raft/core/raft.h"

namespace catamaran::raft {
namespace {

// Properties of every correct leader's appends: entries have no gaps, terms don't fall, payloads
// can be read.
bool IsWellFormed(Term term, const AppendRequest& request) {
  if (request.previous.index < kNoIndex || request.commit < kNoIndex) return false;
  if (request.entries.size() > kAppendEntriesMax) return false;
  LogPosition at = request.previous;
  for (const Entry& entry : request.entries) {
    if (entry.index != at.index + 1 || entry.term < at.term) return false;
    if (entry.payload.size() > kEntryPayloadBytesMax) return false;
    if (entry.kind == EntryKind::kMembership && !DecodeMembership(entry.payload.view()).ok()) {
      return false;
    }
    at = {entry.term, entry.index};
  }
  return at.term <= term;
}

}  // namespace

LogPosition Raft::known_committed() const {
  const LogIndex index = std::max(commit_, committed_before_);
  return {*log_.TermAt(index), index};
}

// A leader of this term or a later one has all committed entries (§5.4.1). An earlier leader's log
// is right as far as it's committed. Voters that have forgotten a term can use it again, and then
// only the entries' contents differ.
bool Raft::IsFork(const Message& message) const {
  const LogPosition known = known_committed();
  const auto contradicts = [&](LogPosition theirs) {
    if (theirs.index > known.index) return theirs.term < known.term;
    const std::optional<Term> ours = log_.TermAt(theirs.index);
    return ours.has_value() ? *ours != theirs.term : theirs.term > log_.base().term;
  };
  if (const auto* chunk = std::get_if<SnapshotChunk>(&message.body)) {
    return contradicts(chunk->meta.last);
  }
  const auto* request = std::get_if<AppendRequest>(&message.body);
  if (request == nullptr || !IsWellFormed(message.term, *request)) return false;
  const auto counts = [&](LogIndex index) {
    return message.term >= term() || index <= request->commit;
  };
  if (counts(request->previous.index) && contradicts(request->previous)) return true;
  return std::any_of(request->entries.begin(), request->entries.end(), [&](const Entry& entry) {
    const LogPosition at{entry.term, entry.index};
    if (entry.index >= log_.first() && log_.Matches(at)) {
      const Entry& ours = log_.At(entry.index);
      if (ours.kind != entry.kind || ours.payload.view() != entry.payload.view()) return true;
    }
    return counts(entry.index) && contradicts(at);
  });
}

StepResult Raft::Handle(const ReplicaId& from, Term term, const AppendRequest& request) {
  if (role() == RoleName::kLeader || !IsWellFormed(term, request)) return StepResult::kMalformed;
  HearLeader(from);
  const LogIndex last_sent = request.previous.index + static_cast<int64_t>(request.entries.size());
  if (request.previous.index < commit_) {
    // A late or duplicate message: committed entries are known to match.
    SendTo(from, AppendReply{true, commit_});
    return StepResult::kTaken;
  }
  if (!log_.Matches(request.previous)) {
    SendTo(from, AppendReply{false, kNoIndex, request.previous.index,
                             log_.LastAtMost(request.previous.index, request.previous.term)});
    return StepResult::kTaken;
  }
  for (const Entry& entry : request.entries) {
    const std::optional<Term> here = log_.TermAt(entry.index);
    if (here == entry.term) continue;  // this entry matches, and later ones might, too
    if (here) TruncateLog(entry.index);
    AppendToLog(entry);
  }
  CommitTo(std::min(request.commit, last_sent));
  SendTo(from, AppendReply{true, last_sent});
  return StepResult::kTaken;
}

StepResult Raft::Handle(const ReplicaId& from, Term, const Heartbeat& request) {
  if (role() == RoleName::kLeader) return StepResult::kMalformed;
  HearLeader(from);
  // At most the index up to which this log is known to match the leader's.
  CommitTo(request.commit);
  if (request.round != 0) SendTo(from, HeartbeatReply{request.round});
  return StepResult::kTaken;
}

}  // namespace catamaran::raft
