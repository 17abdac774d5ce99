// What a replica of a world was given and did is played again identically, from
// its start, after crashes, and from any moment in between.

#include "sim/recording/play.h"

#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "core/driver/owed_tick.h"
#include "core/event.h"
#include "core/recording/recorder.h"
#include "gtest/gtest.h"
#include "sim/choice/choice.h"
#include "sim/observe/observer.h"
#include "sim/observe/verdict.h"
#include "sim/plan/draw_plan.h"
#include "sim/plan/plan.h"
#include "sim/world/node_clock.h"
#include "sim/world/stand_in_digester.h"
#include "sim/world/world.h"

namespace distdb::sim {
namespace {

// Records all replicas of a world as a node records its own: each life begins a
// new recording, and one goes over into the next.
class WorldRecorder : public Observer {
 public:
  // Does something to the effects before they are recorded.
  using Tamper = void (*)(uint64_t step, Effects& effects);

  // `world` outlives the recorder.
  WorldRecorder(const World* world, const Plan& plan, uint64_t bytes,
                Tamper tamper = nullptr)
      : world_(world),
        recorders_(plan.nodes()),
        bytes_(bytes),
        tamper_(tamper) {
    for (size_t i = 0; i < recorders_.size(); ++i) {
      clocks_.push_back(
          {.clock = NodeClock(plan.drift_ppm[i], plan.wall_offset[i],
                              plan.turn_time[i])});
    }
  }

  void OnStart(Time at, NodeId node, absl::Span<const Record>) override {
    clocks_[node.value()].clock.Begin(at);
    clocks_[node.value()].owed = OwedTick();
    const Replica& replica = *world_->replica(node);
    Recorder& recorder = recorders_[node.value()].emplace(
        RecorderOptions{.cluster = 1, .bytes = bytes_, .run_bytes = 100},
        replica);
    while (recorder.Advance(replica) != Recorder::Progress::kTurned) continue;
    Take(recorder, File(node));
  }

  void OnStep(Time at, NodeId node, const Event& event,
              const Effects& effects) override {
    std::optional<Recorder>& recorder = recorders_[node.value()];
    if (!recorder.has_value()) return;
    // The world tells nobody of a Tick that only told the time.
    Clock& clock = clocks_[node.value()];
    if (const Tick* tick = std::get_if<Tick>(&event)) {
      clock.clock.BeginTurn(at);
      clock.owed.Give(tick->now);
    } else if (const Tick told = clock.clock.ReadTurn(at);
               clock.owed.IsOwedBefore(told.now)) {
      clock.owed.Give(told.now);
      Effects nothing;
      nothing.next_deadline = clock.owed.deadline();
      if (tamper_ != nullptr) tamper_(++steps_, nothing);
      ASSERT_TRUE(recorder->OnStep(told, nothing));
    }
    clock.owed.Ask(effects.next_deadline);
    Effects recorded = effects;
    // The world tells of what a replica has skipped as if that were delivered.
    for (const Dot& last : effects.skipped) {
      std::erase_if(recorded.delivered, [&](const Delivery& delivery) {
        return delivery.instance.origin == last.origin &&
               delivery.instance.seq <= last.seq;
      });
    }
    if (tamper_ != nullptr) tamper_(++steps_, recorded);
    ASSERT_TRUE(recorder->OnStep(event, recorded));
    Take(*recorder, File(node));
    const Recorder::Progress progress =
        recorder->Advance(*world_->replica(node));
    if (progress != Recorder::Progress::kTurned) return;
    Finish(node);
    Take(*recorder, File(node));
  }

  void OnClock(Time at, NodeId node, const PeerClock& clock,
               Time next_deadline) override {
    Effects nothing;
    nothing.next_deadline = next_deadline;
    OnStep(at, node, clock, nothing);
  }

  void OnIncident(Time at, NodeId node, Incident incident,
                  Duration by) override {
    NodeClock& clock = clocks_[node.value()].clock;
    if (incident == Incident::kClockJump) clock.Jump(by);
    if (incident == Incident::kPause && by != 0) clock.Suspend(at);
    if (incident == Incident::kGoesOn && clock.suspended_at() != kNever)
      clock.Resume(at);
  }

  void OnCrash(Time, NodeId node, Token) override {
    Finish(node);
    recorders_[node.value()].reset();
  }

  std::vector<std::string> Recordings() {
    for (const auto& [node, file] : files_) done_.push_back(file);
    files_.clear();
    return std::move(done_);
  }

 private:
  std::string& File(NodeId node) { return files_[node]; }
  void Finish(NodeId node) {
    done_.push_back(std::move(files_[node]));
    files_.erase(node);
  }
  static void Take(Recorder& recorder, std::string& file) {
    absl::StrAppend(&file, recorder.current()->Bytes());
    recorder.current()->Clear();
  }

  struct Clock {
    NodeClock clock;
    OwedTick owed = {};
  };

  const World* world_;
  std::vector<std::optional<Recorder>> recorders_;
  std::vector<Clock> clocks_;
  const uint64_t bytes_;
  const Tamper tamper_;
  uint64_t steps_ = 0;
  std::map<NodeId, std::string> files_;
  std::vector<std::string> done_;
};

std::vector<std::string> Record(uint64_t seed, const RunOptions& options,
                                uint64_t bytes,
                                WorldRecorder::Tamper tamper = nullptr) {
  SeedDriver driver(seed);
  Chooser chooser(&driver);
  Plan plan = DrawPlan(chooser, options);
  // Each node has a snapshot of its own under way all the time, and keeps
  // little in memory: so that the states that are recorded are full of things.
  plan.config.snapshot_log_bytes = 2'000;
  plan.config.retained_memory_bytes_max = seed % 3 * 100;
  plan.rare_per_mille = {};
  // Then what a node is told of the time depends on no message that was lost.
  plan.turn_time.assign(plan.turn_time.size(), 0);
  Verdict verdict;
  World world(plan, &chooser, &verdict);
  WorldRecorder recorder(&world, plan, bytes, tamper);
  world.AddObserver(&recorder);
  world.Run();
  return recorder.Recordings();
}

Played PlayAgain(const std::string& recording) {
  const StandInDigester digester;
  return Play(recording, {.digester = &digester});
}

struct Total {
  uint64_t recordings = 0;
  uint64_t later = 0;  // Of them, those that go on from an earlier one.
  uint64_t events = 0;
};

// All recordings of these seeds are played again.
Total ExpectIdentical(const RunOptions& options, uint64_t first_seed,
                      uint64_t seeds, uint64_t bytes) {
  Total total;
  for (uint64_t seed = first_seed; seed < first_seed + seeds; ++seed) {
    for (const std::string& recording : Record(seed, options, bytes)) {
      const Played played = PlayAgain(recording);
      EXPECT_TRUE(played.status.ok())
          << "seed " << seed << ": " << played.status;
      EXPECT_EQ(played.differs, std::nullopt)
          << "seed " << seed << ", event "
          << played.events_before + played.events << ", " << played.events
          << " of its recording: " << played.difference;
      EXPECT_EQ(played.torn_bytes, 0u);
      ++total.recordings;
      total.later += played.events_before > 0 ? 1 : 0;
      total.events += played.events;
    }
  }
  return total;
}

RunOptions OptionsOf(Mode mode) {
  RunOptions options;
  options.mode = mode;
  return options;
}

TEST(Play, WholeLivesAreIdentical) {
  const Total total = ExpectIdentical(OptionsOf(Mode::kBracha), 1, 8, 1 << 30);
  EXPECT_GT(total.recordings, 8u);
  EXPECT_EQ(total.later, 0u);
  EXPECT_GT(total.events, 1'000u);
}

// The next recording begins as soon as the one before has: at states of every
// sort, amid votes, snapshots, full disks and loads. A field that a starting
// state lacks shows here.
TEST(Play, FromAnyMomentOnItIsIdentical) {
  const Total total = ExpectIdentical(OptionsOf(Mode::kBracha), 100, 8, 1);
  EXPECT_GT(total.later, 30u);
}

TEST(Play, TheBaselineIsIdenticalToo) {
  const Total total = ExpectIdentical(OptionsOf(Mode::kBroadcast), 1, 4, 1'000);
  EXPECT_GT(total.later, 10u);
}

TEST(Play, AnEffectThatIsChangedIsNamedWithItsEvent) {
  RunOptions options = OptionsOf(Mode::kBracha);
  options.nodes = 1;
  options.liars = 0;
  const std::vector<std::string> recordings =
      Record(1, options, 1 << 30, [](uint64_t step, Effects& effects) {
        if (step == 3) effects.next_deadline = effects.next_deadline + 1;
      });
  ASSERT_FALSE(recordings.empty());
  const Played played = PlayAgain(recordings[0]);
  EXPECT_TRUE(played.status.ok()) << played.status;
  EXPECT_EQ(played.differs, 3u);
  EXPECT_EQ(played.events, 3u);
  EXPECT_FALSE(played.difference.empty());
}

// Every field of the effects is compared: each of these changes one.
TEST(Play, NoEffectCanChangeUnseen) {
  static constexpr WorldRecorder::Tamper kTampers[] = {
      [](uint64_t, Effects& effects) {
        for (auto& record : effects.persist) ++record.token;
      },
      [](uint64_t, Effects& effects) {
        for (auto& record : effects.persist) record.digest.bytes[31] ^= 1;
      },
      [](uint64_t, Effects& effects) {
        for (auto& envelope : effects.send) envelope.to = NodeSet();
      },
      [](uint64_t, Effects& effects) {
        for (auto& envelope : effects.send_after_persist) {
          ++envelope.message.instance.seq;
        }
      },
      [](uint64_t, Effects& effects) {
        // Held back or not is what matters most.
        for (auto& envelope : effects.send_after_persist) {
          effects.send.push_back(envelope);
        }
        effects.send_after_persist.clear();
      },
      [](uint64_t, Effects& effects) {
        for (auto& reply : effects.replies) reply.existed ^= 1;
      },
      [](uint64_t, Effects& effects) {
        for (auto& delivery : effects.delivered) {
          delivery.digest.bytes[0] ^= 1;
        }
      },
      [](uint64_t, Effects& effects) {
        for (auto& envelope : effects.send_after_persist) {
          const Payload& payload = envelope.message.payload;
          if (!payload.has_value()) continue;
          std::string bytes(payload.bytes());
          bytes.back() = static_cast<char>(bytes.back() ^ 1);
          envelope.message.payload = Payload(std::move(bytes));
        }
      },
      [](uint64_t, Effects& effects) {
        if (effects.discard_before > Token(0)) ++effects.discard_before;
      },
  };
  const RunOptions options = OptionsOf(Mode::kBracha);
  for (size_t i = 0; i < std::size(kTampers); ++i) {
    bool noticed = false;
    for (const std::string& recording :
         Record(5, options, 1 << 30, kTampers[i])) {
      noticed = noticed || PlayAgain(recording).differs.has_value();
    }
    EXPECT_TRUE(noticed) << "change " << i;
  }
}

}  // namespace
}  // namespace distdb::sim
