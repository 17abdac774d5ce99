// What a client costs that has done much and is idle now. A node may have
// 10,000 of them (node/benchmark/README.md has the figures of a real one).

#include <malloc.h>
#include <unistd.h>

#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "net/socket.h"
#include "net/stream.h"
#include "net/tls/client_port.h"
#include "net/tls/keys.h"
#include "net/unique_fd.h"
#include "node/redis/server.h"
#include "node/redis/server_test_util.h"

namespace distdb {
namespace {

constexpr size_t kFirst = 20;

class ServerMemoryTest : public RespServerTest {
 protected:
  // Answers with what keeps the client connected, and takes no memory.
  UniqueFd Rest(const Stream& client) {
    EXPECT_TRUE(RunUntil([&] { return server_->Stats().strangers == 0; }));
    return UniqueFd(dup(client.socket().get()));
  }

  // Large values and long pipelines.
  void Use(Stream& client) {
    std::string requests = Array({"SET", "large", std::string(50'000, 'v')});
    for (int i = 0; i < 100; ++i) requests += Array({"GET", absl::StrCat(i)});
    for (int i = 0; i < 100; ++i) requests += "PING\r\n";
    requests += Array({"GET", "large"}) + Array({"ECHO", "last"});
    std::string answers;
    EXPECT_TRUE(RunUntil([&] {
      const absl::StatusOr<Transfer> written = client.Write(requests);
      requests.erase(0, written.value_or(Transfer{}).bytes);
      char buffer[16 * 1024];
      const absl::StatusOr<Transfer> read = client.Read(buffer, sizeof(buffer));
      answers.append(buffer, read.value_or(Transfer{}).bytes);
      return answers.ends_with("$4\r\nlast\r\n");
    }));
  }

  // Bytes of the heap for each of many clients that are idle, once they have
  // been used or without. `connect` makes a client's side.
  template <typename Connect>
  size_t Cost(Connect connect, bool used, size_t clients) {
    std::vector<UniqueFd> idle;
    idle.reserve(kFirst + clients);
    size_t before = 0;
    while (idle.size() < kFirst + clients) {
      if (idle.size() == kFirst) before = mallinfo2().uordblks;
      const std::unique_ptr<Stream> client = connect();
      EXPECT_TRUE(
          RunUntil([&] { return client->Establish().value_or(false); }));
      if (used) Use(*client);
      idle.push_back(Rest(*client));
    }
    const size_t after = mallinfo2().uordblks;
    EXPECT_EQ(server_->Stats().clients, idle.size());
    idle.clear();
    EXPECT_TRUE(RunUntil([&] { return server_->Stats().clients == 0; }));
    return (after - before) / clients;
  }
};

TEST_F(ServerMemoryTest, AnIdleClientHoldsNextToNothing) {
  StartServer();
  const auto connect = [this] {
    return std::make_unique<PlainStream>(std::move(Connect().socket));
  };
  EXPECT_LE(Cost(connect, /*used=*/true, 300), 2000u);
}

TEST_F(ServerMemoryTest, WithTlsUseLeavesNothingBehind) {
  const PrivateKey key = *PrivateKey::Generate();
  const std::string trusted = testing::TempDir() + "/ca.pem";
  std::ofstream(trusted) << CertificateOf(key, {"localhost"});
  const ClientTls client = *Trust(trusted);
  RespServerOptions options;
  options.tls = *ServeWith(key, {"localhost"});
  StartServer(std::move(options));
  const auto connect = [&] {
    return *NewClientStream(std::move(Connect().socket), client, "localhost");
  };
  const size_t unused = Cost(connect, /*used=*/false, 50);
  EXPECT_LE(Cost(connect, /*used=*/true, 50), unused + 1000);
}

}  // namespace
}  // namespace distdb
