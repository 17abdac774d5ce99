#include "node/etcd/reflection.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "node/etcd/methods.h"
#include "node/etcd/reflection.pb.h"

namespace distdb {
namespace {

namespace pb = google::protobuf;

const pb::FileDescriptor* Find(const reflection::Request& request) {
  const pb::DescriptorPool& all = *pb::DescriptorPool::generated_pool();
  return request.has_file_by_filename()
             ? all.FindFileByName(request.file_by_filename())
             : all.FindFileContainingSymbol(request.file_containing_symbol());
}

}  // namespace

bool IsReflection(absl::string_view path) {
  return path == "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo" ||
         path ==
             "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo";
}

std::string Reflect(const std::string& request) {
  reflection::Response response;
  reflection::Request& asked = *response.mutable_original_request();
  if (!asked.ParseFromString(request)) return "";
  response.set_valid_host(asked.host());
  if (asked.has_list_services()) {
    for (const pb::FileDescriptor* file : EtcdFiles()) {
      for (int i = 0; i < file->service_count(); ++i) {
        response.mutable_list_services_response()->add_service()->set_name(
            file->service(i)->full_name());
      }
    }
  } else if (const auto* api = Find(asked);
             absl::c_linear_search(EtcdFiles(), api)) {
    pb::FileDescriptorProto file;
    api->CopyTo(&file);
    response.mutable_file_descriptor_response()->add_file_descriptor_proto(
        file.SerializeAsString());
  } else {
    response.mutable_error_response()->set_error_code(
        static_cast<int>(absl::StatusCode::kNotFound));
    response.mutable_error_response()->set_error_message(
        "there is no such file or symbol");
  }
  return response.SerializeAsString();
}

}  // namespace distdb
