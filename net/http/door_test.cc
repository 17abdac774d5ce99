#include "net/http/door.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstddef>
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/base/types.h"
#include "gtest/gtest.h"
#include "net/event_loop.h"
#include "net/socket.h"
#include "net/stream.h"
#include "net/tls/client_port.h"
#include "net/tls/keys.h"
#include "net/unique_fd.h"

namespace distdb {
namespace {

class HttpDoorTest : public ::testing::Test {
 protected:
  HttpDoorTest() : loop_(EventLoop::Create().value()) {}

  void Open(size_t descriptors = 256, Duration patience = HttpDoor::kPatience) {
    budget_ = std::make_unique<DescriptorBudget>(descriptors);
    const PrivateKey key = PrivateKey::Generate().value();
    const std::string trusted = testing::TempDir() + "/door_ca.pem";
    std::ofstream(trusted) << CertificateOf(key, {"127.0.0.1"});
    trusts_ = Trust(trusted).value();
    UniqueFd listener = Listen({"127.0.0.1", 0}).value();
    port_ = LocalPort(listener).value();
    door_ = HttpDoor::Create(
                std::move(listener), ServeWith(key, {"127.0.0.1"}).value(),
                budget_.get(), loop_.get(),
                [this](HttpDoor::Connection connection) {
                  inside_.push_back(std::move(connection.socket));
                },
                patience)
                .value();
  }

  UniqueFd Connect() const {
    UniqueFd socket = StartConnect({"127.0.0.1", port_}).value();
    pollfd connected{.fd = socket.get(), .events = POLLOUT, .revents = 0};
    EXPECT_EQ(poll(&connected, 1, 60'000), 1);
    return socket;
  }

  // Turns of the loop until it holds.
  template <typename Holds>
  bool Turn(Holds holds) {
    const Time end = EventLoop::ReadClock() + 60 * kSecond;
    while (!holds()) {
      if (EventLoop::ReadClock() > end) return false;
      loop_->RunOnce(10 * kMillisecond);
    }
    return true;
  }

  // Has said that it wants to talk TLS.
  std::unique_ptr<Stream> Greet() const {
    auto client = NewClientStream(Connect(), trusts_, "127.0.0.1").value();
    EXPECT_FALSE(client->Establish().value());
    return client;
  }

  // Has done so, and was handed on.
  std::unique_ptr<Stream> Enter() {
    std::unique_ptr<Stream> client = Greet();
    const size_t before = inside_.size();
    EXPECT_TRUE(Turn([&] {
      return client->Establish().value() && inside_.size() > before;
    }));
    return client;
  }

  // As much as is taken while the client reads nothing; how many bytes.
  size_t SayAllThatFits(const UniqueFd& connection) {
    const std::string piece(64 * 1024, 'x');
    size_t said = 0;
    int refusals = 0;
    EXPECT_TRUE(Turn([&] {
      const size_t took = WriteSome(connection, piece)->bytes;
      said += took;
      refusals = took > 0 ? 0 : refusals + 1;
      return refusals > 10;
    }));
    return said;
  }

  static bool HasHeard(const std::unique_ptr<Stream>& client) {
    char byte = 0;
    return recv(client->socket().get(), &byte, 1, MSG_PEEK | MSG_DONTWAIT) == 1;
  }

  std::unique_ptr<EventLoop> loop_;
  std::unique_ptr<DescriptorBudget> budget_;
  ClientTls trusts_;
  uint16_t port_ = 0;
  std::vector<UniqueFd> inside_;
  std::unique_ptr<HttpDoor> door_;
};

TEST_F(HttpDoorTest, HandshakesThatBeginTogetherTakeSeveralTurns) {
  Open();
  std::vector<std::unique_ptr<Stream>> clients;
  while (clients.size() < 5 * HttpDoor::kHandshakeStepsPerTurn) {
    clients.push_back(Greet());
  }
  size_t answered = 0;
  while (answered < clients.size()) {
    loop_->RunOnce(kSecond);
    const size_t before =
        std::exchange(answered, static_cast<size_t>(std::count_if(
                                    clients.begin(), clients.end(), HasHeard)));
    ASSERT_LE(answered - before, size_t{HttpDoor::kHandshakeStepsPerTurn});
  }
}

TEST_F(HttpDoorTest, WhoSaysNothingInTimeIsHungUpOn) {
  Open(/*descriptors=*/256, 50 * kMillisecond);
  const UniqueFd silent = Connect();
  const std::unique_ptr<Stream> greets = Greet();
  for (const UniqueFd* socket : {&silent, &greets->socket()}) {
    char bytes[16 * 1024];
    EXPECT_TRUE(
        Turn([&] { return ReadSome(*socket, bytes, sizeof(bytes))->closed; }));
  }
}

TEST_F(HttpDoorTest, ANewCertificateIsForWhoComesLater) {
  Open();
  const std::unique_ptr<Stream> before = Enter();
  const PrivateKey other = PrivateKey::Generate().value();
  door_->SetTls(ServeWith(other, {"127.0.0.1"}).value());
  const std::unique_ptr<Stream> later = Greet();
  absl::Status status;
  EXPECT_TRUE(Turn([&] {
    status = later->Establish().status();
    return !status.ok();
  }));
  EXPECT_TRUE(absl::IsUnauthenticated(status)) << status;
  ASSERT_TRUE(WriteSome(inside_[0], "x").ok());
  char byte = 0;
  EXPECT_TRUE(Turn([&] { return before->Read(&byte, 1)->bytes == 1; }));
}

TEST_F(HttpDoorTest, ThereIsAPlaceForBothEndsOfWhoMayComeToTalkTls) {
  Open(2 * HttpDoor::kTlsDescriptors);
  const UniqueFd clients[] = {Connect(), Connect(), Connect()};
  ASSERT_TRUE(WriteSome(clients[2], "GET").ok());
  for (int i = 0; i < 10; ++i) loop_->RunOnce(0);
  EXPECT_TRUE(inside_.empty());
  ASSERT_TRUE(WriteSome(clients[0], "GET").ok());
  EXPECT_TRUE(Turn([&] { return inside_.size() == 2; }));
}

// What gives a server that waits for room an event once the client has read as much.
TEST_F(HttpDoorTest, LittleIsHeldForAClientWhoReadsSlowly) {
  Open();
  const std::unique_ptr<Stream> client = Enter();
  const std::string piece(1024, 'x');
  size_t held = 0;
  while (const size_t took = WriteSome(inside_[0], piece)->bytes) held += took;
  EXPECT_LE(held, 64u * 1024);
}

TEST_F(HttpDoorTest, WhatWasSaidBeforeAHangUpStillArrivesAfterAPause) {
  Open(/*descriptors=*/256, kSecond);
  const std::unique_ptr<Stream> client = Enter();
  const size_t said = SayAllThatFits(inside_[0]);
  inside_.clear();
  // Each of these is dropped after the door's patience.
  for (int i = 0; i < 3; ++i) {
    const UniqueFd silent = Connect();
    char byte = 0;
    ASSERT_TRUE(Turn([&] { return ReadSome(silent, &byte, 1)->closed; }));
  }
  size_t heard = 0;
  EXPECT_TRUE(Turn([&] {
    char bytes[16 * 1024];
    Transfer read;
    do {
      read = client->Read(bytes, sizeof(bytes)).value();
      heard += read.bytes;
    } while (read.bytes > 0);
    return read.closed;
  }));
  EXPECT_EQ(heard, said);
}

// Else its place would be taken for ever.
TEST_F(HttpDoorTest, WhoReadsNothingLeavesSoonAfterItsServer) {
  Open(HttpDoor::kTlsDescriptors, kSecond);
  const std::unique_ptr<Stream> client = Enter();
  SayAllThatFits(inside_[0]);
  inside_.clear();
  const UniqueFd next = Connect();
  ASSERT_TRUE(WriteSome(next, "GET").ok());
  EXPECT_TRUE(Turn([&] { return inside_.size() == 1; }));
}

TEST_F(HttpDoorTest, WhoSendsWithoutEndToNobodyLeavesOthersTheirTurn) {
  Open();
  const std::unique_ptr<Stream> client = Enter();
  SayAllThatFits(inside_[0]);
  inside_.clear();
  const std::string piece(16 * 1024, 'x');
  const auto is_taken = [&] {
    return client->Write(piece).value_or(Transfer{}).bytes > 0;
  };
  while (is_taken()) {
  }
  loop_->RunOnce(0);
  EXPECT_FALSE(is_taken()) << "one turn has read all that there was";
}

TEST_F(HttpDoorTest, AClientThatClosesWithinThePrefaceIsDroppedAtOnce) {
  Open(/*descriptors=*/256, /*patience=*/3600 * kSecond);
  for (const char* begin : {"P", "PR"}) {
    const UniqueFd client = Connect();
    ASSERT_TRUE(WriteSome(client, begin).ok());
    shutdown(client.get(), SHUT_WR);
    EXPECT_TRUE(Turn([&] {
      char byte = 0;
      const absl::StatusOr<Transfer> read = ReadSome(client, &byte, 1);
      return !read.ok() || read->closed;
    }));
  }
}

TEST_F(HttpDoorTest, ClientsThatSendNothingCannotHoldTheLastPlaces) {
  Open(/*descriptors=*/128, /*patience=*/3600 * kSecond);
  std::vector<UniqueFd> silent;
  while (silent.size() < 320) silent.push_back(Connect());
  const UniqueFd probe = Connect();
  ASSERT_TRUE(WriteSome(probe, "GET").ok());
  EXPECT_TRUE(Turn([&] { return inside_.size() == 1; }));
}

}  // namespace
}  // namespace distdb
