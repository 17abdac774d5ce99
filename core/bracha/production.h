// The settings of a real node, which scenarios can ask for too.

#ifndef DISTDB_CORE_BRACHA_PRODUCTION_H_
#define DISTDB_CORE_BRACHA_PRODUCTION_H_

#include "core/base/types.h"
#include "core/bracha/settings.h"

namespace distdb::bracha {

inline constexpr Settings kProduction{.early = Early::kWhereMostDo,
                                      .scrub_interval = 10 * kSecond,
                                      .forget_interval = 10 * kSecond};

}  // namespace distdb::bracha

#endif  // DISTDB_CORE_BRACHA_PRODUCTION_H_
