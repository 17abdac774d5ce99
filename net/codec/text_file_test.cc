#include "net/codec/text_file.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace distdb {
namespace {

// As the parser gets it.
std::string Text(const std::string& bytes) {
  const absl::StatusOr<std::string> text = DecodeText("file", bytes);
  EXPECT_TRUE(text.ok()) << text.status();
  return text.value_or("(error)");
}

std::string Error(absl::string_view bytes) {
  const absl::StatusOr<std::string> text = DecodeText("file", bytes);
  EXPECT_TRUE(absl::IsInvalidArgument(text.status())) << text.status();
  return std::string(text.status().message());
}

// Each character as one unit, the low byte first or last.
std::string Utf16(const std::u16string& text, bool big_endian) {
  std::string bytes;
  for (const char16_t unit : u"\ufeff" + text) {
    const char high = static_cast<char>(unit >> 8);
    const char low = static_cast<char>(unit & 0xff);
    bytes += big_endian ? high : low;
    bytes += big_endian ? low : high;
  }
  return bytes;
}

TEST(DecodeTextTest, TakesWhatEditorsSave) {
  const std::string clean = "a: \"é東😀\"\nb\n";
  EXPECT_EQ(Text(clean), clean);
  EXPECT_EQ(Text("\xef\xbb\xbf" + clean), clean);
  EXPECT_EQ(Text("a: \"é東😀\"\r\nb\r\n"), clean);
  EXPECT_EQ(Text("a: \"é東😀\"\rb\r"), clean);
  for (const bool big_endian : {false, true}) {
    EXPECT_EQ(Text(Utf16(u"a: \"é東😀\"\r\nb\r\n", big_endian)), clean);
  }
  EXPECT_EQ(Text(std::string("\xff\xfe\0\0a\0\0\0", 8)), "a") << "UTF-32";
  EXPECT_EQ(Text("\r\n\r\n\r\r"), "\n\n\n\n");
}

TEST(DecodeTextTest, ReadsFilesOfFewerThanFourBytes) {
  for (const char* text : {"", "a", "ab", "abc"}) EXPECT_EQ(Text(text), text);
  for (const char* mark : {"\xef\xbb\xbf", "\xff\xfe", "\xfe\xff"}) {
    EXPECT_EQ(Text(mark), "");
  }
}

TEST(DecodeTextTest, KeepsInvalidUtf8) {
  EXPECT_EQ(Text("# f\xfcr\n\xe9"), "# f\xfcr\n\xe9");
}

TEST(DecodeTextTest, NamesTheLineOfWhatIsNoText) {
  const std::string error =
      "file:2: unexpected NUL byte, as in a binary file; save the file as "
      "UTF-8";
  EXPECT_EQ(Error(absl::string_view("a\r\nb\0\n", 6)), error);
  EXPECT_EQ(Error(absl::string_view("a\r\nb\0", 5)), error);
  EXPECT_EQ(Error(Utf16(u"a\nb", true) + std::string(2, '\0')), error);
}

TEST(DecodeTextTest, NamesTheLineOfBrokenUtf16) {
  const std::string good = Utf16(u"a\nb", false);
  const std::string error =
      "file:2: the file is UTF-16 or UTF-32 with an invalid character; save "
      "the file as UTF-8";
  EXPECT_EQ(Error(good + "c"), error) << "half a unit";
  EXPECT_EQ(Error(good + "\x3d\xd8"), error) << "half a pair";
  EXPECT_EQ(Error(good + "\x3d\xd8" + std::string("c\0", 2)), error);
  EXPECT_EQ(Error(good + std::string("\0\xde", 2)), error) << "the other half";
}

}  // namespace
}  // namespace distdb
