#include "node/command/user_command.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "absl/flags/flag.h"
#include "absl/flags/reflection.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/store/glob.h"
#include "node/api/bcrypt.h"
#include "node/command/command_line.h"
#include "node/command/exit.h"
#include "node/command/sign_in.h"
#include "node/config/client_users.h"
#include "node/config/config.h"
#include "node/config/config.pb.h"

ABSL_FLAG(std::vector<std::string>, rights,
          (std::vector<std::string>{"read", "write"}),
          "The user's permissions: read, write, backup.");
ABSL_FLAG(
    std::vector<std::string>, keys, {"*"},
    "Patterns of the keys that the user may access, such as app:*,job:*.");
ABSL_FLAG(bool, scripts, true,
          "Whether the user may load and run Lua scripts.");
ABSL_FLAG(std::string, change, "",
          "Print the user from this configuration file with a new password; "
          "the current password remains valid too.");

namespace distdb {
namespace {

// The password of the user, and what is told of it.
struct Password {
  std::string text;
  std::string origin;
  bool is_chosen = true;
};

absl::StatusOr<Password> ChoosePassword(const std::string& name) {
  absl::StatusOr<std::string> password = ReadPasswordFile();
  if (!password.ok()) return password.status();
  if (!password->empty()) {
    return Password{*std::move(password),
                    "The password is the one in --password_file."};
  }
  // Beside the name of another user it is that user's.
  const absl::string_view signs_in =
      absl::NullSafeStringView(std::getenv("DISTDB_USER"));
  std::string told = PasswordOfEnvironment();
  if (!told.empty() && (signs_in.empty() || signs_in == name)) {
    return Password{
        std::move(told),
        "The password is the one in DISTDB_PASSWORD. If that is your own "
        "password, unset the variable to generate a new one."};
  }
  std::string drawn = DrawPassword();
  std::string origin =
      absl::StrCat("Generated password (shown only once): ", drawn);
  return Password{std::move(drawn), std::move(origin), /*is_chosen=*/false};
}

absl::Status AddRights(ClientUser& user) {
  for (const std::string& word : absl::GetFlag(FLAGS_rights)) {
    ClientUser::Right right{};
    if (!ClientUser::Right_Parse(absl::AsciiStrToUpper(word), &right)) {
      return absl::InvalidArgumentError(
          absl::StrCat("--rights: \"", word,
                       "\" is not a permission; use read, write, backup"));
    }
    user.add_rights(right);
  }
  return absl::OkStatus();
}

absl::Status AddKeys(ClientUser& user) {
  const std::vector<std::string> patterns = absl::GetFlag(FLAGS_keys);
  if (patterns.empty()) {
    return absl::InvalidArgumentError("--keys: no pattern; use * for all keys");
  }
  bool has_all = false;
  for (const std::string& pattern : patterns) {
    // Behind a comma.
    const absl::string_view text = absl::StripLeadingAsciiWhitespace(pattern);
    if (text.size() > kPatternBytesMax) {
      return absl::InvalidArgumentError(
          absl::StrCat("--keys: a pattern of ", text.size(),
                       " bytes is too long; use at most ", kPatternBytesMax,
                       " bytes, as in app:*"));
    }
    has_all |= text == "*";
    user.add_keys(std::string(text));
  }
  // A user without patterns may also list keys.
  if (has_all) user.clear_keys();
  return absl::OkStatus();
}

absl::StatusOr<ClientUser> MakeNewUser(const std::string& name,
                                       const std::string& password) {
  ClientUser user = MakeUser(name, password);
  if (!absl::GetFlag(FLAGS_scripts)) user.set_scripts(false);
  absl::Status status = AddRights(user);
  status.Update(AddKeys(user));
  status.Update(CheckUser(user));
  if (!status.ok()) return status;
  return user;
}

absl::StatusOr<ClientUser> ChangeUser(const std::string& path,
                                      const std::string& name,
                                      const std::string& password) {
  const absl::StatusOr<NodeConfig> config = LoadNodeConfig(path);
  if (!config.ok()) return config.status();
  const auto found =
      std::find_if(config->users().begin(), config->users().end(),
                   [&](const ClientUser& each) { return each.name() == name; });
  if (found == config->users().end()) {
    return absl::InvalidArgumentError(
        absl::StrCat("--change: ", path, " has no user ", name,
                     "; omit the flag to create a new user"));
  }
  return ChangePassword(*found, password);
}

}  // namespace

std::vector<absl::string_view> UserFlags() {
  return {"rights", "keys", "scripts", "password_file", "change"};
}

int RunUser(const std::vector<std::string>& arguments) {
  const std::string& name = arguments[0];
  if (!absl::GetFlag(FLAGS_change).empty() &&
      (absl::GetFlagReflectionHandle(FLAGS_rights).CurrentValue() !=
           absl::GetFlagReflectionHandle(FLAGS_rights).DefaultValue() ||
       absl::GetFlagReflectionHandle(FLAGS_keys).CurrentValue() !=
           absl::GetFlagReflectionHandle(FLAGS_keys).DefaultValue() ||
       !absl::GetFlag(FLAGS_scripts))) {
    return Fail(kExitBadUsage,
                "--change changes only the password; edit the user's rights, "
                "keys and scripts in the configuration");
  }
  const absl::StatusOr<Password> password = ChoosePassword(name);
  if (!password.ok()) return Fail(kExitBadUsage, password.status());
  const std::string changed = ResolvePath(absl::GetFlag(FLAGS_change));
  absl::StatusOr<ClientUser> user =
      changed.empty() ? MakeNewUser(name, password->text)
                      : ChangeUser(changed, name, password->text);
  if (!user.ok()) return Fail(kExitBadUsage, user.status());
  // A longer one is not guessed.
  if (password->is_chosen && CheckChosenPassword(password->text).ok())
    user->set_password(BcryptHash(password->text));
  std::fprintf(
      stderr,
      "%s the configuration of every node that should have this user, and "
      "reload those nodes (`systemctl reload distdb`, or SIGHUP without "
      "systemd). %s%s\n",
      changed.empty() ? "Add this to"
                      : "Replace the user's entry with this one in",
      changed.empty()
          ? ""
          : "The old password remains valid. Once all clients use the new one, "
            "remove the line earlier_password, and reload again. ",
      password->origin.c_str());
  std::printf("%s", TextOf(*user).c_str());
  return kExitDone;
}

}  // namespace distdb
