// Clusters as `distdb init` makes them, for tests in which one voter is Byzantine.

#ifndef DISTDB_CORE_ORDERED_ENDPOINT_TEST_UTIL_H_
#define DISTDB_CORE_ORDERED_ENDPOINT_TEST_UTIL_H_

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "core/config.h"
#include "core/ordered/messages.h"
#include "core/ordered/test_util.h"
#include "core/testing/changing_cluster.h"
#include "core/testing/cluster.h"

namespace distdb::ordered {

inline constexpr int kFirstLeader = 1;  // Of each configuration.
inline constexpr int kEndpoint = 4;

// Starts the founders again with the default sizes.
inline void Found(testing::ChangingCluster& group, int founders,
                  uint32_t format = kLatestEntryFormat,
                  size_t piece_bytes = Config().snapshot_chunk_bytes) {
  testing::Cluster& cluster = group.cluster();
  const Config defaults;
  for (int node = 0; node < testing::ChangingCluster::kNumbers; ++node) {
    if (cluster.alive(node)) cluster.Crash(node);
    cluster.LoseDisk(node);
    Config& config = cluster.config(node);
    config.entry_format = format;
    config.snapshot_log_bytes = defaults.snapshot_log_bytes;
    config.snapshot_chunk_bytes = piece_bytes;
    config.retained_memory_bytes_max = defaults.retained_memory_bytes_max;
  }
  for (int node = 0; node < founders; ++node) cluster.Restart(node);
  cluster.Run(5 * kSecond);
}

inline void GrantEndpoint(testing::ChangingCluster& group) {
  group.Observe(0, kEndpoint);
  group.cluster().Run(kSecond);
  group.SetGrant(0, "app",
                 Grant{NodeSet::Of(NodeId(kEndpoint)), {""}, 1 << 20});
  group.cluster().Run(kSecond);
}

inline void StartWithEndpoint(testing::ChangingCluster& group) {
  Found(group, 4);
  GrantEndpoint(group);
  group.Start(kEndpoint);
  group.cluster().Run(30 * kSecond);
  ASSERT_TRUE(group.CanWrite(kEndpoint));
  ASSERT_EQ(group.Leader(), kFirstLeader);
}

inline Payload Unsigned(const std::string& body) {
  return Payload(body + std::string(sizeof(Signature::bytes), '\0'));
}

inline Message OrderMessage(View view, const Entry& entry, Index index,
                            uint32_t asked = 0) {
  return Tell(Order{view, entry.life, index, asked}, entry.instance,
              entry.payload);
}

// A write or, with `seq` 0, an opening that a founder of a ChangingCluster has signed.
inline Entry SignedEntry(testing::Cluster& cluster, int origin,
                         uint32_t session, uint64_t seq, std::string body) {
  const testing::TestDigester digester;
  const OwnKey key(&digester, origin);
  const Notary notary{key, digester, cluster.config(0).epoch, Quorums(4)};
  const InstanceId id = cluster.Id(origin, seq);
  AppendSignature(
      body, notary.Sign(seq == 0 ? Purpose::kWrite : Purpose::kStampedWrite,
                        session, {seq, digester.Compute(id, body)}));
  return {.life = session, .instance = id, .payload = Payload(body)};
}

inline Place PlaceAfter(const Place& place, const Entry& entry) {
  const testing::TestDigester digester;
  return {place.index + 1,
          Extend(digester, place.digest,
                 digester.Compute(entry.instance, entry.payload.bytes()))};
}

// "(nil)", the value, or the error of a linearizable read.
inline std::string ReadAt(testing::Cluster& cluster, int node,
                          const std::string& key) {
  const Reply reply = cluster.Call(node, distdb::Get{.key = key}, 5 * kSecond);
  if (!reply.status.ok()) return reply.status.ToString();
  return reply.entries.empty() ? "(nil)" : reply.entries[0].value;
}

inline void Wipe(testing::Cluster& cluster, int node) {
  cluster.Crash(node);
  cluster.LoseDisk(node);
}

}  // namespace distdb::ordered

#endif  // DISTDB_CORE_ORDERED_ENDPOINT_TEST_UTIL_H_
