#include "client/writer.h"

#include "base/utf8.h"
#include "client/driver/admin_impl.h"
#include "client/rpc/transaction_convert.h"

namespace catamaran::client {

absl::StatusOr<std::unique_ptr<Writer>> Writer::Open(const ClientOptions& options, std::string name,
                                                     Codec compression) {
  if (!IsUtf8(name)) return MakeError(Reason::kInvalidArgument, "A writer's name must be UTF-8.");
  CATAMARAN_ASSIGN_OR_RETURN(std::unique_ptr<Admin> admin, Admin::Create(options));
  v1::GetWriterRequest request;
  request.set_writer(name);
  CATAMARAN_ASSIGN_OR_RETURN(const auto last, admin->impl_->Invoke<v1::GetWriterResponse>(
                                                  Admin::Impl::Repeat::kUntilDeadline, request));
  std::unique_ptr<Writer> writer(new Writer(std::move(admin), std::move(name), compression));
  writer->sequence_ = last.sequence();
  writer->state_ = last.state();
  return writer;
}

Writer::Writer(std::unique_ptr<Admin> admin, std::string name, Codec compression)
    : admin_(std::move(admin)), name_(std::move(name)), compression_(compression) {}
Writer::~Writer() = default;

absl::StatusOr<std::vector<WrittenRecords>> Writer::Transact(
    const std::vector<WriterRecord>& records, const std::optional<TransactionProgress>& progress,
    std::optional<std::string_view> state) {
  CATAMARAN_RETURN_IF_ERROR(replaced_);
  CATAMARAN_ASSIGN_OR_RETURN(v1::TransactRequest request,
                             rpc::ToProto(records, progress, compression_));
  request.set_writer(name_);
  request.set_sequence(sequence_ + 1);
  request.set_state(std::string(state.value_or(state_)));
  bool is_in_doubt = !in_doubt_.empty();
  if (is_in_doubt && request.SerializeAsString() != in_doubt_) {
    return MakeError(Reason::kOutcomeUnknown,
                     absl::StrCat("The previous transaction of the writer ", name_,
                                  " might have been committed, so this one wasn't sent. Repeat the "
                                  "previous one, or open the writer again."));
  }
  v1::TransactResponse response;
  const absl::Status error = admin_->impl_->Invoke(Admin::Impl::Repeat::kUntilDeadline, request,
                                                   &response, kNever, &is_in_doubt);
  if (error.ok() && response.duplicate() && !is_in_doubt) {
    replaced_ = MakeError(Reason::kVersionMismatch,
                          absl::StrCat("Another instance of the writer ", name_,
                                       " has committed the same content as transaction ",
                                       request.sequence(), ". Stop one of them."),
                          {{"writer", name_}, {"last_sequence", absl::StrCat(request.sequence())}});
    return replaced_;
  }
  if (error.ok()) {
    ++sequence_;
    state_ = request.state();
    in_doubt_.clear();
    return rpc::FromProto(response);
  }
  // Any other number leaves the doubt: after a lost attempt of this writer, another instance might
  // have continued, or the name might have been forgotten.
  const int64_t last = NumberIn(error, "last_sequence");
  if (ReasonOf(error) == Reason::kVersionMismatch && last >= 0 &&
      (!is_in_doubt || last == request.sequence())) {
    return replaced_ = error;
  }
  if (!is_in_doubt) return error;
  // Also after a refusal: an earlier attempt can still be on its way.
  in_doubt_ = request.SerializeAsString();
  return MakeError(Reason::kOutcomeUnknown,
                   absl::StrCat("Transaction ", request.sequence(), " of the writer ", name_,
                                " might have been committed. Repeat it, or open the writer again. "
                                "Last error: ",
                                error.message()));
}

}  // namespace catamaran::client
