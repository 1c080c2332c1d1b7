#include "gateway/cli/commands/oidc_login.hpp"

#include <array>
#include <chrono>
#include <cstdlib>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/write.hpp>
#include <fmt/format.h>
#include <openssl/rand.h>

#include "actors/system/url_query.hpp"
#include "gateway/cli/commands/system_program.hpp"
#include "gateway/cli/json_text.hpp"
#include "messages/catalog/timeline.hpp"
#include "messages/network/host_port.hpp"
#include "messages/text/hex.hpp"

namespace troupe::gateway::cli {

namespace {

using url_parameters = std::map<std::string, std::string>;

url_parameters parameters_in(std::string_view url) {
  struct parameter {
    std::string name;
    std::string value;
  };
  std::vector<parameter> all;
  actors::parse_query(url.substr(url.find('?') + 1), all);
  url_parameters found;
  for (const auto& each : all)
    found.emplace(each.name, each.value);
  return found;
}

// Browsers open idle connections, and ask for an icon, so it serves any number until one fits.
class redirect_listener {
 public:
  messages::result<void> listen(const std::string& address) {
    const auto parts = messages::cut_port(address);
    const auto port = messages::parse_port(parts.port.value_or(""));
    boost::system::error_code error;
    const auto ip = boost::asio::ip::make_address(
        parts.host == "localhost" ? "127.0.0.1" : std::string(parts.host), error);
    if (error || !ip.is_loopback() || !port)
      return messages::failure{messages::errc::bad_request,
                               "-oidc-callback-listen-addr must be a loopback address with a port"};
    const tcp::endpoint own(ip, *port);
    if (acceptor_.open(own.protocol(), error) ||
        acceptor_.set_option(tcp::acceptor::reuse_address(true), error) ||
        acceptor_.bind(own, error) ||
        acceptor_.listen(tcp::acceptor::max_listen_connections, error))
      return messages::failure{messages::errc::io,
                               fmt::format("cannot listen on {}: {}", address, error.message())};
    return {};
  }

  // The query of the redirect that has this state. None: it has not come in time.
  std::optional<url_parameters> await(const std::string& state) {
    state_ = state;
    accept();
    io_.run_for(std::chrono::minutes{10});
    return redirect_;
  }

  // To the browser of that redirect.
  void respond(const std::string& text) {
    if (browser_)
      send_page(*browser_, "200 OK", text);
  }

 private:
  using tcp = boost::asio::ip::tcp;

  static void send_page(tcp::socket& socket, std::string_view status, const std::string& text) {
    boost::system::error_code ignored;
    const auto page = fmt::format(
        "HTTP/1.1 {}\r\nContent-Type: text/plain; charset=utf-8\r\nX-Content-Type-Options: "
        "nosniff\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{}",
        status, text.size(), text);
    boost::asio::write(socket, boost::asio::buffer(page), ignored);
  }

  void accept() {
    acceptor_.async_accept([this](const boost::system::error_code& error, tcp::socket accepted) {
      if (error)
        return;
      read(std::make_shared<tcp::socket>(std::move(accepted)));
      accept();
    });
  }

  void read(const std::shared_ptr<tcp::socket>& socket) {
    constexpr std::size_t head_bytes_max = std::size_t{64} << 10;
    const auto head = std::make_shared<std::string>();
    boost::asio::async_read_until(
        *socket, boost::asio::dynamic_buffer(*head, head_bytes_max), "\r\n\r\n",
        [this, socket, head](const boost::system::error_code& error, std::size_t) {
          auto query = parameters_in(std::string_view(*head).substr(0, head->find(" HTTP/")));
          if (error || !head->starts_with("GET /oidc/callback?") || query["state"] != state_)
            return send_page(*socket, "400 Bad Request",
                             "This is not the login that is waiting.\n");
          redirect_ = std::move(query);
          browser_ = socket;
          io_.stop();
        });
  }

  boost::asio::io_context io_;
  tcp::acceptor acceptor_{io_};
  std::string state_;
  std::optional<url_parameters> redirect_;
  std::shared_ptr<tcp::socket> browser_;
};

// The URL is printed too, so a failure does not matter.
void open_in_browser(const std::string& url) {
  if (std::getenv("DISPLAY") != nullptr || std::getenv("WAYLAND_DISPLAY") != nullptr)
    static_cast<void>(program_output({"/bin/sh", "-c", R"(xdg-open "$0" >/dev/null 2>&1 &)", url}));
}

}  // namespace

messages::result<boost::json::object> log_in_by_browser(const command_context& ctx,
                                                        const std::string& method,
                                                        const boost::json::object& meta,
                                                        const std::string& address) {
  using boost::json::object;
  using messages::errc;
  std::array<unsigned char, 24> random{};
  if (RAND_bytes(random.data(), static_cast<int>(random.size())) != 1)
    return messages::failure{errc::failed, "the system has no random numbers"};
  const auto nonce =
      messages::to_hex({reinterpret_cast<const char*>(random.data()), random.size()});
  redirect_listener listener;
  if (const auto listening = listener.listen(address); !listening)
    return listening.error();
  const auto begun = ctx.client.expect<object>(
      "POST", "/v1/acl/oidc/auth-url", {},
      boost::json::serialize(object{{"AuthMethod", method},
                                    {"RedirectURI", "http://" + address + "/oidc/callback"},
                                    {"ClientNonce", nonce},
                                    {"Meta", meta}}));
  if (!begun)
    return begun.error();
  const auto url = text_at(begun->value, "AuthURL");
  if (!url.starts_with("https://") && !url.starts_with("http://"))
    return messages::failure{errc::failed, "the agent has sent no valid AuthURL"};
  ctx.err(fmt::format("Log in with your browser at:\n\n    {}\n\n", url));
  open_in_browser(url);
  auto redirect = listener.await(parameters_in(url)["state"]);
  if (!redirect)
    return messages::failure{errc::timed_out, "no login within 10 minutes"};
  auto& query = *redirect;
  const auto made =
      query.contains("error")
          ? messages::failure{errc::forbidden,
                              messages::in_one_line("the provider has refused: " + query["error"] +
                                                    " " + query["error_description"])}
          : ctx.client.expect<object>("POST", "/v1/acl/oidc/callback", {},
                                      boost::json::serialize(object{{"AuthMethod", method},
                                                                    {"State", query["state"]},
                                                                    {"Code", query["code"]},
                                                                    {"ClientNonce", nonce}}));
  listener.respond(made ? "You are logged in, and can close this window.\n"
                        : "The login has failed: " + made.error().detail + "\n");
  if (!made)
    return made.error();
  return made->value;
}

}  // namespace troupe::gateway::cli
