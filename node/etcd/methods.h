// The methods of etcd's v3 API that a node answers, for both transports.

#ifndef DISTDB_NODE_ETCD_METHODS_H_
#define DISTDB_NODE_ETCD_METHODS_H_

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <memory>
#include <typeinfo>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "node/api/command_needs.h"

namespace distdb {

using EtcdMessage = google::protobuf::Message;

struct EtcdMethod {
  const google::protobuf::MethodDescriptor* rpc = nullptr;
  absl::string_view name;  // In JSON, behind "/v3/".
  // Prototypes.
  const EtcdMessage* request = nullptr;
  const EtcdMessage* response = nullptr;
  CommandNeeds needs = {};
};

// By its gRPC path or its name. An unknown one gets an error with a remedy.
absl::StatusOr<const EtcdMethod*> FindEtcdMethod(absl::string_view name);

// The files that declare the methods.
std::vector<const google::protobuf::FileDescriptor*> EtcdFiles();

inline std::unique_ptr<EtcdMessage> NewMessage(const EtcdMessage* prototype) {
  return std::unique_ptr<EtcdMessage>(prototype->New());
}

// Null for a message of another type.
template <typename Type>
Type* MessageAs(EtcdMessage& message) {
  return typeid(message) == typeid(Type) ? static_cast<Type*>(&message)
                                         : nullptr;
}

// Whether a call of this name lasts for as long as its client waits.
inline bool IsLongCall(absl::string_view name) {
  return name == "watch" || name == "lock/lock" ||
         name == "election/campaign" || name == "election/observe";
}

}  // namespace distdb

#endif  // DISTDB_NODE_ETCD_METHODS_H_
