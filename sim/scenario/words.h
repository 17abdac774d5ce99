// The words of scenario files: nodes, instances, durations and moments, read
// from strings. scenario.proto describes them for people.
//
// Every function returns InvalidArgument with one clause that names the wrong
// word, and what would be right; the caller adds where it stands. Pure.

#ifndef DISTDB_SIM_SCENARIO_WORDS_H_
#define DISTDB_SIM_SCENARIO_WORDS_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/digest.h"
#include "core/base/types.h"
#include "core/protocol/message.h"
#include "core/protocol/record.h"
#include "sim/plan/plan.h"

namespace distdb::sim {

// "p0" … of a cluster of `nodes`.
absl::StatusOr<NodeId> ReadNode(absl::string_view word, int nodes);

// "0:1" or "p0:1", in epoch 1.
absl::StatusOr<InstanceId> ReadInstance(absl::string_view word, int nodes);
// The same, of messages that a scenario looks for. Their number may be a view, and so be large.
absl::StatusOr<InstanceId> ReadSoughtInstance(absl::string_view word,
                                              int nodes);

// As a liar may name one: any numbers, also of no node and of no instance.
absl::StatusOr<InstanceId> ReadAnyInstance(absl::string_view word);

// What WriteDuration and the like write, the functions above read.
std::string WriteNode(NodeId node);
std::string WriteInstance(const InstanceId& instance);

// "SEND", also of another program's kinds: where one of them is called like one of distdb's
// ("VOTE"), it is meant. And the numbers that a message of such a kind carries: "ballot 3,
// accepted 1". Those not named are 0.
absl::StatusOr<MessageKind> ReadMessageKind(absl::string_view word);
absl::StatusOr<RecordKind> ReadRecordKind(absl::string_view word);
absl::StatusOr<Digest> ReadNumbersOf(MessageKind kind, absl::string_view text);
std::string WriteNumbersOf(const Message& message);

// No scenario comes that far.
inline constexpr uint64_t kSeqMax = 1'000'000;
// From here on they are the numbers of questions about the store (COMPARE).
inline constexpr uint64_t kQuestionsBegin = 1'000'000'000'000;

inline constexpr Duration kDay = 24 * 3600 * kSecond;

// "5ms", "250us", "0"; at most `most`.
absl::StatusOr<Duration> ReadDuration(absl::string_view word,
                                      Duration most = kDay);
// In the largest unit in which it is a whole number. Not negative.
std::string WriteDuration(Duration duration);

// "5ms", "p2 delivered 0:1", "5ms after p2 stored READY 0:1".
absl::StatusOr<When> ReadWhen(absl::string_view words, int nodes);
std::string WriteWhen(const When& when);

// What a scenario is called that is written to the file `path`: as the file, but
// for what no name may have.
std::string NameOfFile(const std::string& path);

}  // namespace distdb::sim

#endif  // DISTDB_SIM_SCENARIO_WORDS_H_
