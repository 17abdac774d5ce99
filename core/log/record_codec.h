// The bytes of a Record: canonical, one encoding per record.
//
//   record  = kind epoch origin seq [digest] [payload]
//   kind    = 1 byte, with bit 7 set where a payload follows
//   epoch   = 4 bytes, origin = 4 bytes, seq = 8 bytes        little-endian
//   digest  = 32 bytes
//   payload = the rest of the bytes
//
// Whether a digest stands there depends on the kind (core/protocol/record.h). An absent
// payload and an empty one are different records. The token is not in the
// bytes: it is the record's place in the log.

#ifndef DISTDB_CORE_LOG_RECORD_CODEC_H_
#define DISTDB_CORE_LOG_RECORD_CODEC_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/types.h"
#include "core/protocol/record.h"

namespace distdb {

// Appends the encoding to `out`.
void EncodeRecord(const Record& record, std::string& out);

// The record, with `token` as its place. DataLoss naming what is wrong. With a `source`,
// a payload is not copied, but read from there on demand, unless it is small.
absl::StatusOr<Record> DecodeRecord(absl::string_view bytes, Token token,
                                    PayloadSource* source = nullptr);

}  // namespace distdb

#endif  // DISTDB_CORE_LOG_RECORD_CODEC_H_
