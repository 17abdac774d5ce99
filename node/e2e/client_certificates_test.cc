// Clients that show a certificate in place of a password, as kube-apiserver does with etcd.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/ssl.h>

#include <cstdint>
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "net/http/grpc_test_client.h"
#include "net/socket.h"
#include "net/stream.h"
#include "net/tls/client_port.h"
#include "node/demo/port_reservation.h"
#include "node/testing/files.h"
#include "node/testing/program.h"
#include "node/testing/temp_dir.h"

namespace distdb {
namespace {

using ::testing::HasSubstr;

constexpr ChildExit kDone{0, 0};

class ClientCertificatesTest : public ::testing::Test {
 protected:
  // An authority, and the certificates of three clients: of a user, of nobody that the node
  // knows, and one of that user's name for which another authority vouches.
  void SetUp() override {
    MakeAuthority("ca");
    MakeAuthority("other");
    MakeClient("apiserver", "apiserver", "ca");
    MakeClient("stranger", "stranger", "ca");
    MakeClient("forged", "apiserver", "other");
    const Finished init =
        RunDistdb({"init", "--nodes=1", "--client_tls",
                   absl::StrCat("--base_port=", port_.port()),
                   absl::StrCat("--http_base_port=", http_port_.port()),
                   "--dir=" + cluster_});
    ASSERT_EQ(init.exit, kDone) << init.err;
  }

  void OpenSsl(std::vector<std::string> words) {
    words.insert(words.begin(), "/usr/bin/openssl");
    const Finished done = RunProgram(words);
    ASSERT_EQ(done.exit, kDone) << done.err;
  }
  std::string In(const std::string& name) const {
    return absl::StrCat(dir_.path(), "/", name);
  }
  void MakeAuthority(const std::string& name) {
    OpenSsl({"req", "-x509", "-newkey", "ec", "-pkeyopt",
             "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=" + name,
             "-keyout", In(name + ".key"), "-out", In(name + ".pem")});
  }
  void MakeClient(const std::string& file, const std::string& name,
                  const std::string& authority) {
    OpenSsl({"req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
             "-nodes", "-subj", "/O=masters/CN=" + name, "-keyout",
             In(file + ".key"), "-out", In(file + ".csr")});
    OpenSsl({"x509", "-req", "-in", In(file + ".csr"), "-CA",
             In(authority + ".pem"), "-CAkey", In(authority + ".key"),
             "-CAcreateserial", "-out", In(file + ".pem")});
  }

  // `client`: the file of its certificate; empty: it has none.
  Finished Redis(const std::string& client, std::vector<std::string> words) {
    std::vector<std::string> all = {"/usr/bin/redis-cli",
                                    "-p",
                                    absl::StrCat(port_.port()),
                                    "--tls",
                                    "--cacert",
                                    cluster_ + "/ca.pem"};
    if (!client.empty()) {
      all.insert(all.end(),
                 {"--cert", In(client + ".pem"), "--key", In(client + ".key")});
    }
    all.insert(all.end(), words.begin(), words.end());
    return RunProgram(all);
  }

  // To the HTTP port.
  std::unique_ptr<Stream> Connect(const std::string& client, bool is_http2) {
    const ClientTls tls = Trust(cluster_ + "/ca.pem").value();
    if (!client.empty()) {
      EXPECT_EQ(SSL_CTX_use_certificate_file(
                    tls.get(), In(client + ".pem").c_str(), SSL_FILETYPE_PEM),
                1);
      EXPECT_EQ(SSL_CTX_use_PrivateKey_file(
                    tls.get(), In(client + ".key").c_str(), SSL_FILETYPE_PEM),
                1);
    }
    const unsigned char offers[] = {2, 'h', '2'};
    if (is_http2) SSL_CTX_set_alpn_protos(tls.get(), offers, sizeof(offers));
    const Endpoint there{"127.0.0.1", static_cast<uint16_t>(http_port_.port())};
    auto stream =
        NewClientStream(StartConnect(there).value(), tls, "127.0.0.1").value();
    EXPECT_TRUE(
        Eventually([&] { return stream->Establish().value_or(false); }));
    return stream;
  }
  // The code of gRPC's status, and why.
  std::string AskByGrpc(const std::string& client) {
    GrpcTestClient grpc(Connect(client, /*is_http2=*/true));
    const int32_t call = grpc.Call("/etcdserverpb.KV/Range");
    // A serializable read, which every mode serves.
    grpc.Say(call, "\x0a\x01k\x38\x01", /*is_last=*/true);
    EXPECT_TRUE(
        Eventually([&] { return !grpc.Go() || grpc.At(call).is_over; }));
    return absl::StrCat(grpc.At(call).code.value_or(-1), " ",
                        grpc.At(call).why);
  }
  std::string AskInJson(const std::string& client) {
    const auto stream = Connect(client, /*is_http2=*/false);
    constexpr absl::string_view kRequest =
        "POST /v3/kv/range HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n"
        "Content-Length: 34\r\n\r\n{\"key\":\"aw==\",\"serializable\":true}";
    EXPECT_EQ(stream->Write(kRequest)->bytes, kRequest.size());
    std::string answer;
    EXPECT_TRUE(Eventually([&] {
      char piece[16 * 1024];
      const auto read = stream->Read(piece, sizeof(piece));
      if (read.ok()) answer.append(piece, read->bytes);
      return !read.ok() || read->closed;
    }));
    return answer;
  }

  TempDir dir_;
  const PortReservation port_ = PortReservation::Reserve(0).value();
  const PortReservation http_port_ = PortReservation::Reserve(0).value();
  const std::string cluster_ = In("cluster");
  const std::string config_ = cluster_ + "/node-1.textproto";
};

TEST_F(ClientCertificatesTest, ACertificateIsAsGoodAsAPassword) {
  const Finished user = RunDistdb({"user", "apiserver"});
  ASSERT_EQ(user.exit, kDone) << user.err;
  std::ofstream(config_, std::ios::app) << "client_ca_file: \"../ca.pem\"\n"
                                        << user.out;
  Program node({DistdbPath(), "serve", "--config=" + config_});
  ASSERT_TRUE(Eventually([&] {
    return Redis("apiserver", {"SET", "k", "v"}).out == "OK\n";
  })) << node.Err()
      << Redis("apiserver", {"SET", "k", "v"}).out;
  EXPECT_EQ(Redis("apiserver", {"ACL", "WHOAMI"}).out, "apiserver\n");
  EXPECT_THAT(Redis("", {"GET", "k"}).out, HasSubstr("NOAUTH"));
  EXPECT_THAT(Redis("stranger", {"GET", "k"}).out, HasSubstr("NOAUTH"));
  EXPECT_NE(Redis("forged", {"GET", "k"}).exit, kDone);

  EXPECT_EQ(AskByGrpc("apiserver"), "0 ");
  EXPECT_EQ(AskByGrpc(""), "3 etcdserver: user name is empty");
  EXPECT_EQ(AskByGrpc("stranger"), "7 etcdserver: permission denied");
  EXPECT_TRUE(Eventually([&] {
    return node.Err().find("certificate names stranger") != std::string::npos;
  }));
  EXPECT_THAT(AskInJson("apiserver"), HasSubstr("\"value\":\"dg==\""));
  EXPECT_THAT(AskInJson("stranger"), HasSubstr("403 Forbidden"));
  EXPECT_THAT(AskInJson(""), HasSubstr("401 Unauthorized"));
}

TEST_F(ClientCertificatesTest, AnAuthorityNeedsUsersAndTls) {
  const auto refusal = [this] {
    const Finished serve = RunDistdb({"serve", "--config=" + config_});
    EXPECT_EQ(serve.exit, (ChildExit{2, 0}));
    return serve.err;
  };
  std::ofstream(config_, std::ios::app) << "client_ca_file: \"../ca.pem\"\n";
  EXPECT_THAT(refusal(), HasSubstr("add a user for each certificate"));
  std::ofstream(config_, std::ios::app) << RunDistdb({"user", "a"}).out;
  std::ofstream(In("ca.pem")) << "no certificate";
  EXPECT_THAT(refusal(), HasSubstr("ca.pem contains no PEM certificate"));
  const std::string text = ReadFile(config_);
  const size_t at = text.find("client_tls: true");
  ASSERT_NE(at, std::string::npos);
  std::ofstream(config_) << text.substr(0, at)
                         << text.substr(text.find('\n', at) + 1);
  EXPECT_THAT(refusal(), HasSubstr("add client_tls: true"));
}

TEST_F(ClientCertificatesTest, AnIntermediateCaIsTrustedAndTheLastNameCounts) {
  OpenSsl({"req", "-x509", "-newkey", "ec", "-pkeyopt",
           "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=middle", "-CA",
           In("ca.pem"), "-CAkey", In("ca.key"), "-keyout", In("middle.key"),
           "-out", In("middle.pem")});
  MakeClient("leaf", "Users/CN=apiserver", "middle");
  std::ofstream(config_, std::ios::app) << "client_ca_file: \"../middle.pem\"\n"
                                        << RunDistdb({"user", "apiserver"}).out;
  Program node({DistdbPath(), "serve", "--config=" + config_});
  ASSERT_TRUE(Eventually([&] {
    return Redis("leaf", {"SET", "k", "v"}).out == "OK\n";
  })) << node.Err();
  EXPECT_EQ(AskByGrpc("leaf"), "0 ");
  EXPECT_NE(Redis("apiserver", {"GET", "k"}).exit, kDone)
      << "it is signed by the root, which is not in the file";
}

}  // namespace
}  // namespace distdb
