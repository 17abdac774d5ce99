#include "sim/host/host.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <chrono>
#include <condition_variable>
#include <future>
#include <iterator>
#include <mutex>
#include <random>
#include <set>
#include <string>
#include <thread>

#include "absl/time/clock.h"

namespace distdb::host {
namespace {

int16_t Await(int fd, int16_t events, int milliseconds = 60'000) {
  pollfd one{.fd = fd, .events = events};
  poll(&one, 1, milliseconds);
  return one.revents;
}

struct Listener {
  explicit Listener(uint32_t host = INADDR_LOOPBACK)
      : address{.sin_family = AF_INET, .sin_addr = {htonl(host)}} {
    socklen_t size = sizeof(address);
    EXPECT_EQ(bind(fd, any(), size), 0);
    EXPECT_EQ(listen(fd, 1), 0);
    EXPECT_EQ(getsockname(fd, any(), &size), 0);
  }
  sockaddr* any() { return reinterpret_cast<sockaddr*>(&address); }
  int Connect() {
    const int client = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    EXPECT_TRUE(connect(client, any(), sizeof(address)) == 0 ||
                errno == EINPROGRESS);
    Await(client, POLLOUT);
    return client;
  }
  int Accept() const {
    Await(fd, POLLIN);
    return accept4(fd, nullptr, nullptr, SOCK_NONBLOCK);
  }

  int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  sockaddr_in address;
};

int ErrorOf(int fd) {
  int error = 0;
  socklen_t size = sizeof(error);
  getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size);
  return error;
}

// The same code runs on Linux, and on a Host.
class ContractTest : public ::testing::TestWithParam<bool> {
 protected:
  static void Check(const std::function<void()>& code) {
    if (!GetParam()) return code();
    EXPECT_TRUE(Host({.network = {.splits = true}}).Run(code));
  }
};

TEST_P(ContractTest, AFullBufferHoldsUpTheSenderAndLosesNothing) {
  Check([] {
    Listener listener;
    const int client = listener.Connect();
    const int server = listener.Accept();
    std::string buffer(1 << 16, 'x');
    EXPECT_EQ(recv(server, buffer.data(), 1, 0), -1);
    EXPECT_EQ(errno, EAGAIN);
    ssize_t unread = 0;
    for (ssize_t sent = 0;
         (sent = send(client, buffer.data(), buffer.size(), 0)) > 0;)
      unread += sent;
    EXPECT_EQ(errno, EAGAIN);
    shutdown(client, SHUT_WR);
    for (ssize_t got = 1; got > 0 && Await(server, POLLIN) != 0; unread -= got)
      got = recv(server, buffer.data(), buffer.size(), 0);
    EXPECT_EQ(unread, 0);
    EXPECT_EQ(send(server, "a", 1, 0), 1) << "the other direction stays open";
    EXPECT_NE(Await(client, POLLIN) & POLLIN, 0);
  });
}

TEST_P(ContractTest, TheLowWaterMarkBoundsUnsentBytes) {
  Check([] {
    Listener listener;
    const int client = listener.Connect();
    const int server = listener.Accept();
    const int mark = 8 << 10;
    setsockopt(client, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &mark, sizeof(mark));
    std::string buffer(4 << 10, 'x');
    ssize_t unread = 0;
    while (Await(client, POLLOUT, /*milliseconds=*/300) != 0) {
      for (ssize_t sent = 0;
           (sent = send(client, buffer.data(), buffer.size(), 0)) > 0;)
        unread += sent;
    }
    int unsent = 0;
    int unacknowledged = 0;
    ioctl(client, SIOCOUTQ, &unacknowledged);
    ioctl(client, SIOCOUTQNSD, &unsent);
    EXPECT_GE(unsent, mark / 2);
    EXPECT_LE(unsent, mark + (64 << 10));
    EXPECT_GE(unacknowledged, unsent);
    int arrived = 0;
    ioctl(server, FIONREAD, &arrived);
    EXPECT_GE(arrived, unread - unacknowledged);
    EXPECT_LE(arrived, unread - unsent);
    while (unread > 0 && Await(server, POLLIN) != 0)
      unread -= recv(server, buffer.data(), buffer.size(), 0);
    EXPECT_EQ(unread, 0);
    EXPECT_EQ(Await(client, POLLOUT), POLLOUT);
  });
}

TEST_P(ContractTest, AClosedPortRefusesAndUnreadDataReset) {
  Check([] {
    Listener listener;
    const int client = listener.Connect();
    const int server = listener.Accept();
    close(listener.fd);
    EXPECT_EQ(ErrorOf(listener.Connect()), ECONNREFUSED);
    send(client, "a", 1, 0);
    Await(server, POLLIN);
    const int copy = dup(server);
    close(server);
    char byte = 0;
    EXPECT_EQ(recv(copy, &byte, 1, MSG_PEEK), 1);
    close(copy);
    EXPECT_NE(Await(client, POLLIN) & POLLERR, 0);
    EXPECT_EQ(ErrorOf(client), ECONNRESET);
  });
}

TEST_P(ContractTest, APortAcceptsFromListenUntilShutdown) {
  Check([] {
    Listener listener;
    shutdown(listener.fd, SHUT_RDWR);
    EXPECT_EQ(ErrorOf(listener.Connect()), ECONNREFUSED);
    close(listener.fd);
    const int bound = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    ASSERT_EQ(bind(bound, listener.any(), sizeof(listener.address)), 0);
    EXPECT_EQ(ErrorOf(listener.Connect()), ECONNREFUSED);
    ASSERT_EQ(listen(bound, 1), 0);
    EXPECT_EQ(ErrorOf(listener.Connect()), 0);
  });
}

TEST_P(ContractTest, EpollReportsLevelsAndEdgesAlsoWhenItIsNested) {
  Check([] {
    int ends[2] = {};
    ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    const int levels = epoll_create1(0);
    const int edges = epoll_create1(0);
    const int outer = epoll_create1(0);
    epoll_event event{.events = EPOLLIN};
    epoll_ctl(levels, EPOLL_CTL_ADD, ends[0], &event);
    EXPECT_EQ(epoll_ctl(levels, EPOLL_CTL_ADD, ends[0], &event), -1);
    epoll_ctl(outer, EPOLL_CTL_ADD, edges, &event);
    event.events |= EPOLLET;
    epoll_ctl(edges, EPOLL_CTL_ADD, ends[0], &event);
    const auto ready = [&] {
      std::string counts;
      for (const int epoll : {levels, outer, edges})
        counts += std::to_string(epoll_wait(epoll, &event, 1, 0));
      return counts;
    };
    EXPECT_EQ(ready(), "000");
    for (int i = 0; i < 2; ++i) {
      send(ends[1], "a", 1, 0);
      EXPECT_EQ(ready(), "111");
      EXPECT_EQ(ready(), "100");
    }
  });
}

TEST_P(ContractTest, APairOfSocketsIsLocal) {
  Check([] {
    int ends[2];
    ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    sockaddr peer = {};
    socklen_t size = sizeof(peer);
    EXPECT_EQ(getpeername(ends[0], &peer, &size), 0);
    EXPECT_EQ(peer.sa_family, AF_UNIX);
  });
}

TEST_P(ContractTest, DatagramsKeepTheirBounds) {
  Check([] {
    sockaddr_un address{.sun_family = AF_UNIX};
    ("host_test." + std::to_string(getpid())).copy(address.sun_path + 1, 64);
    const auto* const any = reinterpret_cast<sockaddr*>(&address);
    const int receiver = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0);
    ASSERT_EQ(bind(receiver, any, sizeof(address)), 0);
    const int sender = socket(AF_UNIX, SOCK_DGRAM, 0);
    char bytes[8];
    for (const ssize_t size : {3, 0}) {
      EXPECT_EQ(sendto(sender, "abc", static_cast<size_t>(size), 0, any,
                       sizeof(address)),
                size);
      EXPECT_EQ(Await(receiver, POLLIN), POLLIN);
      EXPECT_EQ(recv(receiver, bytes, sizeof(bytes), 0), size);
    }
    EXPECT_EQ(recv(receiver, bytes, sizeof(bytes), 0), -1);
    close(receiver);
  });
}

TEST_P(ContractTest, ThreadsShareAFutureThatWaits) {
  Check([] {
    const std::shared_future<int> shared =
        std::async(std::launch::deferred, [] {
          std::this_thread::sleep_for(std::chrono::milliseconds(5));
          return 7;
        });
    std::thread other([shared] { EXPECT_EQ(shared.get(), 7); });
    EXPECT_EQ(shared.get(), 7);
    other.join();
  });
}

TEST_P(ContractTest, ThreadsWaitForEachOtherAndForTheClock) {
  Check([] {
    std::mutex mutex;
    std::condition_variable changed;
    bool is_set = false;
    std::unique_lock lock(mutex);
    const auto began = std::chrono::steady_clock::now();
    EXPECT_FALSE(changed.wait_for(lock, std::chrono::milliseconds(2),
                                  [&] { return is_set; }));
    EXPECT_GE(std::chrono::steady_clock::now() - began,
              std::chrono::milliseconds(2));
    auto other = std::async(std::launch::async, [&] {
      const std::lock_guard held(mutex);
      is_set = true;
      changed.notify_one();
      return 7;
    });
    changed.wait(lock, [&] { return is_set; });
    EXPECT_EQ(other.get(), 7);
  });
}

INSTANTIATE_TEST_SUITE_P(RealAndSimulated, ContractTest, ::testing::Bool());

TEST(HostTest, ASeedDecidesClocksAndRandomness) {
  const auto run = [](uint64_t seed) {
    std::string seen;
    Host({.seed = seed}).Run([&] {
      absl::SleepFor(absl::Hours(1));
      seen = std::to_string(std::random_device()()) +
             absl::FormatTime(absl::Now());
    });
    return seen;
  };
  EXPECT_EQ(run(1), run(1));
  EXPECT_NE(run(1), run(2));
}

TEST(HostTest, ACutDelaysDataAndAPowerFailureIsSilent) {
  Host host({});
  EXPECT_TRUE(host.Run([&] {
    Machine& other = host.AddMachine("other");
    std::optional<Listener> listener;
    host.Spawn(other, "echo", [&] {
      const int fd = listener.emplace(other.address).Accept();
      for (char byte = 0;
           Await(fd, POLLIN, -1) != 0 && recv(fd, &byte, 1, 0) == 1;)
        send(fd, &byte, 1, 0);
      return 0;
    });
    host.Sleep(kSecond);
    const int fd = listener->Connect();
    host.network().Cut(other, host.self().machine, host.now() + 5 * kSecond);
    char byte = 0;
    send(fd, &byte, 1, 0);
    EXPECT_EQ(Await(fd, POLLIN, 4'000), 0);
    Await(fd, POLLIN);
    EXPECT_EQ(recv(fd, &byte, 1, 0), 1);
    host.CutPower(other);
    send(fd, &byte, 1, 0);
    EXPECT_EQ(Await(fd, POLLIN, 10'000), 0);
    other.has_power = true;
    Await(fd, POLLIN);
    EXPECT_EQ(ErrorOf(fd), ECONNRESET);
  }));
}

TEST(HostTest, ASenderThatWaitsForRoomIsResetAfterAPowerFailure) {
  Host host({});
  EXPECT_TRUE(host.Run([&] {
    Machine& other = host.AddMachine("other");
    std::optional<Listener> listener;
    host.Spawn(other, "deaf", [&] {
      listener.emplace(other.address).Accept();
      host.Sleep(1'000 * kSecond);
      return 0;
    });
    host.Sleep(kSecond);
    const int fd = listener->Connect();
    const std::string bytes(1 << 20, 'x');
    send(fd, bytes.data(), bytes.size(), MSG_DONTWAIT);
    host.Sleep(kSecond);
    host.CutPower(other);
    other.has_power = true;
    EXPECT_NE(Await(fd, POLLIN, 5'000), 0);
  }));
}

TEST(HostTest, APausedProcessDoesNotRunAndAnAbortEndsItAlone) {
  Host host({});
  EXPECT_TRUE(host.Run([&] {
    Process& process = host.Spawn(host.AddMachine("a"), "p", []() -> int {
      std::puts("last words");
      std::abort();
    });
    host.Pause(process, kSecond);
    EXPECT_TRUE(process.is_alive());
    host.AwaitEnd(process);
    EXPECT_EQ(process.status, kAborted);
    EXPECT_EQ(process.output, "last words\n");
  }));
}

TEST(HostTest, ASlowUplinkQueuesBulkDataInItsSocket) {
  Host host({});
  EXPECT_TRUE(host.Run([&] {
    Machine& other = host.AddMachine("other");
    host.self().machine.uplink = other.uplink =
        std::make_shared<Throttle>(10 * kMicrosecond);
    Listener listener;
    std::string bytes(100'000, 'x');
    host.Spawn(other, "sender", [&] {
      send(listener.Connect(), bytes.data(), bytes.size(), 0);
      send(listener.Connect(), "a", 1, 0);
      return 0;
    });
    const int bulk = listener.Accept();
    Await(listener.Accept(), POLLIN);
    EXPECT_LT(host.now().value(), 50 * kMillisecond);
    while (Await(bulk, POLLIN) != 0 &&
           recv(bulk, bytes.data(), bytes.size(), 0) > 0)
      continue;
    EXPECT_EQ(host.now().value() / (100 * kMillisecond), 10);
    EXPECT_EQ(host.network().uplink_bytes(), bytes.size() + 1);
  }));
}

TEST(HostTest, AWriteWaitsForASlowCpuAndItsSyncForASlowDisk) {
  Host host({});
  EXPECT_TRUE(host.Run([&] {
    host.self().machine.cpu_byte_time = kSecond;
    host.self().machine.disk_queue = Throttle(10 * kSecond);
    const int fd =
        open((::testing::TempDir() + "/slow").c_str(), O_RDWR | O_CREAT, 0600);
    EXPECT_EQ(pwrite(fd, "abc", 3, 0), 3);
    EXPECT_EQ(host.now().value() / kSecond, 3);
    EXPECT_EQ(fsync(fd), 0);
    EXPECT_EQ(host.now().value() / kSecond, 33);
  }));
}

TEST(HostTest, AThreadThatComputesUntilADeadlineSoonReachesIt) {
  int slices = 0;
  EXPECT_TRUE(Host({}).Run([&] {
    const absl::Time deadline = absl::Now() + absl::Milliseconds(100);
    while (absl::Now() < deadline) ++slices;
  }));
  EXPECT_GT(slices, 1'000);
  EXPECT_LT(slices, 20'000);
}

}  // namespace
}  // namespace distdb::host
