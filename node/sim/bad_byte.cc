#include "node/sim/bad_byte.h"

#include <signal.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "node/sim/data_set.h"
#include "node/sim/file_parts.h"
#include "node/sim/program.h"

namespace distdb::node_sim {
namespace {

constexpr char kIntactCopy[] = "intact-data";
// A lone node can go back to its old files, since no peer remembers its votes.
constexpr int kLoneRounds = 16;

class BadByteCheck {
 public:
  BadByteCheck(const Plan& plan, Dice dice, Cluster* cluster, Story* story)
      : is_lone_(plan.voters == 1),
        dice_(dice),
        story_(*story),
        node_(cluster->PickServer(dice_)),
        data_(plan, node_, dice_.OneOf<size_t>({1'000, 4'000}), Own().damage,
              story) {}

  void Run() {
    const std::string overwritten = WriteData();
    StopNode();
    auto parts = FindFileParts(node_.data_dir());
    for (const FilePart& header : parts["the header of a retired segment"]) {
      const size_t at = TextOf(header.path).find(overwritten);
      if (at != std::string::npos)
        parts["a value that a compare-and-swap has replaced"].push_back(
            {header.path, at, overwritten.size()});
    }
    std::erase_if(parts, [](const auto& each) { return each.second.empty(); });
    std::filesystem::copy(node_.data_dir(), kIntactCopy);
    for (int round = 0; round < (is_lone_ ? kLoneRounds : 1) && !parts.empty();
         ++round) {
      const auto kind = parts.extract(std::next(
          parts.begin(), static_cast<ptrdiff_t>(dice_.Below(parts.size()))));
      std::filesystem::remove_all(node_.data_dir());
      std::filesystem::copy(kIntactCopy, node_.data_dir());
      DamageAndStart(kind.key(),
                     kind.mapped()[dice_.Below(kind.mapped().size())]);
    }
  }

 private:
  // Returns a value that the last log entry has compared and replaced.
  std::string WriteData() {
    data_.Grow(700'000);
    if (dice_.OneIn(2)) {
      data_.DeleteAllButEvery(3);
      data_.Compact();
      host_.Sleep(5 * kSecond);  // Cleaning copies the rest.
    }
    data_.Grow(dice_.Below(300'000));
    return data_.SwapOldest();
  }

  void StopNode() {
    // Until the sync mark covers the last records, their damage looks like a torn write.
    data_.Await("the log never comes to rest", [this] {
      const std::string before = LogText();
      host_.Sleep(300 * kMillisecond);
      return LogText() == before
                 ? absl::OkStatus()
                 : absl::UnavailableError("its files keep changing");
    });
    ++node_.holds;
    node_.is_told_to_stop = true;
    host_.Signal(*node_.process, dice_.OneOf({SIGKILL, SIGTERM}));
    host_.AwaitEnd(*node_.process);
  }

  std::string LogText() const {
    std::string text;
    for (const std::string& file : LogFilesOf(node_)) text += TextOf(file);
    return text;
  }

  // Returns the key whose value has that byte, or "".
  std::string FlipBit(const std::string& path, size_t at) {
    const std::string bytes = TextOf(path);
    std::fstream(path, std::ios::in | std::ios::out | std::ios::binary)
        .seekp(static_cast<std::streamoff>(at))
        .put(static_cast<char>(bytes[at] ^ (1 << dice_.Below(8))));
    const size_t begin = bytes.rfind('<', at);
    for (const auto& [key, value] : data_.values()) {
      if (begin <= at && at - begin < value.size() &&
          bytes.compare(begin, value.size(), value) == 0)
        return key;
    }
    return "";
  }

  void DamageAndStart(const std::string& kind, const FilePart& part) {
    const size_t at = part.offset + dice_.Below(part.size);
    story_.Tell("fault", absl::StrCat("byte ", at, " of ", part.path,
                                      " is corrupted, in ", kind));
    const std::string damaged_key = FlipBit(part.path, at);
    host::Process& process =
        SpawnDistdb(host_, node_.machine, node_.name(),
                    {"serve", "--config=" + node_.dir + "/node.textproto"});
    data_.Await(
        "a node neither serves nor exits after a bad byte in " + kind, [&] {
          return process.is_alive()
                     ? StatusOf(
                           RedisConnection(node_.access).Call({"GET", "note"}))
                     : absl::OkStatus();
        });
    if (process.is_alive()) {
      story_.Expect(Own().damage, part.start != FilePart::Start::kFails,
                    "a node serves despite a bad byte in " + kind);
      data_.Verify(node_, is_lone_ ? damaged_key : "");
      return host_.Kill(process);
    }
    story_.Expect(
        Own().damage,
        part.start != FilePart::Start::kSucceeds && AdvisesToMoveLog(process),
        absl::StrCat("a node exits after a bad byte in ", kind, ": ",
                     LastLineOf(process)));
    host_.Sleep(kMicrosecond);  // A violation ends the run here.
    if (is_lone_) return;
    story_.Tell("operator", "removes the log of " + node_.name());
    RemoveLog(node_);
    --node_.holds;
    data_.Verify(node_);
  }

  const bool is_lone_;
  Dice dice_;
  host::Host& host_ = *host::Host::Current();
  Story& story_;
  Node& node_;
  DataSet data_;
};

}  // namespace

void DamageBytesAndCheck(const Plan& plan, Dice dice, Cluster& cluster,
                         Story& story) {
  BadByteCheck(plan, dice, &cluster, &story).Run();
}

}  // namespace distdb::node_sim
