#include "node/logging/format.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/string_view.h"
#include "core/client/command.h"

namespace distdb {
namespace {

TEST(FormatTest, PrintableTextStaysAsItIs) {
  EXPECT_EQ(Printable("alice \\ \"b\""), "alice \\ \"b\"");
  EXPECT_EQ(Printable("Zürich 東京 😀"), "Zürich 東京 😀");
}

TEST(FormatTest, EverythingElseIsEscapedOnOneLine) {
  EXPECT_EQ(Printable("a\nb"), "a\\nb");
  EXPECT_EQ(Printable(absl::string_view("\0\x7f", 2)), "\\000\\177");
  EXPECT_EQ(Printable("\xff"), "\\377");
  EXPECT_EQ(Printable("\xc3"), "\\303");                    // Cut short.
  EXPECT_EQ(Printable("\xc0\x80"), "\\300\\200");           // Overlong.
  EXPECT_EQ(Printable("\xed\xa0\x80"), "\\355\\240\\200");  // A surrogate.
  EXPECT_EQ(Printable("\xc2\x85"), "\\302\\205");  // A control character.
}

TEST(FormatTest, WhatIsEscapedCanBeUndone) {
  EXPECT_EQ(Escaped("a b"), "a b");
  EXPECT_EQ(Escaped("a\nb"), "a\\nb");
  EXPECT_EQ(Escaped("a\\nb"), "a\\\\nb");
}

TEST(FormatTest, AFileGetsTheBytesAndATextItsLastLineEnd) {
  const std::string binary("\0\xff\n\x01", 4);
  EXPECT_EQ(FileText(binary), binary);
  EXPECT_EQ(FileText("listen 80;\n\troot /srv;\n"),
            "listen 80;\n\troot /srv;\n");
  EXPECT_EQ(FileText("listen 80;\r\nroot /é;"), "listen 80;\r\nroot /é;\n");
  EXPECT_EQ(FileText(""), "");
}

TEST(FormatTest, AnEntryIsOneLine) {
  EXPECT_EQ(FormatEntry(KeyValue{"a\tb", "c"}), "a\\tb\tc");
}

TEST(FormatTest, AShellReadsAWordAsItIs) {
  EXPECT_EQ(ShellWord("/tmp/cluster-1/node_1.textproto"),
            "/tmp/cluster-1/node_1.textproto");
  EXPECT_EQ(ShellWord("/home/Ada Lovelace"), "'/home/Ada Lovelace'");
  EXPECT_EQ(ShellWord("Ada's $HOME"), "'Ada'\\''s $HOME'");
  EXPECT_EQ(ShellWord(""), "''");
}

}  // namespace
}  // namespace distdb
