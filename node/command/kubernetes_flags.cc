#include "node/command/kubernetes_flags.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/flags/flag.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "core/base/version.h"
#include "node/command/size_flag.h"
#include "node/config/manifests.h"

ABSL_FLAG(
    bool, kubernetes, false,
    "Also write DIR/kubernetes.yaml, which runs the cluster as StatefulSets.");
ABSL_FLAG(std::string, namespace, "",
          "With --kubernetes: the namespace; by default `default`.");
ABSL_FLAG(std::string, name, "",
          "With --kubernetes: the name of the client Service, and the prefix "
          "of all other names; by default distdb.");
ABSL_FLAG(std::string, image, "",
          "With --kubernetes: the container image; by default distdb:VERSION.");
ABSL_FLAG(
    absl::optional<distdb::Size>, storage, absl::nullopt,
    "With --kubernetes: the size of each node's volume, which holds a third "
    "as much data and history; by default three times --memory_max, and "
    "at least 8GiB.");
ABSL_FLAG(std::string, storage_class, "",
          "With --kubernetes: the StorageClass of the volumes; if omitted, "
          "Kubernetes uses its default class.");

namespace distdb {
namespace {

constexpr size_t kNamespaceBytesMax = 63;
// A StatefulSet's name may have 52, as a label adds a hash to it. Ours end with up to "-64".
constexpr size_t kServiceNameBytesMax = 49;
constexpr size_t kStorageClassBytesMax = 253;

// Takes the flag's value if there is one, and checks it as a name of Kubernetes.
absl::Status TakeObjectName(const absl::Flag<std::string>& flag,
                            absl::string_view punctuation, size_t bytes_max,
                            std::string& name) {
  const std::string given = absl::GetFlag(flag);
  if (given.empty()) return absl::OkStatus();
  name = given;
  const auto is_allowed = [&](char c) {
    return absl::ascii_islower(c) || absl::ascii_isdigit(c) ||
           absl::StrContains(punctuation, c);
  };
  if (name.size() <= bytes_max && absl::c_all_of(name, is_allowed) &&
      absl::ascii_isalnum(name.front()) && absl::ascii_isalnum(name.back()))
    return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "--", flag.Name(), "=", name,
      " is not a valid Kubernetes name; use up to ", bytes_max,
      " lower-case letters and digits, with hyphens only between them"));
}

}  // namespace

absl::StatusOr<std::optional<KubernetesPlan>> ReadKubernetesFlags(
    uint64_t memory_max) {
  const absl::optional<Size> storage = absl::GetFlag(FLAGS_storage);
  KubernetesPlan plan{.image = absl::GetFlag(FLAGS_image)};
  if (!absl::GetFlag(FLAGS_kubernetes)) {
    if (!storage.has_value() && plan.image.empty() &&
        absl::GetFlag(FLAGS_namespace).empty() &&
        absl::GetFlag(FLAGS_name).empty() &&
        absl::GetFlag(FLAGS_storage_class).empty())
      return std::nullopt;
    return absl::InvalidArgumentError(
        "--namespace, --name, --image, --storage and --storage_class need "
        "--kubernetes");
  }
  absl::Status status =
      TakeObjectName(FLAGS_namespace, "-", kNamespaceBytesMax, plan.name_space);
  status.Update(
      TakeObjectName(FLAGS_name, "-", kServiceNameBytesMax, plan.name));
  status.Update(TakeObjectName(FLAGS_storage_class, "-.", kStorageClassBytesMax,
                               plan.storage_class));
  if (!status.ok()) return status;
  if (!absl::ascii_isalpha(plan.name.front())) {
    return absl::InvalidArgumentError(
        absl::StrCat("--name=", plan.name,
                     " names a Service, so it must begin with a letter"));
  }
  if (plan.image.empty()) plan.image = "distdb:" + Release();
  if (!absl::c_all_of(plan.image, [](char c) {
        return absl::ascii_isalnum(c) || absl::StrContains("-._/:@[]", c);
      })) {
    return absl::InvalidArgumentError(
        absl::StrCat("--image=", plan.image,
                     " is not a valid image reference; use for example "
                     "--image=REGISTRY/distdb:TAG"));
  }
  plan.storage_bytes =
      storage.has_value()
          ? storage->bytes
          : std::max(plan.storage_bytes, StorageBytesFor(memory_max));
  if (plan.storage_bytes < kStorageBytesMin) {
    return absl::InvalidArgumentError(
        absl::StrCat("--storage=", AbslUnparseFlag(Size{plan.storage_bytes}),
                     " is too small for the write-ahead log; use at least ",
                     AbslUnparseFlag(Size{kStorageBytesMin})));
  }
  return plan;
}

}  // namespace distdb
