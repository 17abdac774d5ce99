#include "core/ordered/equivocation.h"

#include <cstddef>
#include <optional>

#include "absl/types/span.h"

namespace distdb::ordered {

bool Equivocation::IsProven(const Notary& notary) const {
  Place longer{shorter.place.index + contents.size(), rival};
  for (const Digest& content : contents)
    longer.digest = Extend(notary.digester, longer.digest, content);
  return rival != shorter.place.digest &&
         notary.Verify(leader, Purpose::kOrder, view, shorter.place,
                       shorter.signature) &&
         notary.Verify(leader, Purpose::kOrder, view, longer, signature);
}

std::optional<Equivocation> FindEquivocation(
    const Notary& notary, absl::Span<const Witness> witnesses) {
  for (const Witness& a : witnesses) {
    for (const Witness& b : witnesses) {
      const Index index = a.ordered.index;
      if (a.view != b.view || index <= b.base.index || index > b.last())
        continue;
      const auto shared = static_cast<ptrdiff_t>(index - b.base.index);
      if (b.accepted[shared - 1] == a.ordered.digest) continue;
      Equivocation proof{notary.quorums.LeaderOf(a.view),
                         a.view,
                         {a.ordered, a.signature},
                         b.accepted[shared - 1],
                         {b.contents.begin() + shared, b.contents.end()},
                         b.signature};
      // A view's initial log comes without the leader's signature.
      if (proof.IsProven(notary)) return proof;
    }
  }
  return std::nullopt;
}

}  // namespace distdb::ordered
