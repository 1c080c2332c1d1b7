#include "actors/rpc/consul/transfers.hpp"

#include <fstream>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "actors/net/async_stream.hpp"
#include "actors/rpc/consul/dial.hpp"
#include "actors/rpc/consul/requests/certificates.hpp"
#include "messages/legacy_errors.hpp"

namespace troupe::actors::consul {

namespace {

using boost::system::error_code;

constexpr std::size_t snapshot_piece_bytes = std::size_t{256} << 10;
constexpr std::chrono::hours transfer_server_timeout{1};
constexpr std::chrono::minutes snapshot_caller_timeout{2};

std::string snapshot_request(const transfer_server& server, const m::RequestContext& context,
                             value arguments) {
  set(arguments, "Datacenter",
      context.datacenter().empty() ? server.plan.own.datacenter() : context.datacenter());
  set(arguments, "Token", context.this_node() ? context.agent_token() : context.token());
  return to_bytes(arguments);
}

// Sends the arguments and any file, half-closes, and receives a header and a body.
class stream_transfer : public std::enable_shared_from_this<stream_transfer> {
 public:
  using handler = std::function<void(m::result<m::ArchivePiece>)>;

  stream_transfer(boost::asio::io_context& io, std::string name)
      : io_(io), timer_(io), name_(std::move(name)) {}

  void start(const transfer_server& server, connection_type type, std::string request,
             handler done) {
    done_ = std::move(done);
    buffer_ = std::move(request);
    auto plan = server.plan;
    plan.time = std::chrono::seconds{10};
    dial(io_, plan, type, server.uses_tls,
         [this, alive = shared_from_this()](m::result<link::connected> made) {
           if (!made)
             return finish(m::failure{m::errc::not_sent, made.error().detail, made.error().reason});
           stream_ = std::make_unique<net::async_stream>(io_, std::move(made->stream));
           close_after(transfer_server_timeout);
           cork(1);
           write();
         });
  }

  void resume(std::uint64_t offset, handler done) {
    if (done_)
      return done(m::failure{m::errc::failed, "the snapshot download has stalled"});
    done_ = std::move(done);
    if (offset != offset_)
      return finish(m::failure{m::errc::failed, "the snapshot download was interrupted"});
    read();
  }

  std::ifstream upload;

 private:
  // The timer also keeps this object alive between two pieces.
  void close_after(std::chrono::nanoseconds time) {
    timer_.expires_after(time);
    timer_.async_wait([this, alive = shared_from_this()](const error_code& canceled) {
      if (!canceled)
        stream_->close();
    });
  }

  // The request and its end must arrive together. A server that has not read the end resets the
  // connection, which cuts its response short.
  void cork(int is_on) const {
    ::setsockopt((*stream_)->descriptor(), IPPROTO_TCP, TCP_CORK, &is_on, sizeof(is_on));
  }

  void write() {
    boost::asio::async_write(
        *stream_, boost::asio::buffer(buffer_),
        [this, alive = shared_from_this()](const error_code& why, std::size_t) {
          buffer_.resize(snapshot_piece_bytes);
          buffer_.resize(
              static_cast<std::size_t>(upload.read(buffer_.data(), std::ssize(buffer_)).gcount()));
          if (!why && !buffer_.empty())
            return write();
          if (!why) {
            (*stream_)->end_writing();
            cork(0);
          }
          read();  // a server that stops reading says why
        });
  }

  void read() {
    buffer_.resize(snapshot_piece_bytes);
    stream_->async_read_some(
        boost::asio::buffer(buffer_),
        [this, alive = shared_from_this()](const error_code& why, std::size_t bytes) {
          received_.append(buffer_, 0, bytes);
          if (auto taken = take_header(); !taken)
            return finish(taken.error());
          if (why && (why != boost::asio::error::eof || !meta_))
            return finish(m::failure{m::errc::io, "the transfer has failed: " + why.message()});
          if (!why && (!meta_ || received_.size() < snapshot_piece_bytes))
            return read();
          m::ArchivePiece piece;
          *piece.mutable_meta() = meta_.value_or(m::QueryMeta());
          piece.set_archive(name_);
          piece.set_is_last(why.failed());
          offset_ += received_.size();
          piece.set_data(std::exchange(received_, {}));
          finish(std::move(piece));
        });
  }

  m::result<void> take_header() {
    const auto size =
        meta_ ? m::result<std::size_t>(0) : scanner_.scan(received_, snapshot_piece_bytes);
    if (!size || *size == 0)
      return size ? m::result<void>() : size.error();
    const auto head = m::msgpack::decoder(received_.substr(0, *size)).next();
    if (!head || (*head)["Error"].is != value::kind::bytes)
      return m::failure{m::errc::io, "malformed response"};
    if (!(*head)["Error"].is_zero())
      return m::consul_rpc_failure((*head)["Error"].bytes);
    received_.erase(0, *size);
    meta_ = query_meta([&](std::string_view key) { return (*head)[key].bits; });
    return {};
  }

  void finish(m::result<m::ArchivePiece> outcome) {
    if (outcome && !outcome->is_last())
      close_after(snapshot_caller_timeout);
    else
      timer_.cancel();
    std::exchange(done_, nullptr)(std::move(outcome));
  }

  boost::asio::io_context& io_;
  boost::asio::steady_timer timer_;
  std::string name_;
  handler done_;
  std::unique_ptr<net::async_stream> stream_;
  std::string buffer_;
  std::string received_;
  value_scanner scanner_{1};
  std::optional<m::QueryMeta> meta_;
  std::uint64_t offset_ = 0;
};

// For a response of one piece. `upload` may be empty.
call_result transfer_now(const transfer_server& server, connection_type type, std::string request,
                         const std::string& upload) {
  boost::asio::io_context io;
  const auto transfer = std::make_shared<stream_transfer>(io, "");
  transfer->upload.open(upload, std::ios::binary);
  if (!upload.empty() && !transfer->upload)
    return m::failure{m::errc::io, "cannot open " + upload};
  call_result outcome = m::failure{m::errc::io, "i/o timeout"};
  transfer->start(server, type, std::move(request),
                  [&](const m::result<m::ArchivePiece>& response) {
                    outcome = response ? call_result(response->data()) : response.error();
                    io.stop();
                  });
  io.run_for(upload.empty() ? server.plan.time : transfer_server_timeout);
  return outcome;
}

}  // namespace

void read_snapshot(boost::asio::io_context& io, const transfer_server& server,
                   const m::ReadArchive& request,
                   std::function<void(m::result<m::ArchivePiece>)> done) {
  // Shared by all links, since the router may send the next piece's request to another one.
  thread_local std::map<std::string, std::weak_ptr<stream_transfer>> downloads;
  thread_local std::uint64_t last_download = 0;
  std::erase_if(downloads, [](const auto& one) { return one.second.expired(); });
  if (const auto found = downloads.find(request.archive()); found != downloads.end())
    return found->second.lock()->resume(request.offset(), std::move(done));
  if (!request.archive().empty())
    return done(m::failure{m::errc::failed, "the snapshot download has expired"});
  const auto name = std::to_string(++last_download);
  const auto transfer = std::make_shared<stream_transfer>(io, name);
  downloads[name] = transfer;
  transfer->start(
      server, connection_type::snapshot,
      snapshot_request(server, request.context(), object({{"AllowStale", request.stale()}})),
      std::move(done));
}

m::result<void> restore_snapshot(const transfer_server& server, const m::RestoreArchive& request) {
  const auto sent = transfer_now(server, connection_type::snapshot,
                                 snapshot_request(server, request.context(), object({{"Op", 1}})),
                                 request.path());
  return sent ? m::result<void>() : sent.error();
}

m::result<m::Enrolled> enroll_at(const link::dial_plan& plan, const m::EnrollRequest& request,
                                 const m::failure& rejected) {
  if (request.server() || !request.intro_token().empty())
    return m::failure{m::errc::io, rejected.detail +
                                       " (does this server run Consul? Then use auto_encrypt or "
                                       "certificate files, not auto_config or a join token)"};
  const auto arguments = object({{"Datacenter", plan.own.datacenter()},
                                 {"Token", request.context().token()},
                                 {"CSR", csr_pem(request.request())}});
  const auto response = transfer_now({plan, true}, connection_type::auto_encrypt,
                                     encode_call("AutoEncrypt.Sign", arguments), {});
  if (!response && response.error().code == m::errc::io)
    return m::failure{m::errc::io,
                      rejected.detail + "; by Consul's RPC: " + response.error().detail};
  const auto body = response ? m::msgpack::decoder(*response).next() : response.error();
  return body ? read_enrollment((*body)["IssuedCert"], (*body)["ConnectCARoots"]) : body.error();
}

}  // namespace troupe::actors::consul
