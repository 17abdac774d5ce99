#include "net/resp/users.h"

#include <openssl/crypto.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "core/store/glob.h"
#include "net/resp/commands.h"
#include "net/tls/sha256.h"

namespace distdb {
namespace {

constexpr absl::string_view kSha256 = "sha256";
constexpr absl::string_view kNoAuth = "NOAUTH Authentication required.";

// What somebody may send who has not signed in.
constexpr absl::string_view kBefore[] = {"auth", "hello", "quit", "reset"};

// They look at keys that they do not name.
constexpr absl::string_view kOfAllKeys[] = {
    "distdb.backup", "distdb.list", "distdb.members", "distdb.restore",
    "flushall",      "flushdb",     "keys",           "randomkey",
    "scan",          "slowlog"};

// They write, and tell what was there or can make it be told: as Redis' key
// specifications have it.
constexpr absl::string_view kWritesAndReads[] = {
    "decr", "decrby", "getdel",      "getex",  "getset",
    "incr", "incrby", "incrbyfloat", "rename", "renamenx"};

// What they hear is chosen for each message (MayHearOf).
constexpr absl::string_view kHearsOfKeys[] = {"psubscribe", "subscribe"};

template <typename Names>
bool IsAmong(absl::string_view name, const Names& names) {
  return std::find(std::begin(names), std::end(names), name) != std::end(names);
}

bool HasFlag(const CommandEntry& command, absl::string_view flag) {
  const std::vector<absl::string_view> flags =
      absl::StrSplit(command.flags, ' ');
  return IsAmong(flag, flags);
}

// SET key value … GET.
bool IsSetWithGet(const CommandEntry& command,
                  const CommandArguments& arguments) {
  constexpr size_t kOptions = 3;
  return command.name == "set" && arguments.size() > kOptions &&
         std::any_of(arguments.begin() + kOptions, arguments.end(),
                     [](const std::string& option) {
                       return absl::EqualsIgnoreCase(option, "get");
                     });
}

// All that it needs.
uint8_t RightsFor(const CommandEntry& command,
                  const CommandArguments& arguments) {
  if (command.name == "distdb.backup") return kRightToBackUp;
  if (command.name == "distdb.members" && arguments.size() > 1) {
    return kRightToRead | kRightToWrite | kRightToBackUp;
  }
  if (HasFlag(command, "write")) {
    const bool reads = IsAmong(command.name, kWritesAndReads) ||
                       IsSetWithGet(command, arguments);
    return reads ? kRightToWrite | kRightToRead : kRightToWrite;
  }
  const bool is_of_keys = command.keys.first > 0 ||
                          IsAmong(command.name, kOfAllKeys) ||
                          IsAmong(command.name, kHearsOfKeys);
  return is_of_keys ? kRightToRead : 0;
}

bool MayTouch(const User& user, absl::string_view key) {
  return user.keys.empty() || std::any_of(user.keys.begin(), user.keys.end(),
                                          [key](const std::string& pattern) {
                                            return MatchesGlob(pattern, key);
                                          });
}

bool MayTouchAll(const User& user, const CommandEntry& command,
                 const CommandArguments& arguments) {
  if (user.keys.empty()) return true;
  if (IsAmong(command.name, kOfAllKeys)) return false;
  const std::vector<absl::string_view> keys = KeysOf(command, arguments);
  return std::all_of(keys.begin(), keys.end(), [&user](absl::string_view key) {
    return MayTouch(user, key);
  });
}

}  // namespace

std::string HashPassword(absl::string_view password, absl::string_view salt) {
  Sha256 digest;
  digest.Add(salt);
  digest.Add(password);
  return absl::StrCat(kSha256, ":", absl::BytesToHexString(salt), ":",
                      absl::BytesToHexString(digest.Finish()));
}

bool IsPasswordHash(absl::string_view text) {
  const std::vector<absl::string_view> parts = absl::StrSplit(text, ':');
  return parts.size() == 3 && parts[0] == kSha256 &&
         parts[2].size() == 2 * Sha256::kBytes && parts[1].size() % 2 == 0 &&
         std::all_of(parts[1].begin(), parts[1].end(), absl::ascii_isxdigit) &&
         std::all_of(parts[2].begin(), parts[2].end(), absl::ascii_isxdigit);
}

const User* Users::SignIn(absl::string_view name,
                          absl::string_view password) const {
  for (const User& user : users_) {
    if (user.name != name) continue;
    const std::vector<absl::string_view> parts =
        absl::StrSplit(user.password, ':');
    const std::string given =
        HashPassword(password, absl::HexStringToBytes(parts[1]));
    const std::string kept = absl::AsciiStrToLower(user.password);
    // In a time that says nothing of where they differ.
    const bool is_right =
        given.size() == kept.size() &&
        CRYPTO_memcmp(given.data(), kept.data(), kept.size()) == 0;
    if (is_right) return &user;
  }
  return nullptr;
}

const User* Users::Certified(absl::string_view name) const {
  const auto found =
      std::find_if(users_.begin(), users_.end(),
                   [name](const User& user) { return user.name == name; });
  return found == users_.end() ? nullptr : &*found;
}

const User* Users::Find(const User& earlier) const {
  for (const User& user : users_) {
    if (user.name == earlier.name && user.password == earlier.password) {
      return &user;
    }
  }
  return nullptr;
}

bool MayHearOf(const User& user, absl::string_view key) {
  return (user.rights & kRightToRead) != 0 && MayTouch(user, key);
}

std::string Denial(const User* user, const CommandArguments& arguments) {
  const std::string name = absl::AsciiStrToLower(arguments[0]);
  if (user == nullptr) {
    return IsAmong(name, kBefore) ? "" : std::string(kNoAuth);
  }
  const CommandEntry* const command = FindCommand(name);
  if (command == nullptr) return "";
  const uint8_t needed = RightsFor(*command, arguments);
  const bool is_script = name == "script" || name.starts_with("eval");
  if ((user->rights & needed) != needed ||
      (is_script && !user->may_run_scripts)) {
    return absl::StrCat("NOPERM User ", user->name,
                        " has no permissions to run the '", name, "' command");
  }
  if (MayTouchAll(*user, *command, arguments)) return "";
  return absl::StrCat("NOPERM No permissions to access a key: User ",
                      user->name, " may use the keys ",
                      absl::StrJoin(user->keys, ", "), ", one by one");
}

}  // namespace distdb
