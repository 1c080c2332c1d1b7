#include "gateway/http/gateway.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include <caf/send.hpp>
#include <endian.h>

#include "actors/rpc/admission/admission_queue.hpp"
#include "actors/rpc/hold_timeout.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/spare_blocks.hpp"
#include "gateway/http/audit/record.hpp"
#include "gateway/http/catalog/overview.hpp"
#include "gateway/http/front_door.hpp"
#include "gateway/http/read_options.hpp"
#include "gateway/http/request_body.hpp"
#include "gateway/http/request_class.hpp"
#include "gateway/http/request_log.hpp"
#include "gateway/http/server/gzip.hpp"
#include "gateway/http/ui_files.hpp"
#include "messages/limits.hpp"
#include "messages/limits/http.hpp"

namespace troupe::gateway {

namespace {

using namespace std::chrono_literals;
using std::chrono::nanoseconds;

constexpr auto tick_interval = 1s;
// Of a reply. Its JSON is some times as long, and takes milliseconds to write and compress.
constexpr std::size_t rendered_here_bytes_max = 2 * messages::limits::io_thread_bytes_max;

// A ticket is lane, generation and place: unique in the process for longer than anything waits.
constexpr int place_bits = 24;
constexpr int generation_bits = 32;
constexpr std::uint64_t place_mask = (1U << place_bits) - 1;

std::string api_lines_for(const std::string& default_policy, const gateway_options& options) {
  return "Vary: Accept-Encoding\r\nX-Consul-Default-Acl-Policy: " + default_policy + "\r\n" +
         (options.uses_wan_addresses ? "X-Consul-Translate-Addresses: true\r\n" : "");
}

// A sidecar may be registered with a token of its own. Empty: there is none.
std::string sidecar_token_of(const google::protobuf::Message& message) {
  if (message.GetDescriptor() != m::RegisterService::descriptor())
    return {};
  return static_cast<const m::RegisterService&>(message)
      .service()
      .connect()
      .sidecar_service()
      .token();
}

bool is_acl_route(std::string_view path) {
  return path.starts_with("/v1/acl/") || path.starts_with("/v1/agent/token/") ||
         path == "/v1/agent/acl-refusals";
}

// A filter can take long, so such a read is cancelled like a blocking query.
bool is_filtered_read(const exchange& what) {
  return what.request.method == http_method::get && what.request.has("filter");
}

void set_ticket_of(google::protobuf::Message& message, std::uint64_t ticket) {
  if (const auto* field = message.GetDescriptor()->FindFieldByName("context"))
    static_cast<m::RequestContext*>(message.GetReflection()->MutableMessage(&message, field))
        ->set_ticket(ticket);
}

std::uint64_t admission_key(const api_request& request) {
  return reinterpret_cast<std::uintptr_t>(&request);
}

// A compressed body has cost what its plain form would; gzip ends with that size.
std::size_t plain_size(const api_response& response) {
  const auto sent = response.body_size();
  std::uint32_t size = 0;
  if (!response.is_packed || sent < 2 * sizeof(size) ||
      response.header_lines().find(gzip_encoding_line) == std::string::npos)
    return sent;
  std::string end;
  response.append_body_to(end, sent - sizeof(size));
  std::memcpy(&size, end.data(), sizeof(size));
  return le32toh(size);
}

// On a worker: a file of ui_config.dir waits for the disk, and any may be compressed.
void serve_ui_file(gateway& self, exchange& what) {
  const auto response = std::make_shared<api_response>();
  api_request request;
  request.path = what.request.path;
  request.target = what.request.target;
  request.takes_gzip = what.request.takes_gzip;
  const auto ticket = self.wait(what, messages::limits::large_answer_timeout);
  self.run_on_worker(
      ticket,
      [response, request = std::move(request), &options = self.options()] {
        *response = ui_file(request.path, request.target, options);
        pack(*response, request);
      },
      [response](exchange& waiting) { waiting.respond(std::move(*response)); });
}

}  // namespace

gateway::gateway(caf::actor_config& config, const actors::node_context& node,
                 gateway_options options, gateway_needs needs, std::uint8_t lane)
    : relay_actor(config, node),
      options_(std::move(options)),
      needs_(std::move(needs)),
      targets_{caf::actor_cast<caf::actor>(node_.router),
               caf::actor_cast<caf::actor>(needs_.registry),
               caf::actor_cast<caf::actor>(needs_.self),
               caf::actor_cast<caf::actor>(needs_.node),
               caf::actor_cast<caf::actor>(needs_.pools),
               caf::actor_cast<caf::actor>(needs_.events),
               caf::actor_cast<caf::actor>(needs_.leaves),
               caf::actor_cast<caf::actor>(needs_.cache),
               needs_.proxies,
               needs_.xds,
               needs_.problems,
               needs_.cluster_monitor},
      api_lines_{api_lines_for("deny", options_), api_lines_for("allow", options_)},
      lane_(lane),
      admission_(std::make_shared<actors::admission::admission_queue>(*node.thread)),
      times_(*node.metrics) {
  options_.rpc_hold_timeout = node.hold_timeout;
  options_.migration = node.migration;
  if (!needs_.shared)
    needs_.shared = std::make_shared<actors::shared_answers>();
  api_response configured;
  for (const auto& [name, value] : options_.response_headers)
    configured.header(name, value);
  common_lines_ = configured.header_lines();
}

gateway::behavior_type gateway::make_behavior() {
  every(std::chrono::seconds{1}, [this] { on_tick(); });
  return actors::no_messages();
}

// -- for connections -----------------------------------------------------------

beginning gateway::begin(exchange& what) {
  auto& request = what.request;
  if (node_.access && node_.access->wants_to_be_told())
    options_.acl_enabled = node_.access->enabled();
  auto admitted = admit(request, options_);
  request.acl_default_policy = default_allow() ? "allow" : "deny";
  what.run = admitted.run;
  what.found = admitted.found;
  beginning result{.body_bytes_max = body_bytes_max(request), .early = {}};
  if (admitted.refused)
    result.early = std::move(admitted.refused);
  else if (request.body_bytes_told > result.body_bytes_max)
    result.early = body_too_large(request, request.body_bytes_told, result.body_bytes_max);
  else if (what.run == &restore_snapshot)
    prepare_restore(*this, what, result);
  if (result.early)
    log_finished(request, 0s);
  return result;
}

api_response gateway::too_large(const exchange& what, std::size_t bytes) const {
  log_finished(what.request, 0s);
  return body_too_large(what.request, bytes, body_bytes_max(what.request));
}

std::size_t gateway::body_bytes_max(const api_request& request) const {
  return body_limit_of(request, options_);
}

void gateway::handle(exchange& what) {
  what.ticket = 0;
  what.may_block = false;
  what.asked = target::router;
  what.parse_elsewhere = is_slow_to_parse(what.request) ? &parse_on_worker : nullptr;
  what.began = now();
  const auto& request = what.request;
  if (!request.own_asker.empty())
    return isolate(what, [&] { run_admitted(what); });
  const auto token = token_of(request);
  const auto kind = class_of(request);
  const std::string_view address = request.peer.address;
  admission_->enter(admission_key(request),
                    {address.empty() ? "socket" : address, token, kind, request.body.size(),
                     dependency_of(request, kind)},
                    [this, &what](auto shed) {
                      if (!shed)
                        return isolate(what, [&] { run_admitted(what); });
                      respond(what, render_failure(actors::admission::shed_failure(
                                        class_of(what.request), *shed)));
                    });
}

void gateway::run_admitted(exchange& what) {
  if (what.run != nullptr) {
    if (options_.acl_enabled || !is_acl_route(what.request.path) || knows({}))
      return what.run(*this, what);
    // A client that has just joined must not say that ACLs are off before its servers have.
    return when_known({}, [this, ticket = wait(what, node_.timeout_after_hold({}))] {
      options_.acl_enabled = node_.access->enabled();
      if (auto* waiting = take(ticket))
        isolate(*waiting, [&] { waiting->run(*this, *waiting); });
    });
  }
  log_finished(what.request, 0s);
  serve_ui_file(*this, what);
}

void gateway::abandon(exchange& what) {
  std::ranges::replace(serving_, &what, nullptr);
  const auto ticket = what.ticket;
  if (const auto* waits = find(ticket); waits != nullptr && waits->is_sent)
    admission_->abandon(admission_key(what.request), ticket);
  else
    admission_->leave(admission_key(what.request), 0, true);
  forget(what);
  if (ticket == 0 || (!what.may_block && !is_filtered_read(what)))
    return;
  const auto& whom = actor_for(what.asked);
  if (!whom || !lets_wait(what.asked))
    return;
  messages::CancelQuery cancel;
  cancel.set_ticket(ticket);
  caf::anon_send(whom, std::move(cancel));
}

void gateway::finish(api_response& response, const api_request& request) const {
  admission_->leave(admission_key(request), plain_size(response), response.status == 500);
  if (response.of_the_api)
    response.lines(api_lines_[default_allow() ? 1 : 0]);
  response.lines(common_lines_);
  pack(response, request);
}

// -- for serve<Endpoint> ---------------------------------------------------------

std::uint64_t gateway::wait(exchange& what, std::chrono::nanoseconds limit) {
  if (free_.empty()) {
    // Places are bounded as connections and their streams are.
    messages::ensure(waiters_.size() < place_mask);
    free_.push_back(static_cast<std::uint32_t>(waiters_.size()));
    waiters_.emplace_back();
  }
  const auto place = free_.back();
  free_.pop_back();
  auto& waits = waiters_[place];
  waits.what = &what;
  waits.is_sent = false;
  ++waits.generation;
  // One more, for a part of this second is gone already.
  waits.due_tick = tick_ + 1 + static_cast<std::uint64_t>(limit / tick_interval);
  what.ticket = (lane_ << (place_bits + generation_bits)) |
                (std::uint64_t{waits.generation} << place_bits) | place;
  return what.ticket;
}

std::shared_ptr<http_gateway> gateway::entry() {
  return {this, [alive = caf::strong_actor_ptr(ctrl())](http_gateway*) {}};
}

gateway::waiter* gateway::find(std::uint64_t ticket) {
  const auto place = ticket & place_mask;
  if (place >= waiters_.size())
    return nullptr;
  auto& waits = waiters_[place];
  return waits.what != nullptr && waits.what->ticket == ticket ? &waits : nullptr;
}

void gateway::forget(exchange& what) {
  if (auto* waits = find(what.ticket); waits != nullptr) {
    waits->what = nullptr;
    waits->known.reset();
    waits->streamed = 0;
    free_.push_back(static_cast<std::uint32_t>(what.ticket & place_mask));
  }
  what.ticket = 0;
}

exchange* gateway::take(std::uint64_t ticket) {
  auto* waits = find(ticket);
  if (waits == nullptr)
    return nullptr;
  auto* what = waits->what;
  forget(*what);
  return what;
}

const caf::actor& gateway::actor_for(target whom) const {
  return targets_[static_cast<std::size_t>(whom)];
}

void gateway::send_request(target whom, google::protobuf::Message& message, std::uint64_t ticket,
                           const renderer& how) {
  if (auto* waits = find(ticket)) {
    waits->is_sent = true;
    if (whom == target::router && is_filtered_read(*waits->what))
      set_ticket_of(message, ticket);
  }
  const auto id = next_request_id();
  unanswered_.emplace(id, sent_request{ticket, &how});
  relay(actor_for(whom), id, m::to_actor_message(how.take_request(message)));
}

bool gateway::intercept(actors::envelope message) {
  if (!message.is_response())
    return false;
  const auto sent = unanswered_.extract(message.request_id());
  if (!sent)
    return false;
  const auto ticket = sent.mapped().ticket;
  const auto take_response = [&] { on_response(ticket, message, *sent.mapped().how); };
  if (auto* waits = find(ticket)) {
    waits->is_sent = false;
    isolate(*waits->what, take_response);
  } else {
    admission_->end_abandoned(ticket);
    take_response();
  }
  return true;
}

void gateway::on_response(std::uint64_t ticket, actors::envelope message, const renderer& how) {
  const auto* type = message.type();
  auto content = message.take_content();
  if (type == nullptr || *type != *how.reply_type) {
    const auto why = content.match_elements<caf::error>()
                         ? content.get_as<caf::error>(0)
                         : caf::make_error(caf::sec::unexpected_response);
    return on_failure(ticket, actors::from_caf(why), how);
  }
  auto& reply = m::mutable_protobuf_in(content);
  auto* meta = how.meta_of(reply);
  if (meta != nullptr && meta->question() != 0)
    on_shared_answer(ticket, *meta);
  else if (meta != nullptr && meta->has_encoded())
    on_encoded_answer(ticket, reply, *meta, how, content);
  else
    on_answer(ticket, reply, meta != nullptr && meta->is_large(), how);
}

void gateway::on_answer(std::uint64_t ticket, google::protobuf::Message& reply, bool is_large,
                        const renderer& how) {
  const auto* waits = find(ticket);
  if (waits == nullptr)
    return;
  const auto& request = waits->what->request;
  if (waits->what->audit)
    waits->what->audit->note_reply(reply);
  is_large = is_large || reply.ByteSizeLong() > rendered_here_bytes_max;
  auto response = is_large ? api_response() : how.answer(reply, request);
  if (how.shared == sharing::when_worth_it &&
      (is_large || response.body.size() >= messages::limits::gzip_bytes_min))
    question_of(request, how, true);  // for who asks next
  if (is_large)
    render_beside(ticket, reply, how);
  else
    respond(*take(ticket), std::move(response));
}

void gateway::on_failure(std::uint64_t ticket, const messages::failure& why, const renderer& how) {
  if (auto* waiting = take(ticket))
    respond(*waiting, how.failure(why));
}

// What is large is rendered, compressed and freed on another thread: each would keep the other
// connections of this one waiting.
void gateway::render_beside(std::uint64_t ticket, google::protobuf::Message& reply,
                            const renderer& how) {
  const auto* waits = find(ticket);
  if (waits == nullptr)
    return;
  struct parts {
    std::unique_ptr<google::protobuf::Message> reply;
    api_request request;
    api_response response;
  };
  const auto all = std::make_shared<parts>();
  all->reply.reset(reply.New());
  reply.GetReflection()->Swap(all->reply.get(), &reply);
  all->request = waits->what->request;
  run_on_worker(
      ticket,
      [all, &how] {
        all->response = how.answer(*all->reply, all->request);
        all->response.of_the_api = true;
        pack(all->response, all->request);
        all->reply.reset();
      },
      [this, all](exchange& what) { respond(what, std::move(all->response)); });
}

void gateway::run_on_worker(std::uint64_t ticket, std::function<void()> work,
                            std::function<void(exchange&)> done) {
  const auto is_done = std::make_shared<bool>(false);
  thread().run_beside(
      [is_done, work = std::move(work), activity = activity_of(*find(ticket)->what)] {
        *is_done = actors::completes(actors::fault_area::http, activity, work);
      },
      [this, alive = caf::strong_actor_ptr(ctrl()), ticket, is_done, done = std::move(done)] {
        auto* what = take(ticket);
        if (what == nullptr)
          return;
        if (*is_done)
          isolate(*what, [&] { done(*what); });
        else
          fail(*what, actors::internal_error());
      });
}

std::string_view gateway::activity_of(const exchange& what) {
  return what.found != nullptr ? what.found->pattern : "a UI file";
}

void gateway::fail(exchange& what, const messages::failure& why) {
  abandon(what);
  respond(what, render_failure(why));
}

void gateway::note_finished(const exchange& what) {
  std::ranges::replace(serving_, &what, nullptr);
  if (what.run == nullptr)  // a file of the UI that failed
    return;
  const auto latency = now() - what.began;
  times_.add(*what.found, what.request.method, latency);
  (void)actors::completes(actors::fault_area::http, "the request log",
                          [&] { log_finished(what.request, latency); });
}

void gateway::respond(exchange& what, api_response response) {
  note_finished(what);
  response.of_the_api = true;
  what.respond(std::move(response));
}

void gateway::respond_with(exchange& what, api_response head, std::unique_ptr<body_stream> body) {
  note_finished(what);
  head.of_the_api = true;
  what.respond_with(std::move(head), std::move(body));
}

// The targets keep time limits of their own; this is for one that broke its promise.
void gateway::on_tick() {
  ++tick_;
  resolve_open_requests();
  if (lane_ == 0) {
    measure_callers();
    actors::process_spare_blocks.release();
  }
  needs_.shared->sweep(now());
  // By place: an answer may let a connection's next request in, which grows the list.
  // NOLINTNEXTLINE(modernize-loop-convert)
  for (std::size_t place = 0; place < waiters_.size(); ++place) {
    auto* what = waiters_[place].what;
    if (waiters_[place].streamed != 0)
      needs_.shared->find(waiters_[place].streamed);  // counts as a use
    if (what == nullptr || waiters_[place].due_tick > tick_)
      continue;
    fail(*what, {messages::errc::timed_out, "rpc error: request timed out"});
  }
}

// -- for serve.hpp -----------------------------------------------------------------

const gateway_options& options_of(const gateway& self) {
  return self.options();
}

void ask_with_others(gateway& self, const exchange& what, target whom, m::RequestContext& asked,
                     const renderer& how) {
  self.ask_with_others(what, whom, asked, how);
}

bool has_cache(const gateway& self) {
  return self.needs().cache != nullptr;
}

void respond(gateway& self, exchange& what, api_response response) {
  self.respond(what, std::move(response));
}

std::uint64_t wait_for_answer(gateway& self, exchange& what, target /*whom*/,
                              const google::protobuf::Message& message, nanoseconds limit) {
  if (what.audit)
    what.audit->note_request(message);
  return self.wait(what, limit);
}

void ask(gateway& self, std::uint64_t ticket, target whom, google::protobuf::Message& message,
         const renderer& how) {
  const bool is_judged_here = whom != target::router && whom != target::cache;
  const auto* field =
      is_judged_here ? message.GetDescriptor()->FindFieldByName("context") : nullptr;
  if (field == nullptr)
    return self.send_request(whom, message, ticket, how);
  const auto& context =
      static_cast<const m::RequestContext&>(message.GetReflection()->GetMessage(message, field));
  const auto sidecar_token = sidecar_token_of(message);
  if (sidecar_token.empty() && self.knows(context))
    return self.send_request(whom, message, ticket, how);
  std::vector<m::RequestContext> callers{context};
  if (!sidecar_token.empty())
    callers.emplace_back().set_token(sidecar_token);
  const std::shared_ptr<google::protobuf::Message> kept(message.New());
  kept->GetReflection()->Swap(kept.get(), &message);
  const auto unresolved = std::make_shared<std::size_t>(callers.size());
  for (const auto& each : callers)
    self.when_known(each, [&self, kept, whom, ticket, &how, unresolved] {
      if (--*unresolved == 0)
        self.send_request(whom, *kept, ticket, how);
    });
}

void refuse_acl(gateway& self, exchange& what) {
  self.respond(what, text_response(401, "ACL support disabled"));
}

void answer_acl_reader(gateway& self, exchange& what, plain_answer made_by) {
  if (!self.options().acl_enabled)
    return refuse_acl(self, what);
  self.when_allowed(what, actors::resource::acl, {}, actors::access::read,
                    [&self, made_by](exchange& allowed) {
                      self.respond(allowed, made_by(allowed.request, self.options()));
                    });
}

void refuse_all_but_get(gateway& self, exchange& what) {
  auto refused = text_response(405, "method " + what.request.method_text + " not allowed");
  refused.header("Allow", "GET");
  self.respond(what, std::move(refused));
}

void refuse_utilization(gateway& self, exchange& what) {
  self.respond(what, text_response(404, "operator utilization requires Consul Enterprise"));
}

void refuse_mesh_page(gateway& self, exchange& what) {
  if (auto wrong = what_mesh_page_lacks(what.request))
    self.respond(what, *std::move(wrong));
  else
    not_available(self, what);
}

void not_available(gateway& self, exchange& what) {
  self.respond(
      what, text_response(501, what.request.path + " is not available in this version of troupe"));
}

void not_available(gateway& self, exchange& what, actors::resource of, actors::access wanted) {
  const bool has_name = of == actors::resource::service;
  self.when_allowed(what, of, has_name ? std::string(what.request.path_tail()) : std::string(),
                    wanted, [&self](exchange& allowed) { not_available(self, allowed); });
}

spawned_gateway spawn_gateway(const actors::node_context& node, gateway_options options,
                              gateway_needs needs, std::uint8_t lane) {
  auto handle = node.system->spawn<gateway>(node, std::move(options), std::move(needs), lane);
  auto* actor = static_cast<gateway*>(caf::actor_cast<caf::abstract_actor*>(handle));
  return {handle, std::shared_ptr<http_gateway>(actor, [handle](http_gateway*) {})};
}

}  // namespace troupe::gateway
