#include "node/wal/cached_reader.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <string>

#include "net/unique_fd.h"
#include "node/testing/files.h"
#include "node/testing/temp_dir.h"

namespace distdb {
namespace {

TEST(CachedReaderTest, ReadsAllOfARangeOrReportsAMiss) {
  const TempDir dir;
  const std::string path = dir.path() + "/file";
  std::string bytes;
  while (bytes.size() < 100'000) bytes += std::to_string(bytes.size());
  WriteFile(path, bytes);
  const UniqueFd fd(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  for (const auto method :
       {CachedReader::Method::kNoWait, CachedReader::Method::kMincore}) {
    CachedReader reader(fd.get(), method);
    std::string got(10'000, '\0');
    for (const size_t offset : {1, 4'095, 80'000}) {
      EXPECT_TRUE(reader.Read(offset, absl::MakeSpan(got)));
      EXPECT_EQ(got, bytes.substr(offset, got.size()));
    }
    EXPECT_FALSE(reader.Read(bytes.size() - 9'999, absl::MakeSpan(got)))
        << "a short read";
    EXPECT_FALSE(reader.Read(bytes.size(), absl::MakeSpan(got)))
        << "an empty one";
  }
}

}  // namespace
}  // namespace distdb
