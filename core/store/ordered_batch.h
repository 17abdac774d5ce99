// The released path of this header, for programs of other workspaces.

#ifndef DISTDB_CORE_STORE_ORDERED_BATCH_H_
#define DISTDB_CORE_STORE_ORDERED_BATCH_H_

#include "core/apply/ordered_batch.h"

#endif  // DISTDB_CORE_STORE_ORDERED_BATCH_H_
