// Replaces recvmsg() of the C library, with which gRPC reads, to apply the allowances of
// broker/runtime/read_allowance.h.
#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/runtime/read_allowance.h"

extern "C" ssize_t recvmsg(int socket, msghdr* message, int flags) {
  const std::optional<size_t> allowed = catamaran::broker::ReadsAllowed(socket);
  if (!allowed.has_value()) return syscall(SYS_recvmsg, socket, message, flags);
  if (*allowed == 0) {
    pollfd state = {.fd = socket, .events = POLLRDHUP, .revents = 0};
    if (poll(&state, 1, 0) > 0) return 0;  // one side has ended the connection
    errno = EAGAIN;
    return -1;
  }
  std::vector<iovec> parts(message->msg_iov, message->msg_iov + message->msg_iovlen);
  size_t left = *allowed;
  for (iovec& part : parts) left -= part.iov_len = std::min(part.iov_len, left);
  iovec* const whole = std::exchange(message->msg_iov, parts.data());
  const ssize_t bytes = syscall(SYS_recvmsg, socket, message, flags);
  message->msg_iov = whole;
  if (bytes > 0) catamaran::broker::CountRead(socket, static_cast<size_t>(bytes));
  return bytes;
}
