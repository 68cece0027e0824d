#include "broker/process/service_manager.h"

#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>
#include <string>

#include "gtest/gtest.h"

namespace catamaran::broker {
namespace {

constexpr int kPid = 42;

TEST(ServiceManager, HearsWhatItIsTold) {
  std::string folder = std::filesystem::temp_directory_path() / "service-manager-XXXXXX";
  ASSERT_NE(mkdtemp(folder.data()), nullptr);
  const std::string path = folder + "/notify";
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  std::strncpy(address.sun_path, path.c_str(), sizeof(address.sun_path) - 1);
  const int listener = socket(AF_UNIX, SOCK_DGRAM, 0);
  ASSERT_EQ(bind(listener, reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);

  const ServiceManager manager({{"NOTIFY_SOCKET", path}, {"WATCHDOG_USEC", "3000000"}}, kPid);
  EXPECT_EQ(manager.watchdog_interval(), std::chrono::milliseconds(1500));
  manager.Tell("READY=1\nSTATUS=Serves");
  char heard[64] = {};
  EXPECT_EQ(recv(listener, heard, sizeof(heard), MSG_DONTWAIT), 21);
  EXPECT_STREQ(heard, "READY=1\nSTATUS=Serves");
  close(listener);
  manager.Tell("STOPPING=1");  // nobody listens
  std::filesystem::remove_all(folder);
}

TEST(ServiceManager, IsntThereWithoutItsVariables) {
  EXPECT_EQ(ServiceManager({}, kPid).watchdog_interval(), Duration(0));
  // Meant for another process: its parent's.
  const std::map<std::string, std::string> others = {{"WATCHDOG_USEC", "3000000"},
                                                     {"WATCHDOG_PID", "41"}};
  EXPECT_EQ(ServiceManager(others, kPid).watchdog_interval(), Duration(0));
  EXPECT_GT(ServiceManager(others, 41).watchdog_interval(), Duration(0));
  EXPECT_EQ(ServiceManager({{"WATCHDOG_USEC", "soon"}}, kPid).watchdog_interval(), Duration(0));
  ServiceManager({{"NOTIFY_SOCKET", "vsock:2:1"}}, kPid).Tell("READY=1");
}

}  // namespace
}  // namespace catamaran::broker
