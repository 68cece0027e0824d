// What the commands about mirrors share.
#pragma once

#include "catamaran/v1/mirror_service.pb.h"
#include "client/cli/command/command.h"

namespace catamaran::cli {

class MirrorCommand : public AdminCommand {
 protected:
  // `changes`: a list without its flag stays as it is.
  void DefineSelection(Flags& flags, bool changes = false);
  void DefineRate(Flags& flags);
  void DefineAdoption(Flags& flags);
  absl::Status Validate() override;

  // Replaces the lists whose flags were given. Without any topics, it selects all. The brokers have
  // the defaults of the other lists.
  void Select(v1::SourceSelection* selection) const;
  // Shows the ACLs of a selection that has any.
  absl::Status ConfirmAcls(const v1::SourceSelection& selection);
  absl::StatusOr<v1::DescribeMirrorsResponse> Describe(const std::string& topic = "") const;
  Outcome Update(v1::UpdateMirrorRequest request, std::string_view done);
  Report Changed(bool changed, const std::string& sentence) const;

  std::string source_;
  std::string topic_;
  std::vector<std::string> topics_;  // lists with commas
  std::vector<std::string> groups_;
  std::vector<std::string> subjects_;
  bool no_groups_ = false;
  bool no_subjects_ = false;
  bool acls_ = false;
  bool adopts_ = false;
  std::optional<int64_t> rate_;
};

template <class List>
std::vector<typename List::value_type> VectorOf(const List& list) {
  return {list.begin(), list.end()};
}

std::string Bulleted(const std::vector<std::string>& items);
bool HasPassed(const v1::CheckSourceResponse& response);
Report CheckReport(const v1::CheckSourceResponse& response);

}  // namespace catamaran::cli
