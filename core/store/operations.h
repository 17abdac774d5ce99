// The released path of this header, for programs of other workspaces.

#ifndef DISTDB_CORE_STORE_OPERATIONS_H_
#define DISTDB_CORE_STORE_OPERATIONS_H_

#include "core/apply/operations.h"

#endif  // DISTDB_CORE_STORE_OPERATIONS_H_
