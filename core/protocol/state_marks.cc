#include "core/protocol/state_marks.h"

#include <algorithm>
#include <iterator>
#include <map>

namespace distdb {
namespace {

constexpr uint64_t kDistances[] = {1 << 8, 1 << 14, 1 << 20};

}  // namespace

void StateMarks::BeforeEntry(uint64_t position, uint64_t checksum) {
  // What a store was before its first entry here, only its snapshot knows.
  if (last_.has_value()) {
    marks_.resize(std::size(kDistances));
    for (size_t i = 0; i < std::size(kDistances); ++i) {
      const uint64_t place = (position - 1) / kDistances[i] * kDistances[i];
      if (place >= *last_ && place > marks_[i].position) {
        marks_[i] = {place, checksum};
      }
    }
  }
  last_ = position;
}

std::vector<StateMark> StateMarks::Tell(uint64_t checksum) const {
  std::vector<StateMark> marks;
  if (last_.has_value()) marks.push_back({*last_, checksum});
  std::copy_if(marks_.begin(), marks_.end(), std::back_inserter(marks),
               [](const StateMark& mark) { return mark.position > 0; });
  return marks;
}

bool StateMarks::IsOvertaken(NodeSet voters) const {
  const NodeSet ahead = voters.Where([this](NodeId node) {
    const auto told = told_.find(node);
    return told != told_.end() && !told->second.empty() &&
           told->second.front().position >= last_;
  });
  return last_.has_value() && ahead.size() > voters.size() / 2;
}

bool StateMarks::Differs(NodeSet voters, uint64_t checksum) const {
  for (const StateMark& own : Tell(checksum)) {
    std::map<uint64_t, NodeSet> named;
    for (const auto& [node, marks] : told_) {
      for (const StateMark& mark : marks) {
        if (mark.position != own.position || !voters.Contains(node)) continue;
        named[mark.checksum].Insert(node);
      }
    }
    for (const auto& [other, nodes] : named) {
      if (other != own.checksum && nodes.size() > voters.size() / 2) {
        return true;
      }
    }
  }
  return false;
}

}  // namespace distdb
