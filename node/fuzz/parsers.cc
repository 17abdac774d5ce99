#include "node/fuzz/parsers.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/little_endian.h"
#include "core/client/command.h"
#include "core/effects.h"
#include "core/event.h"
#include "core/log/crc32c.h"
#include "core/log/log_format.h"
#include "core/recording/recording_format.h"
#include "core/recording/recording_reader.h"
#include "core/recording/recording_writer.h"
#include "core/replica.h"
#include "core/service/plain_support.h"
#include "core/service/validate.h"
#include "core/store/batch.h"
#include "core/store/entries_codec.h"
#include "core/testing/cluster.h"
#include "net/codec/byte_queue.h"
#include "net/codec/frame.h"
#include "net/codec/frame_reader.h"
#include "net/codec/random_test_util.h"
#include "net/event_loop.h"
#include "net/resp/reply_parser.h"
#include "net/resp/request_parser.h"
#include "net/unique_fd.h"
#include "node/api/users.h"
#include "node/backup/file.h"
#include "node/backup/page.h"
#include "node/config/config.h"
#include "node/etcd/json.h"
#include "node/etcd/messages.h"
#include "node/etcd/tokens.h"
#include "node/fuzz/etcd_snapshots.h"
#include "node/fuzz/grpc_streams.h"
#include "node/redis/client_list.h"
#include "node/redis/commands/client_reads.h"
#include "node/redis/commands/command_context.h"
#include "node/redis/commands/scan_cursors.h"
#include "node/redis/connection.h"
#include "node/redis/fake_backend_test_util.h"
#include "node/redis/pipeline.h"
#include "node/redis/script/lua.h"
#include "node/redis/script/runner.h"
#include "node/redis/server.h"
#include "node/redis/subscriptions.h"
#include "node/testing/temp_dir.h"

namespace distdb {
namespace {

using testing::Cluster;

// Pieces of this size end in the middle of things.
constexpr size_t kPiece = 7;

template <typename Reader>
void AppendNext(absl::string_view& bytes, Reader& reader) {
  const absl::string_view piece = bytes.substr(0, kPiece);
  bytes.remove_prefix(piece.size());
  reader.Append(piece);
}

// --- From other nodes ---

bool ReadsFrames(absl::string_view bytes) {
  FrameReader reader;
  bool has_read = false;
  while (!bytes.empty()) {
    AppendNext(bytes, reader);
    for (;;) {
      const absl::StatusOr<std::optional<absl::string_view>> frame =
          reader.Next();
      if (!frame.ok()) return false;
      if (!frame->has_value()) break;
      if (!DecodeFrame(**frame).ok()) return false;
      has_read = true;
    }
  }
  return has_read;
}

std::vector<std::string> FrameSamples() {
  std::vector<std::string> samples;
  TestRandom random(1);
  for (int i = 0; i < 20; ++i) {
    MessageBatch batch;
    for (int j = 0; j <= i % 4; ++j) batch.messages.push_back(random.Message());
    AppendFramed(EncodeFrame(batch), samples.emplace_back());
  }
  AppendFramed(EncodeFrame(Handshake{.cluster_id = "c", .nodes = 4}),
               samples.emplace_back());
  AppendFramed(EncodeFrame(Ping{7}), samples.emplace_back());
  AppendFramed(EncodeFrame(AddressRecords{{"record"}}), samples.emplace_back());
  return samples;
}

// What a peer says to a replica, which has something, and has asked for more.
bool ReadsMessages(absl::string_view bytes) {
  const absl::StatusOr<Frame> frame = DecodeFrame(bytes);
  if (!frame.ok()) return false;
  const auto* batch = std::get_if<MessageBatch>(&*frame);
  if (batch == nullptr) return false;
  Cluster cluster(4);
  cluster.Put(0, "key", "value");
  cluster.Settle();
  for (const Message& message : batch->messages) {
    cluster.Step(0, Receive{NodeId(1), message});
  }
  cluster.Run(kSecond);
  return true;
}

// All that honest nodes say to one that lost its disk.
std::vector<std::string> MessageSamples() {
  std::vector<std::string> samples;
  Cluster cluster(4);
  cluster.EditSent([&samples](const testing::InFlight& sent) {
    if (sent.to == 0 && samples.size() < 200) {
      samples.push_back(EncodeFrame(MessageBatch{{sent.message}}));
    }
  });
  for (int i = 0; i < 3; ++i) cluster.Put(i, absl::StrCat("k", i), "v");
  cluster.Run(kSecond);
  cluster.Crash(0);
  cluster.LoseDisk(0);
  cluster.Restart(0);
  cluster.Run(10 * kSecond);
  return samples;
}

bool ReadsBatches(absl::string_view bytes) {
  const bool is_batch = DecodeBatch(bytes).ok();
  return DecodeOrderedBatch(bytes).ok() || is_batch;
}

std::vector<std::string> BatchSamples() {
  BatchBuilder plain;
  plain.Add({MutationKind::kPut, "key", "value"});
  plain.Add({MutationKind::kDelete, "other", ""});
  BatchBuilder expiring;
  expiring.Add(
      {MutationKind::kPut, "key", "value", {Expiry::Kind::kAt, 1'000}});
  BatchBuilder accounts;
  accounts.Add(Mutation{MutationKind::kPut, "key", "value"}, Account{"ann", 1});
  accounts.Add(Transaction{.operations = {{OperationKind::kGet, "key"}}},
               Account{"ann", 1});
  return {plain.Build(Timestamp(1)), expiring.Build(Timestamp(2)),
          accounts.Build(Timestamp(3))};
}

bool ReadsEntries(absl::string_view bytes) {
  if (!CheckEntries(bytes).ok()) return false;
  Store store;
  return DecodeEntries(bytes, store).ok();
}

std::vector<std::string> EntrySamples() {
  Store store;
  store.Restore(
      "a", {.version = {Timestamp(1), NodeId(0), Seq(1)}, .value = "value"});
  store.Restore("b", {.version = {Timestamp(2), NodeId(1), Seq(1)},
                      .value = "w",
                      .expires_at = 1'000});
  store.Restore("c", {.version = {Timestamp(3), NodeId(2), Seq(9)},
                      .deleted = true,
                      .value = ""});
  std::optional<std::string> after;
  bool last = false;
  return {EncodeEntries(store, after, last, 1'000)};
}

// --- From clients, and from nodes to clients ---

bool ReadsRequests(absl::string_view bytes) {
  ClientList clients([] { return Time(0); });
  Connection connection({.clients = &clients, .client = ClientId(1)});
  RequestParser parser;
  bool has_read = false;
  while (!bytes.empty()) {
    AppendNext(bytes, parser);
    for (;;) {
      absl::StatusOr<std::optional<RequestParser::Arguments>> arguments =
          parser.Next();
      if (absl::IsOutOfRange(arguments.status())) continue;
      if (!arguments.ok()) return false;
      if (!arguments->has_value()) break;
      connection.Understand(**std::move(arguments));
      has_read = true;
    }
  }
  return has_read;
}

std::vector<std::string> RequestSamples() {
  return {"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$5\r\nvalue\r\n",
          "*2\r\n$3\r\nGET\r\n$1\r\nk\r\n*1\r\n$4\r\nPING\r\n",
          "SET k \"a \\x01 b\" EX 10\r\n",
          "HELLO 3 SETNAME me\r\nCLIENT LIST\r\nMULTI\r\nDEL a b\r\nEXEC\r\n",
          "EVAL \"return redis.call('get', KEYS[1])\" 1 k\r\nSCRIPT FLUSH\r\n",
          "SCAN 0 MATCH a[b-c]*\\? COUNT 5\r\n",
          "PSUBSCRIBE __key*__:*\r\nPUNSUBSCRIBE\r\n",
          "DISTDB.LIST a b 10 AT_LEAST 1:2\r\n"};
}

// As JSON and as protobuf, up to where the service would read the store.
bool ReadsEtcdRequests(absl::string_view bytes) {
  bool has_read = false;
  for (const char* name :
       {"kv/range", "kv/put", "kv/deleterange", "kv/txn", "watch",
        "lease/grant", "lock/lock", "election/proclaim"}) {
    const EtcdMethod& method = **FindEtcdMethod(name);
    const std::unique_ptr<EtcdMessage> message = NewMessage(method.request);
    if (!FromJson(bytes, *message).ok() &&
        !message->ParseFromString(std::string(bytes)))
      continue;
    ToJson(*message);
    const absl::StatusOr<service::Request> request =
        *ToServiceRequest(method, *message);
    if (!request.ok() || !service::Validate(*request).ok()) continue;
    service::CheckPlainSupport(*request, /*has_log=*/true).IgnoreError();
    if (const auto* call = std::get_if<service::Transact>(&*request))
      service::ValidateOperations(call->txn).IgnoreError();
    has_read = true;
  }
  return has_read;
}

User TokenUser() { return {.name = "a", .password = "hash"}; }

bool ReadsTokens(absl::string_view bytes) {
  const Users users(std::vector<User>{TokenUser()});
  return Tokens(1, 2, {}).Use(bytes, users, WallTime(0)) != nullptr;
}

std::vector<std::string> TokenSamples() {
  return {Tokens(1, 1, {}).Issue(TokenUser(), WallTime(0))};
}

std::vector<std::string> EtcdRequestSamples() {
  return {
      R"({"key":"YQ==","range_end":"Yg==","limit":"5","sort_order":"DESCEND"})",
      R"({"key":"YQ==","value":"\u0059g==","prevKv":true})",
      R"({"compare":[{"key":"YQ==","target":"MOD","mod_revision":3}],)"
      R"("success":[{"request_put":{"key":"YQ=="}}],)"
      R"("failure":[{"request_range":{"key":"YQ=="}}]})",
      R"({"create_request":{"key":"YQ==","filters":["NOPUT"]}})"};
}

// Requests with a store behind them. Each gets its answer, and all of that is
// RESP; before AUTH, in the small limits of strangers.
class Answering : public RespServer {
 public:
  explicit Answering(bool transacts)
      : connection_({.backend = &backend_,
                     .cursors = &cursors_,
                     .users = &users_,
                     .clients = &clients_,
                     .scripts = &scripts_,
                     .transacts = transacts,
                     .client = ClientId(1)}) {
    backend_.transacts = transacts;
  }

  bool Answer(absl::string_view bytes) {
    bool has_read = false;
    while (!bytes.empty()) {
      AppendNext(bytes, parser_);
      for (;;) {
        parser_.set_is_stranger(connection_.is_stranger());
        auto arguments = parser_.Next();
        if (absl::IsOutOfRange(arguments.status())) continue;
        if (!arguments.ok()) return false;
        if (!arguments->has_value()) break;
        pipeline_.Add(connection_.Understand(**std::move(arguments)), 1);
        has_read = true;
      }
    }
    Work();
    return has_read;
  }

  void SetUsers(Users /*users*/) override {}
  void DropCheckedRequests() override {}
  void SetTls(ClientTls /*tls*/) override {}
  void OnReply(Reply reply) override {
    pipeline_.HandleReply(std::move(reply), requests_);
  }
  bool HasSubscribers() const override { return false; }
  void Publish(absl::string_view /*key*/, KeyEvent /*event*/) override {}
  void DisconnectSubscribers() override {}
  void Flush() override {}
  ReadGate& gate() override { return reads_.gate(); }
  void StopAccepting() override {}
  bool IsIdle() const override { return true; }
  RespServerStats Stats() const override { return {}; }
  size_t MemoryBytes() const override { return 0; }

 private:
  void Work() {
    ByteQueue output;
    pipeline_.TakeAnswers(output);
    while (pipeline_.CanStart(0) || !requests_.empty()) {
      pipeline_.Start(0, requests_);
      for (auto& [id, command, job, reader] : std::exchange(requests_, {})) {
        if (reader != nullptr) {
          gate().TryRead({}, std::bind_front(&StoreReader::Read, reader));
          OnReply({.client = ClientId(1), .request = id});
          continue;
        }
        if (job == nullptr) {
          backend_.Execute(ClientId(1), id, std::move(command),
                           /*user=*/nullptr);
          continue;
        }
        // Scripts are read, and do not run.
        Reply reply;
        reply.client = ClientId(1);
        reply.request = id;
        reply.status = absl::UnavailableError("no script runs");
        OnReply(std::move(reply));
      }
      backend_.AnswerAll(*this);
      pipeline_.TakeAnswers(output);
    }
    DISTDB_CHECK(pipeline_.empty(), "every request is answered");
    absl::string_view answers = output.bytes();
    while (!answers.empty()) {
      const absl::StatusOr<std::optional<RespValue>> answer =
          TakeReply(answers);
      if (!answer.ok()) return;  // RESP3, which only others read.
      DISTDB_CHECK(answer->has_value(), "answers are whole");
    }
  }

  static EventLoop* Loop() {
    static EventLoop* const loop = EventLoop::Create().value().release();
    return loop;
  }

  FakeBackend backend_;
  ClientReads reads_{Loop(), &backend_, /*on_fetched=*/nullptr};
  ScriptRunner scripts_{Loop(), &backend_, &reads_.gate(), kValueBytesMax,
                        [this](Reply reply) { OnReply(std::move(reply)); }};
  ScanCursors cursors_;
  ClientList clients_{[] { return Time(0); }};
  const Users users_{
      {{.name = "default", .password = HashPassword("open", "salt")}}};
  Connection connection_;
  RequestParser parser_;
  Pipeline pipeline_;
  std::vector<Pipeline::BackendRequest> requests_;
};

bool AnswersRequests(absl::string_view bytes) {
  const bool is_answered = Answering(/*transacts=*/true).Answer(bytes);
  return Answering(/*transacts=*/false).Answer(bytes) && is_answered;
}

std::vector<std::string> SessionSamples() {
  std::vector<std::string> samples = RequestSamples();
  for (std::string& sample : samples) sample.insert(0, "AUTH open\r\n");
  for (const char* requests :
       {"SET a 1\r\nINCR a\r\nAPPEND a 0\r\nGETRANGE a 0 -1\r\n",
        "MSET a 1 b 2\r\nMGET a b c\r\nKEYS *\r\nSCAN 0\r\nDBSIZE\r\n",
        "WATCH a\r\nMULTI\r\nSET a 1 EX 5\r\nTTL a\r\nEXEC\r\nGETDEL a\r\n",
        "MULTI\r\nGET a\r\nMGET a b\r\nEXEC\r\nRESET\r\nGET a\r\n",
        "DISTDB.PUT a 1\r\nDISTDB.GET a\r\nDISTDB.LIST \"\" \"\" 9\r\n",
        "SET a 1\r\nRENAME a b\r\nEXPIRE b 9 NX\r\nFLUSHALL\r\n",
        "SETRANGE b 5 x\r\nSTRLEN b\r\nTYPE b\r\nEXISTS b\r\n"}) {
    samples.push_back(absl::StrCat("HELLO 2 AUTH default open\r\n", requests));
  }
  return samples;
}

bool RunsScript(absl::string_view bytes) {
  struct Calls : ScriptCalls {
    std::string Call(std::vector<std::string> /*arguments*/) override {
      return "*2\r\n:1\r\n$1\r\nv\r\n";
    }
  } calls;
  return CompileError(bytes).empty() &&
         !RunScript({std::string(bytes), ""}, {"k"}, {"1"}, &calls,
                    Protocol::kResp3)
              .starts_with("-");
}

std::vector<std::string> ScriptSamples() {
  return {
      "#!lua flags=no-writes\nreturn {pcall(redis.call, 'GET', KEYS[1])}",
      "return {map = {a = {double = 1.5}, b = bit.tohex(ARGV[1], 4)}}",
      "return {('a(b)c'):gsub('(%a)%b()', '%1'), unpack({1, 2}, 1, 2)}",
      R"(return cjson.encode(cjson.decode((' '):rep(7e4) .. [[{"a\n":[1,"b"]}]])))"};
}

bool ReadsReplies(absl::string_view bytes) {
  bool has_read = false;
  while (!bytes.empty()) {
    const absl::StatusOr<std::optional<RespValue>> reply = TakeReply(bytes);
    if (!reply.ok()) return false;
    if (!reply->has_value()) break;
    has_read = true;
  }
  return has_read;
}

std::vector<std::string> ReplySamples() {
  return {"+OK\r\n", "-ERR no\r\n:12\r\n", "$5\r\nvalue\r\n$-1\r\n",
          "*2\r\n*1\r\n:1\r\n$1\r\nk\r\n*-1\r\n"};
}

// --- From files ---

bool ReadsConfigurations(absl::string_view bytes) {
  return ParseNodeConfig(bytes, "node.textproto").ok();
}

std::vector<std::string> ConfigurationSamples() {
  return {R"(cluster_id: 0xadceeebcc8f93cb3
node_id: 1
mode: RAFT
data_dir: "node-1"
key_file: "node-1/key.pem"
retained_bytes_max: 1000000000
members {  # This one.
  id: 1
  peer_address: "127.0.0.1:9201"
  client_address: "127.0.0.1:9101"
  public_key: "ed25519:1Fr/CvgsqfKQKodrc89Vbe2ZcqC7tq0bumETAgcSc+4="
}
members {
  id: 2
  peer_address: "db.example:9202"
  client_address: "[::1]:9102"
  public_key: "ed25519:L2GzxMXAee+ASn1KZRtNKK2a8hb5Viw4pynhV/Qbdsk="
}
)"};
}

// False where a check of the replica fails, which whoever plays a recording
// reports.
bool Steps(Replica& replica, const Event& event) {
  SetCheckHandler([](const CheckFailure& failure) { throw failure; });
  bool holds = true;
  try {
    Effects effects;
    replica.Step(event, effects);
  } catch (const CheckFailure&) {
    holds = false;
  }
  SetCheckHandler(nullptr);
  return holds;
}

bool ReadsRecording(absl::string_view bytes) {
  absl::StatusOr<RecordingReader> reader = RecordingReader::Open(bytes);
  if (!reader.ok()) return false;
  const testing::TestDigester digester;
  const auto replica = reader->Start(&digester);
  if (!replica.ok()) return false;
  for (;;) {
    const absl::StatusOr<std::optional<RecordedEvent>> event = reader->Next();
    if (!event.ok()) return false;
    if (!event->has_value()) return true;
    if (!Steps(**replica, (*event)->event)) return false;
  }
}

// A recording of one frame, whose checksums hold.
std::string SealRecording(absl::string_view entries) {
  std::string bytes = RecordingPreamble();
  const uint32_t crc = Crc32c(bytes);
  bytes.append(kLogFrameHeaderBytes, '\0');
  absl::StrAppend(&bytes, entries);
  StoreFrameHeader(crc, kRecordingPreambleBytes,
                   {.size = static_cast<uint32_t>(entries.size()),
                    .crc = Crc32c(entries),
                    .previous = crc},
                   bytes.data() + kRecordingPreambleBytes);
  return bytes;
}

// What SealRecording takes.
std::string RecordedEntries(absl::string_view recording) {
  recording.remove_prefix(kRecordingPreambleBytes);
  std::string entries;
  while (!recording.empty()) {
    const uint32_t size = LoadLittleEndian<uint32_t>(recording.data());
    absl::StrAppend(&entries, recording.substr(kLogFrameHeaderBytes, size));
    recording.remove_prefix(kLogFrameHeaderBytes + size);
  }
  return entries;
}

// Changed bytes rarely get past the checksums: so they are also read as what
// stands behind these.
bool ReadsRecordings(absl::string_view bytes) {
  return ReadsRecording(bytes) || ReadsRecording(SealRecording(bytes));
}

void AddRecordingSamples(Mode mode, std::vector<std::string>& samples) {
  Cluster cluster(4, [mode](Config& config) { config.mode = mode; });
  if (mode == Mode::kRaft) cluster.Run(10 * kSecond);  // One of them leads.
  cluster.Put(0, "key", "value");
  cluster.Run(kSecond);
  Replica& replica = cluster.replica(0);
  RecordingWriter writer({.cluster = 1, .config = replica.config()});
  std::optional<std::string> after;
  bool last = false;
  writer.AddEntries(EncodeEntries(replica.store(), after, last, 1'000));
  writer.Start(replica, 0);
  Effects effects;
  const Event events[] = {
      Tick{cluster.now() + 1, WallTime(5)},
      Request{ClientId(1), RequestId(1), Get{.key = "key", .at_least = {}}}};
  for (const Event& event : events) {
    replica.Step(event, effects);
    if (!writer.AddEvent(event, effects)) return;
    effects.Clear();
  }
  const std::string recording(writer.Bytes());
  samples.push_back(recording);
  samples.push_back(RecordedEntries(recording));
}

std::vector<std::string> RecordingSamples() {
  std::vector<std::string> samples;
  for (const Mode mode :
       {Mode::kBracha, Mode::kRaft, Mode::kBroadcast, Mode::kOrdered}) {
    AddRecordingSamples(mode, samples);
  }
  return samples;
}

bool ReadsBackup(absl::string_view bytes) {
  const UniqueFd file(memfd_create("backup", 0));
  if (write(file.get(), bytes.data(), bytes.size()) !=
      static_cast<ssize_t>(bytes.size())) {
    return false;
  }
  const auto reader =
      BackupReader::Open(absl::StrCat("/proc/self/fd/", file.get()));
  if (!reader.ok()) return false;
  for (;;) {
    const auto page = (*reader)->Next();
    if (!page.ok()) return false;
    if (!page->has_value()) return true;
  }
}

// Reads pages, too, which a checksum covers in a backup.
bool ReadsBackups(absl::string_view bytes) {
  return ReadsBackup(bytes) || DecodePage(bytes).ok();
}

std::vector<std::string> BackupSamples() {
  const TempDir dir;
  const std::string path = dir.path() + "/sample";
  std::string page;
  AppendPut("key", "value", page);
  AppendExpiry("key", 1'000, page);
  AppendDelete("other", page);
  AppendExactPut("exact", "value", {2, 3, 2, 7}, page);
  AppendAuth({.kind = AuthChange::Kind::kAddUser, .user = "root"}, page);
  const auto writer = BackupWriter::Create(path);
  const bool is_written =
      writer.ok() && (*writer)->Begin({.cluster = 1, .node = 2}).ok() &&
      (*writer)->Add(page, 5).ok() && (*writer)->Finish().ok();
  std::string bytes(1'000, '\0');
  const UniqueFd file(open(path.c_str(), O_RDONLY));
  const ssize_t size = read(file.get(), bytes.data(), bytes.size());
  bytes.resize(static_cast<size_t>(std::max<ssize_t>(size, 0)));
  return is_written ? std::vector{bytes, page} : std::vector<std::string>();
}

constexpr Parser kParsers[] = {
    {"frames", ReadsFrames, FrameSamples},
    {"messages", ReadsMessages, MessageSamples},
    {"batches", ReadsBatches, BatchSamples},
    {"entries", ReadsEntries, EntrySamples},
    {"requests", ReadsRequests, RequestSamples},
    {"etcd_requests", ReadsEtcdRequests, EtcdRequestSamples},
    {"auth_tokens", ReadsTokens, TokenSamples},
    {"grpc", ReadsGrpc, GrpcSamples},
    {"scripts", RunsScript, ScriptSamples},
    {"sessions", AnswersRequests, SessionSamples},
    {"replies", ReadsReplies, ReplySamples},
    {"configurations", ReadsConfigurations, ConfigurationSamples},
    {"recordings", ReadsRecordings, RecordingSamples},
    {"backups", ReadsBackups, BackupSamples},
    {"etcd_snapshots", ReadsEtcdSnapshot, EtcdSnapshotSamples},
};

}  // namespace

absl::Span<const Parser> Parsers() { return kParsers; }

}  // namespace distdb
