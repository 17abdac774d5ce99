// DescriptorBudget: the file descriptors that the clients of all ports share, and the memory of
// their connections.
//
// Each use has a small reserve that the others cannot take, so no kind of client locks out another.
// The rest goes to whoever asks first, unless the clients have used up their memory.
//
// A refusal is remembered, so that the ports can take descriptors back from stalled clients, and
// do so only while another client needs one.

#ifndef DISTDB_NET_DESCRIPTOR_BUDGET_H_
#define DISTDB_NET_DESCRIPTOR_BUDGET_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>

namespace distdb {

enum class DescriptorUse : uint8_t {
  kShortHttp,  // Handshakes, health checks and other requests that end soon.
  kLongHttp,   // Watches and lock waiters in HTTP/1.
  kHttp2,
  kRedis,
};

class DescriptorBudget {
 public:
  // The descriptors of one connection.
  class Share {
   public:
    // `budget` outlives it, and has `count` available.
    Share(DescriptorBudget* budget, DescriptorUse use, size_t count);
    ~Share() {
      budget_.memory_bytes_ -= memory_bytes_;
      Set(use_, 0);
    }
    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;

    size_t count() const { return count_; }
    void ShrinkTo(size_t count);
    // What the connection takes while it is idle.
    void AddMemory(size_t bytes) {
      memory_bytes_ += bytes;
      budget_.memory_bytes_ += bytes;
    }
    // False: `use` has no room, and the share stays as it is.
    bool TryMoveTo(DescriptorUse use);
    // For a connection that is about to end, or to time out.
    void MoveTo(DescriptorUse use) { Set(use, count_); }

   private:
    void Set(DescriptorUse use, size_t count);

    DescriptorBudget& budget_;
    DescriptorUse use_;
    size_t count_ = 0;
    size_t memory_bytes_ = 0;
  };

  // What a TLS session adds to the memory of a connection.
  static constexpr size_t kTlsBytes = 20 * 1024;
  // The most that the reserves of the other uses keep from one.
  static constexpr size_t kOtherReservesMax = 512;

  explicit DescriptorBudget(size_t total);
  DescriptorBudget(const DescriptorBudget&) = delete;
  DescriptorBudget& operator=(const DescriptorBudget&) = delete;

  size_t total() const { return total_; }
  size_t memory_bytes() const { return memory_bytes_; }
  void SetMemoryIsFull(bool is_full);
  size_t Available(DescriptorUse use) const;
  size_t ReserveOf(DescriptorUse use) const { return Of(use).reserve; }

  // Whether `count` are available. If not, that counts as a refusal.
  bool Admits(DescriptorUse use, size_t count);
  // How many were refused since the last call, to clients whom the descriptors of `use` would help.
  size_t TakeDemandFor(DescriptorUse use) {
    return std::exchange(Of(use).demand, 0);
  }

  // Called after each change of what is available, and must not change a share. May be null.
  void SetObserver(std::function<void()> observer) {
    observer_ = std::move(observer);
  }

 private:
  struct Account {
    size_t reserve = 0;
    size_t used = 0;
    size_t demand = 0;

    size_t UnusedReserve() const { return used < reserve ? reserve - used : 0; }
  };

  Account& Of(DescriptorUse use) { return accounts_[static_cast<size_t>(use)]; }
  const Account& Of(DescriptorUse use) const {
    return accounts_[static_cast<size_t>(use)];
  }

  const size_t total_;
  size_t memory_bytes_ = 0;
  bool is_memory_full_ = false;
  std::array<Account, static_cast<size_t>(DescriptorUse::kRedis) + 1> accounts_;
  std::function<void()> observer_;
};

}  // namespace distdb

#endif  // DISTDB_NET_DESCRIPTOR_BUDGET_H_
