#include "node/run/user_directory.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/etcd/account.h"
#include "core/store/restore_state.h"
#include "node/api/bcrypt.h"
#include "node/api/sign_in_pace.h"

namespace distdb {
namespace {

absl::Status TooManyPasswords() {
  return absl::UnavailableError(
      "too many password checks are pending; retry in a moment");
}

}  // namespace

void UserDirectory::SetConfigured(Users users) {
  options_.configured = std::move(users);
  Rebuild();
}

void UserDirectory::Refresh(bool is_other_table) {
  const AuthTable* const table = options_.table();
  if (table == nullptr) return;
  const std::pair now(table->revision(), table->is_enabled());
  if (std::exchange(seen_, now) != now || is_other_table) Rebuild();
}

void UserDirectory::Rebuild() {
  std::vector<User> all = options_.configured.all();
  const AuthTable* const table = options_.table();
  if (table != nullptr && (table->is_enabled() || !all.empty())) {
    for (const auto& [name, account] : table->users())
      all.push_back(*table->Find(name));
  }
  std::set<std::string> hashes;
  for (const User& user : all) hashes.insert(user.password);
  std::erase_if(matched_,
                [&](const auto& each) { return !hashes.contains(each.first); });
  const Users before = std::exchange(users_, Users(std::move(all)));
  options_.on_change(users_, before);
}

std::optional<Account> UserDirectory::AccountOf(const User* user) const {
  if (!MayLag()) return std::nullopt;
  if (user == nullptr) return Account();
  if (!user->is_replicated) return std::nullopt;
  return etcd::AccountOf(*user, !options_.configured.empty());
}

bool UserDirectory::MustConfirm(const User* user) const {
  return MayLag() && (user == nullptr ? users_.empty() : user->is_replicated);
}

absl::Status UserDirectory::RefusalOfChange(const absl::Status& wait) const {
  if (wait.ok() || !options_.has_quorum()) return absl::OkStatus();
  return absl::UnavailableError(
      "this node may lack recent changes of the users, so the request was not "
      "applied; retry, or use another node");
}

void UserDirectory::CatchUp(Duration timeout,
                            std::function<void(absl::Status)> then) {
  if (unsent_.empty()) loop_.AddTimer(Time(0), [this] { SendReads(); });
  const auto [read, is_new] = unsent_.try_emplace(timeout);
  if (is_new) read->second = RequestId(++last_read_);
  reads_[read->second].push_back(std::move(then));
}

void UserDirectory::SendReads() {
  for (const auto& [timeout, id] : std::exchange(unsent_, {})) {
    options_.submit({.client = kClient,
                     .request = id,
                     .command = Get{.keys_only = true},
                     .timeout = timeout});
  }
}

void UserDirectory::OnReply(const Reply& reply) {
  // Replies come at the end of an iteration of the event loop, too late for what `then` starts.
  loop_.AddTimer(Time(0),
                 [waiting = std::move(reads_.extract(reply.request).mapped()),
                  status = IsRestoreInProgress(reply.status) ? absl::OkStatus()
                                                             : reply.status] {
                   for (const auto& then : waiting) then(status);
                 });
}

bool UserDirectory::NeedsVerifying(absl::string_view name,
                                   absl::string_view password) const {
  if (std::max(name.size(), password.size()) > AuthTable::kNameBytesMax ||
      users_.SignIn(name, password) != nullptr)
    return false;
  const auto named = users_.Named(name);
  if (named.empty()) return MayLag();
  return std::any_of(named.begin(), named.end(), [](const User& user) {
    return user.is_replicated || IsBcryptHash(user.password);
  });
}

void UserDirectory::Verify(std::string name, std::string password,
                           OnHash then) {
  const auto configured = options_.configured.Named(name);
  if (!MayLag() ||
      (!configured.empty() && configured.size() == users_.Named(name).size()))
    return Match(name, password, std::move(then));
  // Without a quorum the node goes by the users that it has, so root can back up a survivor. Such
  // a session gets no later data: its writes and linearizable reads are checked again.
  const auto match = [=, this](const absl::Status& read) {
    Match(name, password, [=, this](absl::StatusOr<std::string> hash) {
      const AuthTable* const table = options_.table();
      const bool may_be_newer =
          !read.ok() && (table == nullptr || !table->empty());
      then(hash.ok() && hash->empty() && may_be_newer ? read : std::move(hash));
    });
  };
  const bool is_known = users_.Named(name).size() > configured.size();
  if (is_known && !options_.has_quorum()) {
    return match(
        absl::UnavailableError("this node has no quorum, and that is not the "
                               "last password that it knows"));
  }
  CatchUp(/*timeout=*/0, match);
}

void UserDirectory::Match(const std::string& name, const std::string& password,
                          OnHash then) {
  std::vector<std::string> hashes;
  std::string known;
  for (const User& user : users_.Named(name)) {
    if (!IsBcryptHash(user.password)) continue;
    hashes.push_back(user.password);
    const auto matched = matched_.find(user.password);
    if (matched != matched_.end() &&
        matched->second == HashPassword(password, user.password))
      known = user.password;
  }
  if (hashes.empty() || !known.empty()) return Post(std::move(then), known);
  auto& passwords = matching_[hashes];
  if (!passwords.contains(password) &&
      std::ssize(passwords) >= SignInPace::kWrongAtOnce)
    return Post(std::move(then), TooManyPasswords());
  passwords[password].push_back(std::move(then));
  if (passwords[password].size() > 1) return;
  const auto work = [hashes, password] {
    for (const std::string& hash : hashes) {
      if (MatchesBcrypt(password, hash)) return hash;
    }
    return std::string();
  };
  Enqueue({work, std::bind_front(&UserDirectory::FinishMatch, this, hashes,
                                 password)});
}

void UserDirectory::FinishMatch(const std::vector<std::string>& hashes,
                                const std::string& password,
                                const absl::StatusOr<std::string>& hash) {
  if (hash.ok() && !hash->empty())
    matched_[*hash] = HashPassword(password, *hash);
  auto& passwords = matching_.at(hashes);
  const auto waiting = passwords.extract(password);
  if (passwords.empty()) matching_.erase(hashes);
  for (const OnHash& then : waiting.mapped()) then(hash);
}

void UserDirectory::Post(OnHash then, absl::StatusOr<std::string> result) {
  loop_.AddTimer(Time(0), [then = std::move(then), result = std::move(result)] {
    then(result);
  });
}

void UserDirectory::Hash(std::string password, OnHash then) {
  Enqueue({[password = std::move(password)] { return BcryptHash(password); },
           std::move(then)});
}

void UserDirectory::Enqueue(Job job) {
  if (jobs_.size() >= kWaitingMax)
    return Post(std::move(job.then), TooManyPasswords());
  jobs_.push_back(std::move(job));
  if (jobs_.size() == 1) StartNext();
}

void UserDirectory::StartNext() {
  if (thread_ == nullptr) thread_ = std::make_unique<SyncThread>(&loop_);
  const auto result = std::make_shared<std::string>();
  thread_->Start(
      [result, work = std::move(jobs_.front().work)] {
        *result = work();
        return absl::OkStatus();
      },
      [this, result](const absl::Status&) {
        const OnHash then = std::move(jobs_.front().then);
        jobs_.pop_front();
        if (!jobs_.empty()) StartNext();
        then(*result);
      });
}

}  // namespace distdb
