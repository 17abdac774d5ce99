// FrameAdversary: makes a real node Byzantine, by changing the frames that it hands to TLS.
//
// It knows the descriptor of wire.proto, and no field by name. It changes fields, also to boundary
// values and sizes, and drops, repeats and forges frames.

#ifndef DISTDB_NODE_SIM_FRAME_ADVERSARY_H_
#define DISTDB_NODE_SIM_FRAME_ADVERSARY_H_

#include <openssl/ssl.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "google/protobuf/descriptor.h"
#include "google/protobuf/message.h"
#include "net/codec/frame_reader.h"
#include "sim/host/dice.h"
#include "sim/host/process.h"

namespace distdb::node_sim {

class FrameAdversary {
 public:
  // There is one at a time.
  explicit FrameAdversary(host::Dice dice);
  ~FrameAdversary();
  FrameAdversary(const FrameAdversary&) = delete;
  FrameAdversary& operator=(const FrameAdversary&) = delete;

  // Before the machine's first link, whose frames it has to tell apart from the start.
  void Follow(const host::Machine& machine) { machine_ = &machine; }
  void Strike() { is_striking_ = true; }

  // For OpenSSL's functions. False: the bytes are not of one of its links.
  bool Write(SSL* ssl, absl::string_view bytes);
  void Forget(SSL* ssl) { links_.erase(ssl); }

 private:
  using Field = google::protobuf::FieldDescriptor;
  using Proto = google::protobuf::Message;

  struct Link {
    FrameReader reader{kFrameBytesMax};
    std::string unsent;
    bool is_peer = false;
    bool has_begun = false;
  };

  void Pass(const std::string& frame, Link& link);
  // From an empty frame it forges one.
  std::string Tamper(const std::string& frame);
  void Change(Proto& message, const Field& field);
  void ChangeAny(Proto& message);
  // Sets most of the fields that are absent.
  void FillIn(Proto& message);
  uint64_t OtherNumber(uint64_t old);
  std::string OtherBytes(std::string old);

  host::Dice dice_;
  const uint64_t one_in_;
  // Bits by field number. Frames of these kinds are left alone, so the links last longer.
  const uint64_t spared_kinds_;
  const host::Machine* machine_ = nullptr;
  bool is_striking_ = false;
  std::map<SSL*, Link> links_;
  std::vector<std::string> earlier_frames_;
};

}  // namespace distdb::node_sim

#endif  // DISTDB_NODE_SIM_FRAME_ADVERSARY_H_
