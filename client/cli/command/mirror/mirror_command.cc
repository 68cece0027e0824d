#include "client/cli/command/mirror/mirror_command.h"

namespace catamaran::cli {
namespace {

void SetSelectedNames(const std::vector<std::string>& lists,
                      google::protobuf::RepeatedPtrField<std::string>* names) {
  if (!lists.empty()) names->Clear();
  for (const std::string& list : lists) {
    for (const std::string& name : Split(list, ',')) *names->Add() = StripSpaces(name);
  }
}

}  // namespace

void MirrorCommand::DefineSelection(Flags& flags, bool changes) {
  const auto usual = [changes](const char* of_new) { return changes ? "as before" : of_new; };
  flags.Plain(
      "--topics", "NAME,...", &topics_,
      Cat("Topics to read. A * matches any text, and !NAME leaves one out. Default: ", usual("*")));
  flags.Plain("--groups", "NAME,...", &groups_,
              Cat("Groups whose offsets to read, with the same patterns. Default: ", usual("*")));
  flags.Plain("--subjects", "NAME,...", &subjects_,
              Cat("Subjects to read from the source's schema registry, likewise. Default: ",
                  usual("* if the source's file names a registry")));
  flags.Switch("--no-groups", &no_groups_, "Read no group's offsets");
  flags.Switch("--no-subjects", &no_subjects_, "Read no subjects");
  flags.Switch("--acls", &acls_, "Also read the ACLs of these topics and groups");
}

void MirrorCommand::DefineRate(Flags& flags) {
  flags.Number("--rate", &rate_, 0, int64_t{1} << 40,
               "Bytes per second that each broker fetches at most. 0: no limit",
               "size, such as 20MiB", "BYTES");
}

void MirrorCommand::DefineAdoption(Flags& flags) {
  flags.Switch("--adopt", &adopts_,
               "Let topics that exist here follow, if they have writes=off and the source has "
               "promoted its copies of them");
}

absl::Status MirrorCommand::Validate() {
  if (no_groups_ && !groups_.empty()) return WrongUsage("Use --groups or --no-groups.");
  if (no_subjects_ && !subjects_.empty()) return WrongUsage("Use --subjects or --no-subjects.");
  if (IsUtf8(Cat(source_, ",", topic_, ",", Join(topics_, ","), ",", Join(groups_, ","), ",",
                 Join(subjects_, ","))))
    return absl::OkStatus();
  return WrongUsage("The names of a source, of topics, groups and subjects must be UTF-8.");
}

void MirrorCommand::Select(v1::SourceSelection* selection) const {
  SetSelectedNames(topics_, selection->mutable_topics());
  SetSelectedNames(groups_, selection->mutable_groups());
  selection->set_no_groups(no_groups_);
  if (no_groups_) selection->clear_groups();
  SetSelectedNames(subjects_, selection->mutable_subjects());
  selection->set_no_subjects(no_subjects_);
  if (no_subjects_) selection->clear_subjects();
  if (acls_) selection->set_acls(true);
  if (selection->topics().empty()) selection->add_topics("*");
}

absl::Status MirrorCommand::ConfirmAcls(const v1::SourceSelection& selection) {
  if (!selection.acls() || !asks()) return absl::OkStatus();
  v1::PreviewMirrorAclsRequest request;
  request.set_source(source_);
  *request.mutable_selection() = selection;
  CATAMARAN_ASSIGN_OR_RETURN(const auto preview,
                             admin_->Call<v1::PreviewMirrorAclsResponse>(request));
  for (const std::string& acl : preview.acls()) console_->Note(Printable(acl));
  if (const int more = preview.acl_count() - preview.acls_size(); more > 0)
    console_->Note(Cat("... and ", more, " more"));
  for (const std::string& note : preview.notes()) console_->Warn(Printable(note));
  return Confirm(Cat("Copy ", Plural(preview.acl_count(), "ACL"),
                     ", and all that the source adds for the selection? They apply to the users "
                     "with these names here."));
}

absl::StatusOr<v1::DescribeMirrorsResponse> MirrorCommand::Describe(
    const std::string& topic) const {
  v1::DescribeMirrorsRequest request;
  request.set_source(source_);
  request.set_topic(topic);
  return admin_->Call<v1::DescribeMirrorsResponse>(request);
}

Outcome MirrorCommand::Update(v1::UpdateMirrorRequest request, std::string_view done) {
  request.set_source(source_);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, admin_->Call<v1::UpdateMirrorResponse>(request));
  return Show(Changed(response.changed(), response.changed()
                                              ? Cat(done, " mirror ", source_, ".")
                                              : Cat("Mirror ", source_, " is unchanged.")));
}

Report MirrorCommand::Changed(bool changed, const std::string& sentence) const {
  return {
      Members({{"source", source_}, {"changed", changed}}), {source_}, Printable(sentence) + "\n"};
}

std::string Bulleted(const std::vector<std::string>& items) {
  std::string text;
  for (const std::string& item : items) {
    const char* indent = "- ";
    for (const std::string& line : Split(item, '\n'))
      text += Cat(std::exchange(indent, "  "), Printable(line), "\n");
  }
  return text;
}

}  // namespace catamaran::cli
