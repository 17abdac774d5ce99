// The field lists of this mode's payloads. messages.h says which message has which.

#ifndef DISTDB_CORE_ORDERED_LAYOUTS_H_
#define DISTDB_CORE_ORDERED_LAYOUTS_H_

#include "core/payload_layout.h"
#include "core/protocol/message.h"

namespace distdb::ordered {

void EntryLayout(const Message& message, PayloadLayout& layout);
void HeaderLayout(const Message& message, PayloadLayout& layout);
void SliceLayout(const Message& message, PayloadLayout& layout);
void HeadLayout(const Message& message, PayloadLayout& layout);
void DigestLayout(const Message& message, PayloadLayout& layout);
void ContentsLayout(const Message& message, PayloadLayout& layout);
void ViewChangeLayout(const Message& message, PayloadLayout& layout);
void NewViewLayout(const Message& message, PayloadLayout& layout);
void CertificateLayout(const Message& message, PayloadLayout& layout);
void StateLayout(const Message& message, PayloadLayout& layout);
void PieceLayout(const Message& message, PayloadLayout& layout);

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_LAYOUTS_H_
