// The whole state, to whoever keeps it, and back. Neither is ever whole in memory: what is saved is
// fetched from a server as the client takes it; what is to be restored is stored first.
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "actors/cluster/requests.hpp"
#include "actors/runtime/errors.hpp"
#include "gateway/http/gateway.hpp"
#include "gateway/http/read_options.hpp"
#include "gateway/http/serve.hpp"

namespace troupe::gateway {

namespace {

// For a file that many gigabytes are packed into, or that many of them go through the log.
constexpr auto whole_state_timeout = std::chrono::hours{1};

// A server keeps few archives, and each until its end has been read. Reading past the end
// therefore frees one at once, at a server of any version.
void discard_archive(gateway& from, m::ReadArchive request, const std::string& archive) {
  constexpr auto past_the_end = std::uint64_t{1} << 62U;
  request.set_archive(archive);
  request.set_offset(past_the_end);
  from.request(from.own_node().router, caf::infinite, std::move(request))
      .then([](const m::ArchivePiece&) {}, [](const caf::error&) {});
}

class archive_stream final : public body_stream {
 public:
  archive_stream(gateway& from, m::ReadArchive next, m::ArchivePiece& first)
      : so_far_(std::make_shared<progress>(from, std::move(next))) {
    so_far_->add(first);
  }
  archive_stream(const archive_stream&) = delete;
  archive_stream& operator=(const archive_stream&) = delete;
  ~archive_stream() override {
    if (so_far_->now == state::goes_on && !so_far_->asks)
      discard_archive(so_far_->from, so_far_->next, so_far_->next.archive());
  }

  void start(std::function<void()> more) override { so_far_->more = std::move(more); }
  std::string take() override {
    auto piece = std::exchange(so_far_->ready, {});
    if (so_far_->now == state::goes_on && !so_far_->asks)
      ask(so_far_);
    return piece;
  }
  state now() const override { return so_far_->now; }
  bool is_finite() const override { return true; }

 private:
  struct progress {
    progress(gateway& gives, m::ReadArchive asked) : from(gives), next(std::move(asked)) {}

    void add(m::ArchivePiece& piece) {
      next.set_archive(piece.archive());
      next.set_offset(next.offset() + piece.data().size());
      ready = std::move(*piece.mutable_data());
      now = piece.is_last() ? state::ended : state::goes_on;
    }

    gateway& from;
    m::ReadArchive next;
    std::string ready;
    state now = state::goes_on;
    bool asks = false;
    std::function<void()> more;
  };

  static void ask(const std::shared_ptr<progress>& what) {
    what->asks = true;
    const auto answered = [still = std::weak_ptr(what)](auto take_in) {
      const auto alive = still.lock();
      if (!alive)
        return false;
      alive->asks = false;
      take_in(*alive);
      if (alive->more)
        alive->more();
      return true;
    };
    what->from.request(what->from.own_node().router, caf::infinite, what->next)
        .then(
            [answered, &from = what->from, asked = what->next](m::ArchivePiece& piece) {
              if (!answered([&](progress& alive) { alive.add(piece); }) && !piece.is_last())
                discard_archive(from, asked, piece.archive());
            },
            [answered](const caf::error&) {
              answered([](progress& alive) { alive.now = state::broken; });
            });
  }

  std::shared_ptr<progress> so_far_;
};

std::int64_t patience_for_all() {
  return std::chrono::milliseconds(whole_state_timeout).count();
}

}  // namespace

void save_snapshot(gateway& self, exchange& what) {
  const auto options = parse_read_options(what.request);
  if (!options)
    return self.respond(what, render_failure(options.error()));
  m::ReadArchive first;
  *first.mutable_context() = context_of(what.request);
  first.mutable_context()->set_patience_ms(patience_for_all());
  first.set_stale(options->consistency() == m::STALE);
  const auto ticket = self.wait(what, whole_state_timeout + answer_margin);
  auto next = first;
  next.mutable_context()->clear_patience_ms();
  self.request(self.own_node().router, caf::infinite, std::move(first))
      .then(
          [&self, ticket, next = std::move(next)](m::ArchivePiece& piece) {
            auto* waiting = self.take(ticket);
            if (waiting == nullptr && !piece.is_last())
              discard_archive(self, next, piece.archive());
            if (waiting == nullptr)
              return;
            api_response head;
            head.content_type = "application/x-gzip";
            add_query_meta(head, piece.meta(), {.effective_consistency = false});
            self.respond_with(*waiting, std::move(head),
                              std::make_unique<archive_stream>(self, next, piece));
          },
          [&self, ticket](const caf::error& why) {
            if (auto* waiting = self.take(ticket))
              self.respond(*waiting, render_failure(actors::from_caf(why)));
          });
}

// Whoever may not restore it need not send it, if that is known here.
void prepare_restore(const gateway& self, const exchange& what, beginning& start) {
  const auto asked = caller_of(what.request);
  if (self.knows(asked)) {
    const auto allowed = actors::authorize(self.own_node().access, asked, actors::resource::acl, {},
                                           actors::access::write);
    if (!allowed) {
      start.early = render_failure(allowed.error());
      return;
    }
  }
  start.body_into = std::make_shared<body_file>(self.options().data_dir);
}

namespace {

void restore_now(gateway& self, exchange& what) {
  m::RestoreArchive order;
  *order.mutable_context() = context_of(what.request);
  order.set_path(what.stored_body->path());
  const auto force = what.request.value("force");
  const auto is_forced = force.empty() ? what.request.has("force") : parse_bool(force);
  if (!is_forced)
    return self.respond(what, text_response(400, "?force must be true or false"));
  order.set_force(*is_forced);
  const auto ticket = self.wait(what, whole_state_timeout);
  self.request(self.needs().restorer, caf::infinite, std::move(order))
      .then(
          // The file has to stay until then, also if the client is gone.
          [&self, ticket, file = what.stored_body](const m::RestoreReport& report) {
            std::string text;
            for (const auto& warning : report.warnings())
              text += "Warning: " + warning + "\n";
            if (auto* waiting = self.take(ticket))
              self.respond(*waiting, text.empty() ? empty_response() : text_response(200, text));
          },
          [&self, ticket, file = what.stored_body](const caf::error& why) {
            if (auto* waiting = self.take(ticket))
              self.respond(*waiting, render_failure(actors::from_caf(why)));
          });
}

}  // namespace

void restore_snapshot(gateway& self, exchange& what) {
  if (auto refused = refuse_enterprise(what.request); !refused)
    return self.respond(what, render_failure(refused.error()));
  if (!what.stored_body)  // of the agent's own, which has none
    return self.respond(what, text_response(400, "a snapshot restore requires a request body"));
  self.when_allowed(what, actors::resource::acl, {}, actors::access::write,
                    [&self](exchange& allowed) { restore_now(self, allowed); });
}

}  // namespace troupe::gateway
