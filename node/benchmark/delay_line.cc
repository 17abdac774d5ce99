// Forwards TCP connections on 127.0.0.1, and delays their bytes in each direction. Unlike netem it
// needs no privileges, and leaves the clients' connections alone.
//
//   delay_line MICROSECONDS FROM_PORT TO_PORT [FROM_PORT TO_PORT]...

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"

namespace {

using Clock = std::chrono::steady_clock;

// Until `from` has ended and all is sent, or `to` has failed.
void Forward(int from, int to, Clock::duration delay) {
  std::deque<std::pair<Clock::time_point, std::string>> queue;
  std::vector<char> buffer(256 * 1024);
  pollfd input{.fd = from, .events = POLLIN};
  while (input.fd >= 0 || !queue.empty()) {
    const auto wait = std::chrono::nanoseconds(
        queue.empty() ? delay : queue.front().first - Clock::now());
    if (wait.count() <= 0) {
      const std::string& bytes = queue.front().second;
      if (send(to, bytes.data(), bytes.size(), MSG_NOSIGNAL) < 0) break;
      queue.pop_front();
      continue;
    }
    const timespec timeout{.tv_nsec = wait.count()};
    if (ppoll(&input, 1, queue.empty() ? nullptr : &timeout, nullptr) <= 0)
      continue;
    const ssize_t got = recv(from, buffer.data(), buffer.size(), 0);
    if (got <= 0) {
      input.fd = -1;
    } else {
      queue.emplace_back(Clock::now() + delay,
                         std::string(buffer.data(), static_cast<size_t>(got)));
    }
  }
  shutdown(to, SHUT_WR);
}

// Returns -1 if `attach`, which is bind or connect, fails.
int OpenSocket(int port, int (*attach)(int, const sockaddr*, socklen_t)) {
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  const int on = 1;
  setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  const sockaddr_in address{.sin_family = AF_INET,
                            .sin_port = htons(static_cast<uint16_t>(port)),
                            .sin_addr = {htonl(INADDR_LOOPBACK)}};
  if (attach(fd, reinterpret_cast<const sockaddr*>(&address),
             sizeof(address)) == 0)
    return fd;
  close(fd);
  return -1;
}

void Connect(int client, int port, Clock::duration delay) {
  if (const int server = OpenSocket(port, &connect); server >= 0) {
    std::thread back(Forward, server, client, delay);
    Forward(client, server, delay);
    back.join();
    close(server);
  }
  close(client);
}

void Listen(int from_port, int to_port, Clock::duration delay) {
  const int listener = OpenSocket(from_port, &bind);
  if (listener < 0 || listen(listener, SOMAXCONN) != 0) {
    std::perror("cannot listen");
    std::_Exit(1);
  }
  for (int client; (client = accept(listener, nullptr, nullptr)) >= 0;)
    std::thread(Connect, client, to_port, delay).detach();
}

}  // namespace

int main(int argc, char** argv) {
  std::vector<int> numbers;
  for (int i = 1, number = 0; i < argc && absl::SimpleAtoi(argv[i], &number);
       ++i)
    numbers.push_back(number);
  if (argc < 4 || argc % 2 != 0 || std::ssize(numbers) != argc - 1 ||
      numbers[0] <= 0 || numbers[0] >= 1'000'000) {
    std::fputs(
        "usage: delay_line MICROSECONDS FROM_PORT TO_PORT..., with a delay "
        "below one second\n",
        stderr);
    return 2;
  }
  prctl(PR_SET_TIMERSLACK, 1);
  std::vector<std::jthread> listeners;
  for (size_t i = 1; i < numbers.size(); i += 2) {
    listeners.emplace_back(Listen, numbers[i], numbers[i + 1],
                           std::chrono::microseconds(numbers[0]));
  }
}
