#include "sim/host/host.h"

#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <utility>

#include "core/base/check.h"
#include "sim/host/epoll.h"

namespace distdb::host {
namespace {

constexpr int kFirstPid =
    5'000'000;  // Beyond Linux's, so /proc has none of them.

Host* running = nullptr;

template <int kFd>
std::FILE* OpenOutput(Host* host) {
  const auto write = [](void* cookie, const char* bytes, size_t size) {
    static_cast<Host*>(cookie)->Print(kFd, {bytes, size});
    return static_cast<ssize_t>(size);
  };
  std::FILE* const output = fopencookie(host, "w", {.write = write});
  std::setvbuf(output, nullptr, _IONBF, 0);
  return output;
}

}  // namespace

Host::Host(Options options)
    : options_(std::move(options)),
      dice_(options_.seed),
      network_(options_.network, dice_.For("network"), &scheduler_,
               &machines_) {}

Host* Host::Current() {
  return running != nullptr && running->scheduler_.process() != nullptr
             ? running
             : nullptr;
}

bool Host::Run(std::function<void()> script) {
  DISTDB_CHECK(running == nullptr, "one host runs at a time");
  const Process& first = Spawn(own_machine_, "script", [&script] {
    script();
    return 0;
  });
  std::FILE* const real_output =
      std::exchange(stdout, OpenOutput<STDOUT_FILENO>(this));
  std::FILE* const real_error =
      std::exchange(stderr, OpenOutput<STDERR_FILENO>(this));
  // The cycle counter is a clock that libc does not guard. From here on, reading it crashes.
  prctl(PR_SET_TSC, PR_TSC_SIGSEGV);
  running = this;
  scheduler_.Run([&] {
    return first.is_alive() && !is_stopped_ &&
           scheduler_.events() < options_.events_max;
  });
  running = nullptr;
  prctl(PR_SET_TSC, PR_TSC_ENABLE);
  std::fclose(std::exchange(stdout, real_output));
  std::fclose(std::exchange(stderr, real_error));
  return !first.is_alive() || is_stopped_;
}

Machine& Host::AddMachine(const std::string& name) {
  return machines_.emplace_back(
      Machine{.name = name, .address = ++last_address_});
}

const Machine* Host::FindMachine(absl::string_view name) const {
  const auto found = std::ranges::find_if(
      machines_, [name](const Machine& each) { return each.name == name; });
  return found == machines_.end() ? nullptr : &*found;
}

void Host::CutPower(Machine& machine) {
  machine.has_power = false;
  for (Process& process : processes_) {
    if (&process.machine == &machine) Kill(process);
  }
  machine.disk.CutPower(
      dice_.For(machine.name, ++starts_[machine.name + " power"]));
}

Process& Host::Spawn(Machine& machine, const std::string& name,
                     std::function<int()> main) {
  const Dice own = dice_.For(name, ++starts_[name]);
  Process& process = processes_.emplace_back(
      Process{.id = kFirstPid + static_cast<int>(processes_.size()),
              .name = name,
              .machine = machine,
              .entropy = own.For("entropy"),
              .noise = own.For("noise"),
              .disk_noise = own.For("disk")});
  scheduler_.Start(&process, [this, &process, main = std::move(main)] {
    End(process, main());
  });
  return process;
}

Process* Host::FindProcess(int id) {
  const auto index = static_cast<size_t>(id - kFirstPid);
  return index < processes_.size() && processes_[index].is_alive()
             ? &processes_[index]
             : nullptr;
}

void Host::End(Process& process, int status) {
  if (!process.is_alive()) return;
  process.status = status;
  if (status == kAborted && options_.on_abort != nullptr)
    options_.on_abort(process);
  for (size_t i = 0; i < process.descriptors.size(); ++i)
    Close(process, kFirstFd + static_cast<int>(i));
  for (const int fd : process.locked_files) syscall(SYS_close, fd);
  scheduler_.Wake(&process.status);
  scheduler_.Drop(process);
}

void Host::Signal(Process& process, int signal) {
  if (signal == SIGSTOP || signal == SIGCONT) {
    process.pauses = signal == SIGSTOP ? 1 : 0;
    return scheduler_.Resume(process);
  }
  const bool is_caught =
      std::ranges::any_of(process.descriptors, [](const auto& each) {
        return dynamic_cast<SignalFd*>(each.get()) != nullptr;
      });
  if (!is_caught || signal == SIGKILL) return Kill(process);
  process.signals.push_back({signal, self().id});
  scheduler_.Wake(&process);
}

void Host::Pause(Process& process, Duration length) {
  ++process.pauses;
  Sleep(length);
  if (--process.pauses == 0) scheduler_.Resume(process);
}

void Host::Suspend(Process& process, Duration length) {
  DISTDB_CHECK(!process.is_suspended, "no time is left out twice");
  process.is_suspended = true;
  const Duration began = process.machine.Monotonic(now());
  Pause(process, length);
  process.suspended_for += process.machine.Monotonic(now()) - began;
  process.is_suspended = false;
}

bool Host::AwaitEnd(const Process& process, Time deadline) {
  return scheduler_.Await(&process.status, deadline,
                          [&] { return !process.is_alive(); });
}

int Host::Install(std::shared_ptr<Description> description) {
  auto& all = self().descriptors;
  const auto index =
      static_cast<size_t>(std::ranges::find(all, nullptr) - all.begin());
  if (index == all.size()) all.emplace_back();
  all[index] = std::move(description);
  return kFirstFd + static_cast<int>(index);
}

void Host::Close(Process& process, int fd) {
  auto& all = process.descriptors;
  const std::shared_ptr<Description> closed =
      std::move(all.at(static_cast<size_t>(fd - kFirstFd)));
  if (closed == nullptr) return;
  for (const auto& each : all) {
    if (auto* const epoll = dynamic_cast<Epoll*>(each.get())) epoll->Remove(fd);
  }
  const auto socket = std::dynamic_pointer_cast<Socket>(closed);
  if (socket != nullptr && std::ranges::find(all, closed) == all.end())
    network_.Close(socket);
}

void Host::CountCall() {
  Process& process = self();
  if (process.calls_left > 0 && --process.calls_left == 0) {
    if (process.loses_power) process.machine.has_power = false;
    Kill(process);
  }
  if (process.calls_until_stall > 0 && --process.calls_until_stall == 0)
    Sleep(process.stall);
}

void Host::Print(int fd, absl::string_view text) {
  Process& process = self();
  if (process.on_output != nullptr) return process.on_output(fd, text);
  process.output.append(text.data(), text.size());
  for (size_t end = 0;
       (end = process.output.find('\n', process.reported_output)) !=
       std::string::npos;) {
    const size_t begin = std::exchange(process.reported_output, end + 1);
    if (options_.on_line != nullptr)
      options_.on_line(
          process,
          absl::string_view(process.output).substr(begin, end - begin));
  }
}

}  // namespace distdb::host
