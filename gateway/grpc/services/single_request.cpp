#include "gateway/grpc/services/single_request.hpp"

#include "messages/text/utf8.hpp"

namespace troupe::gateway::grpc {

namespace {

class single_request_handler final : public call_handler {
 public:
  single_request_handler(call& rpc, const google::protobuf::Message& prototype,
                         request_handler handle)
      : prototype_(prototype), handle_(std::move(handle)) {
    rpc_->open = &rpc;
    rpc_->token = messages::to_valid_utf8(rpc.metadata("x-consul-token"));
  }
  single_request_handler(const single_request_handler&) = delete;
  single_request_handler& operator=(const single_request_handler&) = delete;
  ~single_request_handler() override {
    rpc_->open = nullptr;
    rpc_->on_writable = nullptr;
  }

  void on_message(std::string_view message) override {
    if (request_)
      return rpc_->finish({status_code::internal, "this method takes one request message"});
    request_.reset(prototype_.New());
    if (!request_->ParseFromArray(message.data(), static_cast<int>(message.size())))
      rpc_->finish({status_code::internal, "cannot parse the request message"});
  }

  void on_half_close() override {
    if (!request_)
      return rpc_->finish({status_code::internal, "the request has no message"});
    handle_(rpc_, *request_);
    request_.reset();
  }

  void on_writable() override {
    if (rpc_->on_writable)
      rpc_->on_writable();
  }

 private:
  const google::protobuf::Message& prototype_;
  const request_handler handle_;
  const call_ptr rpc_ = std::make_shared<pending_call>();
  std::unique_ptr<google::protobuf::Message> request_;
};

}  // namespace

method single_request_method(const google::protobuf::Message& prototype, request_handler handle) {
  return [&prototype, handle = std::move(handle)](call& rpc) {
    return std::make_unique<single_request_handler>(rpc, prototype, handle);
  };
}

}  // namespace troupe::gateway::grpc
