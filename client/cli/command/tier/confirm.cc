#include "catamaran/v1/tier_service.pb.h"
#include "client/cli/command/command.h"

namespace catamaran::cli {

class TierConfirm : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Declare that no other copy of this cluster needs the bucket, after the cluster was copied "
        "or rolled back. Retention then resumes, and deletes objects that only such a copy needs",
        "  catamaran tier confirm");
    flags.Yes(&yes_);
  }

  // It also asks if the bucket isn't contested, since the call can be the first to notice a copy.
  Outcome Run() override {
    CATAMARAN_RETURN_IF_ERROR(
        Confirm("This cluster will delete the objects that it doesn't need. A copy of the cluster "
                "that still uses the bucket then loses records permanently. After a rollback, the "
                "records that were uploaded after the backup can be deleted, too: 'catamaran tier "
                "restore TOPIC --as NAME' saves them first. Is this the only "
                "cluster that needs these objects?"));
    CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                               admin_->Call<v1::ConfirmBucketResponse>(v1::ConfirmBucketRequest()));
    return Show({.document = Members({{"changed", response.changed()}}),
                 .table = response.changed()
                              ? "Confirmed the bucket as this cluster's. Retention resumes.\n"
                              : "No bucket is contested, so there is nothing to confirm.\n"});
  }
};

template std::unique_ptr<Command> New<TierConfirm>();

}  // namespace catamaran::cli
