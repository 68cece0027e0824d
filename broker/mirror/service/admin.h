// What operators do with mirrors, in plain values. A front reaches these operations only through
// MirrorInspection::Begin and MirrorChange::Begin, which check the caller's right. So no front can
// forget it.
#pragma once

#include "broker/mirror/service/changes.h"
#include "broker/mirror/service/mirrors.h"
#include "broker/mirror/verdict.h"
#include "broker/service/admin/audited.h"

namespace catamaran::broker::mirror {

// As SourceSelection in mirror_service.proto: names and patterns that aren't validated yet.
struct SelectedNames {
  std::vector<std::string> topics;
  std::vector<std::string> groups;
  std::vector<std::string> subjects;
  bool acls = false;
  bool no_groups = false;
  bool no_subjects = false;
  bool subjects_are_default = false;  // as in Selection. WithDefaults sets it
};
// For a check, a preview or a creation: fills the empty lists of groups and subjects.
SelectedNames WithDefaults(SelectedNames selected, const std::string& source,
                           const metadata::MetadataImage& image);
// kInvalidArgument, kLimitExceeded.
absl::StatusOr<Selection> SelectionOf(const SelectedNames& selected);

// These three are as their requests in mirror_service.proto. nullopt: the field isn't set.
struct NewMirror {
  std::string source;
  SelectedNames selection;
  int64_t bytes_per_second = 0;
  std::optional<TimestampMs> from;
  bool adopts = false;
};
struct MirrorUpdate {
  std::string source;
  std::optional<SelectedNames> selection;
  std::optional<int64_t> bytes_per_second;
  std::optional<bool> is_paused;
  std::optional<bool> adopts;
};
struct ResumeRequest {
  std::string source;
  std::string topic;
  Consent consent;
  std::optional<bool> follows_deletions;
};

// What this cluster has for the copy of a source.
struct RoomForCopy {
  int32_t replication_factor = 1;     // of new topics
  std::optional<int64_t> free_bytes;  // on this broker's disk
  bool has_mirror = false;            // so a part of the copy can be on the disks already
};

struct DescribedMirrors {
  metadata::ImageRef image;
  std::vector<std::pair<metadata::Mirror, MirrorReport>> mirrors;  // sorted by name
};

// One call that changes nothing, by a caller who can alter the cluster. Reading needs that right,
// too, since it uses the source's credentials or shows what they can see.
//
// A small value that the call's handler owns and can copy to any thread. The context must outlive
// it. A method that takes a reply calls it exactly once, on any thread, perhaps before it returns.
class MirrorInspection {
 public:
  static absl::StatusOr<MirrorInspection> Begin(const ServiceContext* context,
                                                const CallContext& call);

  // All mirrors if `source` is empty. Otherwise `topic` must be empty or one of that mirror's.
  void Describe(std::string source, std::string topic, Reply<DescribedMirrors> reply) const;
  // The other brokers that must check a source, too: none for a forwarded call.
  std::vector<BrokerId> OtherCheckers() const;
  // Checks the source from this broker. `source` has passed CheckSourceName.
  void CheckHere(const std::string& source, const Selection& selection,
                 std::function<void(Verdict)> done) const;
  RoomForCopy RoomFor(const std::string& source) const;
  // The plan's commands add all ACLs that a mirror with this selection would copy.
  void PreviewAcls(const std::string& source, SelectedNames selection, Reply<AclPlan> reply) const;
  // The broker that runs a comparison: the leader of the partition, or the controller if `topic` is
  // empty. Sets the request's partition.
  absl::StatusOr<BrokerId> FindVerifier(const std::string& source, const std::string& topic,
                                        PartitionIndex partition, VerifyRequest* request) const;
  // On the broker that FindVerifier has named.
  void Verify(std::string source, VerifyRequest request, Reply<VerifyResult> reply) const;

 private:
  MirrorInspection(const ServiceContext* context, CallContext call)
      : context_(context), call_(std::move(call)) {}

  const ServiceContext* context_;
  CallContext call_;
};

// One call that changes a mirror. It exists only after the caller's right was checked, and it holds
// metadata that was current then: another broker might have made the last change. Its commands name
// the revision that they were planned for, so the controller rejects them after a concurrent
// change.
//
// It's a small value like MirrorInspection, with the same rules for threads and replies.
class MirrorChange {
 public:
  // Calls serve(change, reply) on the pool, or else replies with an error. The broker that the
  // client has called writes `action`, `detail` and the call's outcome to its audit log.
  template <class Response, class Serve>
  static void Begin(const ServiceContext* context, const CallContext& call, std::string_view action,
                    const std::string& detail, Reply<Response> reply, Serve serve) {
    if (const absl::Status allowed = Authorize(*context, call); !allowed.ok())
      return reply(allowed);
    if (!call.forwarded) {
      reply =
          Audited(context->security.audit, call.caller,
                  {{action, "cluster", "", detail.substr(0, kAuditedBytesMax)}}, std::move(reply));
    }
    WhenCurrent(context, call,
                [reply = std::move(reply),
                 serve = std::move(serve)](const absl::StatusOr<MirrorChange>& change) mutable {
                  change.ok() ? serve(*change, std::move(reply)) : reply(change.status());
                });
  }

  // Has all brokers check the source, and replies with its cluster id if all checks have passed.
  using CheckEverywhere = absl::AnyInvocable<void(Reply<std::optional<std::string>>)>;
  // False: the check has failed. Repeating a creation succeeds without a check.
  void Create(NewMirror request, CheckEverywhere check, Reply<bool> reply) const;
  // Both reply whether something has changed.
  void Update(const MirrorUpdate& request, Reply<bool> reply) const;
  void Delete(const std::string& source, Reply<bool> reply) const;
  // Replies with the number of partitions that were resumed.
  void Resume(const ResumeRequest& request, Reply<size_t> reply) const;

  // Promote and Return run only on this broker (Router::AtController).
  BrokerId controller() const { return image_->controller(); }
  void Promote(const std::string& source, PromotionRequest request,
               Reply<PromotionResult> reply) const;
  // A request without groups takes all groups along.
  void Return(const std::string& source, ReturnRequest request, Reply<ReturnResult> reply) const;

 private:
  static constexpr size_t kAuditedBytesMax = 1'000;

  MirrorChange(const ServiceContext* context, Caller caller, metadata::ImageRef image)
      : context_(context), caller_(std::move(caller)), image_(std::move(image)) {}

  // Submits a new mirror, without its subjects if the source's file names no registry.
  void CreateByRegistry(metadata::Mirror state, Reply<bool> reply) const;
  static absl::Status Authorize(const ServiceContext& context, const CallContext& call);
  static void WhenCurrent(const ServiceContext* context, const CallContext& call,
                          Reply<MirrorChange> then);
  // Replies with `value` once all commands are committed.
  template <class Value>
  void Submit(Commands commands, Value value, Reply<Value> reply) const;

  const ServiceContext* context_;
  Caller caller_;
  metadata::ImageRef image_;
};

}  // namespace catamaran::broker::mirror
