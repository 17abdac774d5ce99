#include "node/sim/dialogue.h"

#include <csignal>
#include <fstream>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/check.h"
#include "google/protobuf/text_format.h"
#include "node/config/config.h"

namespace distdb::node_sim {
namespace {

constexpr Duration kReplyTimeout = 15 * kSecond;

std::pair<std::string, std::string> Cut(absl::string_view text,
                                        absl::string_view separator) {
  return absl::StrSplit(text, absl::MaxSplits(separator, 1));
}

std::string OnOneLine(absl::string_view text) {
  std::string line =
      absl::StrReplaceAll(text, {{"\r\n", " "}, {"\n", " "}, {"\t", " "}});
  absl::RemoveExtraAsciiWhitespace(&line);
  return line;
}

std::string AskFile(const std::string& request) {
  const auto [path, line] = Cut(request, " | ");
  if (line.empty()) return TextOf(path);
  std::ofstream(path, std::ios::app) << line << '\n';
  return "OK";
}

}  // namespace

bool MatchPattern(absl::string_view pattern, absl::string_view text,
                  std::map<std::string, std::string>& variables) {
  const auto take_literal = [&] {
    const absl::string_view literal =
        pattern.substr(0, pattern.find_first_of("~<"));
    pattern.remove_prefix(literal.size());
    return literal;
  };
  if (!absl::ConsumePrefix(&text, take_literal())) return false;
  while (!pattern.empty()) {
    const size_t end = pattern[0] == '<' ? pattern.find('>') : 0;
    const std::string name(end == 0 ? "" : pattern.substr(1, end - 1));
    pattern.remove_prefix(end + 1);
    const absl::string_view literal = take_literal();
    const size_t at =
        pattern.empty() ? text.rfind(literal) : text.find(literal);
    if (at == text.npos) return false;
    if (!name.empty()) variables["@" + name] = std::string(text.substr(0, at));
    text.remove_prefix(at + literal.size());
  }
  return text.empty();
}

Dialogue::Dialogue(const Node& node, Transport transport, Variables variables,
                   Cluster* cluster, Story* story)
    : node_(node),
      transport_(transport),
      variables_(std::move(variables)),
      cluster_(*cluster) {
  const std::string word = absl::StrCat("d", story->NewNumber());
  variables_.insert(
      {{"@u", word},
       {"@guest", "guest-" + word},
       {"@secret", "secret"},
       {"@longest", std::string(72, 'p')},  // Of passwords.
       {"@id", absl::StrCat(node.id)},
       {"@cluster",
        absl::StrCat(
            LoadNodeConfig(cluster->ConfigPath(node.id)).value().cluster_id())},
       {"@dir", node.dir},
       {"@public", node.key},
       {"@port", absl::StrCat(node.access.redis.port)},
       {"@user", node.access.user},
       {"@password", node.access.password}});
}

Dialogue::~Dialogue() {
  if (server_ != nullptr) host_.Kill(*server_);
}

absl::Status Dialogue::Run(absl::string_view script) {
  constexpr size_t kShownBytes = 2'000;
  Transcript transcript;
  for (const absl::string_view line : absl::StrSplit(
           absl::StrReplaceAll(script, {{"\n  ~", "~"}, {"\n  ", " "}}), '\n',
           absl::SkipEmpty())) {
    const auto [asked, expected] =
        Cut(absl::StrReplaceAll(line, variables_), " => ");
    const auto [channel, request] = Cut(asked, " ");
    const Time sent_at = host_.now();
    const std::string reply = OnOneLine(Ask(channel, request, expected));
    if (!MatchPattern(expected, reply, variables_)) {
      return absl::AbortedError(absl::StrCat(
          asked, "\n  expected: ", expected,
          "\n  the reply: ", reply.substr(0, kShownBytes), transcript.Text()));
    }
    transcript.Add(sent_at, node_.name(), absl::StrCat(asked, " -> ", reply));
  }
  return absl::OkStatus();
}

std::string Dialogue::Ask(const std::string& channel,
                          const std::string& request,
                          const std::string& expected) {
  if (channel.starts_with("redis")) return AskRedis(channel, request, expected);
  if (channel == "http") return AskHttp(request, expected);
  if (channel == "distdb" || channel == "local")
    return AskProgram(request, channel == "local");
  if (channel == "output") return AskOutput(request == "stop");
  if (channel == "file") return AskFile(request);
  if (channel == "port") {
    const auto port = static_cast<uint16_t>(std::stoi(request));
    access_ = {.redis = {"127.0.0.1", port},
               .http = {"127.0.0.1", static_cast<uint16_t>(port + 200)}};
  } else if (channel == "sleep") {
    host_.Sleep(kSecond);
  } else {
    return AskEtcd(channel, request);
  }
  return "OK";
}

Access Dialogue::AccessOf(const std::string& channel) const {
  Access access = access_;
  if (channel.ends_with(":nobody")) access.password.clear();
  if (channel.ends_with(":guest")) {
    access.user = variables_.at("@guest");
    access.password = variables_.at("@secret");
  }
  return access;
}

std::string Dialogue::Exchange(Stream& stream, absl::string_view bytes,
                               const std::string& expected) {
  const Time deadline = host_.now() + kReplyTimeout;
  if (!WriteAll(stream, bytes, deadline)) return "(closed)";
  std::string received;
  while (!received.ends_with('\n') ||
         !MatchPattern(expected, OnOneLine(received), variables_)) {
    if (!ReadSome(stream, received, deadline))
      return received + (host_.now() < deadline ? " (closed)" : "");
  }
  return received;
}

std::string Dialogue::AskRedis(const std::string& channel,
                               const std::string& request,
                               const std::string& expected) {
  std::unique_ptr<Stream>& stream = redis_[channel];
  if (stream == nullptr) {
    const Access access = AccessOf(channel);
    auto dialed = Dial(access.redis, access.tls);
    if (!dialed.ok()) return dialed.status().ToString();
    stream = *std::move(dialed);
    if (!access.password.empty())
      Exchange(*stream,
               absl::StrCat("AUTH ", access.user, " ", access.password, "\r\n"),
               "~");
  }
  return Exchange(*stream,
                  request.empty()
                      ? ""
                      : absl::StrReplaceAll(request + "; ", {{"; ", "\r\n"}}),
                  expected);
}

std::string Dialogue::AskHttp(const std::string& request,
                              const std::string& expected) {
  const Access& access = access_;
  const std::string token = etcd_.try_emplace("etcd", access, transport_)
                                .first->second.Token()
                                .value_or("");
  const auto stream = Dial(access.http, access.tls);
  if (!stream.ok()) return stream.status().ToString();
  const auto [head, body] = Cut(request, " | ");
  const auto [target, header] = Cut(head, "; ");
  return Exchange(
      **stream,
      absl::StrCat(target, " HTTP/1.1\r\nHost: ", access.http.host,
                   header.empty() ? "" : "\r\n", header,
                   token.empty() || header.starts_with("Authorization")
                       ? ""
                       : "\r\nAuthorization: " + token,
                   "\r\nContent-Length: ", body.size(), "\r\n\r\n", body),
      expected);
}

std::string Dialogue::AskEtcd(const std::string& channel,
                              const std::string& request) {
  EtcdConnection& etcd =
      etcd_
          .try_emplace(
              channel, AccessOf(channel),
              channel.starts_with("grpc") ? Transport::kGrpc : transport_)
          .first->second;
  auto [name, fields] = Cut(request, " ");
  const bool continues = name.starts_with('+');
  const bool gives_up = name.starts_with('&');
  if (continues || gives_up) name.erase(0, 1);
  const auto method = FindEtcdMethod(name);
  if (!method.ok()) return method.status().ToString();
  const auto message = NewMessage((*method)->request);
  const bool is_valid =
      google::protobuf::TextFormat::ParseFromString(fields, message.get());
  DISTDB_CHECK(is_valid, "a script's request is in the text format");
  if (gives_up) {
    absl::Status status = etcd.Open(name, *message);
    if (status.ok()) status = etcd.Next(nullptr, 2 * kSecond);
    return etcd.is_connected() ? status.ToString() : "(closed)";
  }
  if (continues && !fields.empty()) etcd.Say(*message);
  const auto response = NewMessage((*method)->response);
  const absl::Status status = continues
                                  ? etcd.Next(response.get(), kReplyTimeout)
                                  : etcd.Call(name, *message, response.get());
  if (!status.ok())
    return absl::StrCat("error ", status.raw_code(), " ", status.message());
  const std::string text = response->ShortDebugString();
  const std::string header =
      absl::StrCat("header { cluster_id: ", variables_["@cluster"],
                   " member_id: ", node_.id, " ");
  return text.starts_with(header) ? "OK" + Cut(text, "}").second : text;
}

std::string Dialogue::AskOutput(bool stops) {
  if (!stops) return server_->output;
  host_.Signal(*server_, SIGTERM);
  host_.AwaitEnd(*server_, host_.now() + kReplyTimeout);
  return absl::StrCat(server_->output, " exit ", server_->status.value_or(-1));
}

std::string Dialogue::AskProgram(const std::string& request, bool is_local) {
  if (request.starts_with('&')) {
    server_ =
        &cluster_.StartLocalCommand(absl::StrSplit(request.substr(1), ' '));
    variables_["@pid"] = absl::StrCat(server_->id);
    return "OK";
  }
  const std::vector<std::string> words = absl::StrSplit(request, ' ');
  host::Process& command = is_local ? cluster_.StartLocalCommand(words)
                                    : cluster_.StartCommand(words);
  host_.AwaitEnd(command, host_.now() + kReplyTimeout);
  host_.Kill(command);
  return absl::StrCat(command.output, " exit ", *command.status);
}

}  // namespace distdb::node_sim
