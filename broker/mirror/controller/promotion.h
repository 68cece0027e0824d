// One attempt to promote topics. Nothing is stored about it before the command, so any obstacle or
// failure ends it, and the next attempt begins again.
//
//   clean:   list copied groups, survey, copy schemas and wait, survey, compare, store offsets,
//            command, await seals, check the ends, release schemas
//   forced:  command, await seals, store starts, release schemas
#pragma once

#include "broker/mirror/controller/controller_context.h"
#include "broker/mirror/controller/obstacles.h"

namespace catamaran::broker::mirror {

// For so long, the source's ends and offsets must be unchanged.
inline constexpr Duration kQuietTime = std::chrono::seconds(5);

class Promotion {
 public:
  // `done` must be from Lifeline::Bind.
  Promotion(ControllerContext* controller, const Lifeline& life, PromotionRequest request,
            std::function<void(PromotionResult)> done);

  const PromotionRequest& request() const { return request_; }

 private:
  std::vector<metadata::TopicRef> Named() const;
  void WhenCurrent(void (Promotion::*next)());
  void Begin();
  void Look();
  void OnSnapshot(SourceSnapshot snapshot);
  void OnReport(const MirrorReport& report);
  void OnOffsetsStored(const CopiedGroups& copied);
  void Submit();
  void AwaitSeals(MonotonicTime deadline);
  void CheckEnds();
  void Review(const metadata::TopicState& topic);
  void StoreStarts();
  void ReleaseSchemas();
  void Note(const SchemaOutcome& outcome);
  void Finish() { done_({true, obstacles_.all(), notes_.all()}); }

  ControllerContext& controller_;
  Lifeline life_;
  const PromotionRequest request_;
  const std::function<void(PromotionResult)> done_;
  std::set<std::string> topics_;  // that followed at the beginning
  metadata::PromoteTopicsCommand command_;
  SurveyScope scope_;
  std::optional<Survey> survey_;
  std::vector<SourceSnapshot> pictures_;
  int64_t stamp_ = 0;
  Remarks obstacles_;
  Remarks notes_;
};

}  // namespace catamaran::broker::mirror
