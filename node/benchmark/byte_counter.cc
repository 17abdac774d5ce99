// With LD_PRELOAD, counts the bytes that a process copies and hashes in long runs. The file that
// BYTE_COUNTS names always has these two numbers.

#include <dlfcn.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstdlib>

namespace {

struct Counts {
  std::atomic<uint64_t> copied;
  std::atomic<uint64_t> hashed;
};

constexpr size_t kCountedBytesMin = 1024;
Counts* counts = nullptr;

[[gnu::constructor]] void MapCounts() {
  const char* const path = std::getenv("BYTE_COUNTS");
  const int file = path == nullptr ? -1 : open(path, O_RDWR | O_CREAT, 0600);
  if (file < 0 || ftruncate(file, sizeof(Counts)) != 0) std::abort();
  counts = static_cast<Counts*>(mmap(
      nullptr, sizeof(Counts), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0));
  close(file);
}

void Count(std::atomic<uint64_t> Counts::*counter, size_t bytes) {
  if (counts != nullptr && bytes >= kCountedBytesMin) counts->*counter += bytes;
}

}  // namespace

void* Move(void* to, const void* from, size_t bytes) asm("memmove");
void* Move(void* to, const void* from, size_t bytes) {
  static auto* const real =
      reinterpret_cast<decltype(&Move)>(dlsym(RTLD_NEXT, "memmove"));
  Count(&Counts::copied, bytes);
  return real(to, from, bytes);
}

[[gnu::alias("memmove")]] void* Copy(void*, const void*, size_t) asm("memcpy");

int Hash(void* context, const void* data, size_t bytes) asm("EVP_DigestUpdate");
int Hash(void* context, const void* data, size_t bytes) {
  static auto* const real =
      reinterpret_cast<decltype(&Hash)>(dlsym(RTLD_NEXT, "EVP_DigestUpdate"));
  Count(&Counts::hashed, bytes);
  return real(context, data, bytes);
}
