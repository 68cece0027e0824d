#include "base/ip_network.h"

#include "gtest/gtest.h"

namespace catamaran {
namespace {

bool NetworkHas(std::string_view network, std::string_view address) {
  return IpNetwork::Parse(network).value().Contains(ParseIpAddress(address).value());
}

TEST(IpNetworkTest, HasOneText) {
  for (const auto& [written, text] : {std::pair("10.1.200.7/17", "10.1.128.0/17"),
                                      {"10.0.0.1/0", "0.0.0.0/0"},
                                      {"::ffff:10.0.0.1", "10.0.0.1/32"},
                                      {"FDFF:0::1/007", "fc00::/7"},
                                      {"0:0:0:0:0:0:0:1", "::1/128"}}) {
    EXPECT_EQ(IpNetwork::Parse(written).value().ToString(), text);
    EXPECT_TRUE(IpNetwork::Parse(written) == IpNetwork::Parse(text)) << written;
  }
  EXPECT_FALSE(IpNetwork::Parse("10.0.0.0/8") == IpNetwork::Parse("10.0.0.0/9"));
}

TEST(IpNetworkTest, HasTheAddressesWithItsPrefix) {
  for (const char* network : {"10.1.128.0/17", "10.1.200.7/17"}) {
    EXPECT_FALSE(NetworkHas(network, "10.1.127.255"));
    EXPECT_TRUE(NetworkHas(network, "10.1.128.0"));
    EXPECT_TRUE(NetworkHas(network, "10.1.255.255"));
    EXPECT_FALSE(NetworkHas(network, "10.2.128.0"));
  }
  EXPECT_TRUE(NetworkHas("fc00::/7", "fdff::1"));
  EXPECT_FALSE(NetworkHas("fc00::/7", "fe00::1"));
  for (const char* one : {"10.0.0.1", "10.0.0.1/32", "::ffff:10.0.0.1"}) {
    EXPECT_TRUE(NetworkHas(one, "10.0.0.1")) << one;
    EXPECT_FALSE(NetworkHas(one, "10.0.0.0")) << one;
  }
  EXPECT_TRUE(NetworkHas("::1/128", "0:0:0:0:0:0:0:1"));
  EXPECT_FALSE(NetworkHas("::1/128", "::"));
}

TEST(IpNetworkTest, AMappedAddressIsOnlyInNetworksOfIpv4) {
  EXPECT_TRUE(NetworkHas("10.0.0.0/8", "::ffff:10.0.0.1"));
  EXPECT_TRUE(NetworkHas("0.0.0.0/0", "255.255.255.255"));
  EXPECT_FALSE(NetworkHas("0.0.0.0/0", "::1"));
  EXPECT_TRUE(NetworkHas("::/0", "fd00::1"));
  EXPECT_FALSE(NetworkHas("::/0", "10.0.0.1"));
  EXPECT_FALSE(NetworkHas("::/64", "::ffff:10.0.0.1"));
}

TEST(IpNetworkTest, RefusesAllElse) {
  for (const char* text :
       {"", "*", "/8", "localhost/8", "10.0.0.0/", "10.0.0.0/33", "10.0.0.0/-1", "10.0.0.0/+8",
        "10.0.0.0/ 8", "10.0.0.0/8/8", "10.0.0.0/0008", "10.0.0.0/255.0.0.0", "10/8", "::/129",
        "[::1]/64", "fe80::%lo/64", "::ffff:10.0.0.0/104", "::ffff:10.0.0.0/8"})
    EXPECT_FALSE(IpNetwork::Parse(text).has_value()) << text;
}

}  // namespace
}  // namespace catamaran
