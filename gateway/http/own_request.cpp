#include "gateway/http/own_request.hpp"

#include <utility>

namespace troupe::gateway {

namespace {

class own_request final : public exchange {
 public:
  own_request(std::shared_ptr<http_gateway> entry, std::function<void(api_response)> done)
      : entry_(std::move(entry)), done_(std::move(done)) {}
  ~own_request() {
    if (is_waiting_)
      entry_->abandon(*this);
  }
  own_request(const own_request&) = delete;
  own_request& operator=(const own_request&) = delete;

  void start() {
    auto start = entry_->begin(*this);
    request.pretty = false;  // a program reads it
    is_waiting_ = true;
    if (start.early)
      respond(std::move(*start.early));
    else
      entry_->handle(*this);
  }

  // The caller's exception is not the request's: caught, it would leave a watch stopped for good.
  void respond(api_response response) noexcept override {
    is_waiting_ = false;
    // Streams share what they derive from a body, so they take it as it is.
    if (!response.memo)
      response.unshare_body();
    done_(std::move(response));
  }

  // No such answer has an end.
  void respond_with(api_response /*head*/, std::unique_ptr<body_stream> /*body*/) override {
    respond(text_response(500, "streaming responses are not supported for internal requests"));
  }

 private:
  std::shared_ptr<http_gateway> entry_;
  std::function<void(api_response)> done_;
  bool is_waiting_ = false;
};

}  // namespace

std::shared_ptr<void> ask_own_api(std::shared_ptr<http_gateway> entry, const std::string& target,
                                  const std::string& token, std::string from,
                                  std::function<void(api_response)> done) {
  auto made = std::make_shared<own_request>(std::move(entry), std::move(done));
  made->request.target = target;
  made->request.token = token;
  made->request.own_asker = std::move(from);
  made->start();
  return made;
}

std::shared_ptr<void> tell_own_api(std::shared_ptr<http_gateway> entry, const std::string& target,
                                   std::string body, const std::string& token, std::string from,
                                   std::function<void(api_response)> done, http_method method) {
  auto made = std::make_shared<own_request>(std::move(entry), std::move(done));
  made->request.method = method;
  made->request.method_text = method == http_method::post ? "POST" : "PUT";
  made->request.target = target;
  made->request.token = token;
  made->request.own_asker = std::move(from);
  made->request.body_bytes_told = body.size();
  made->request.body = std::move(body);
  made->start();
  return made;
}

}  // namespace troupe::gateway
