// The gateway's part in answers that many ask for. A reader of its own thread writes the response
// itself. From anybody else the answer comes encoded, and is rendered once for each digest: whoever
// is told that digest has been allowed to see those very rows.
#include <utility>

#include "actors/rpc/results/encoded_answer.hpp"
#include "actors/rpc/results/received_list.hpp"
#include "gateway/http/gateway.hpp"
#include "gateway/http/streams/list_changes.hpp"

namespace troupe::gateway {

namespace {

// To read and render more would keep the thread's other connections waiting.
constexpr std::size_t decoded_here_bytes_max = std::size_t{128} * 1024;

constexpr std::size_t kept_at_once_bytes_max = std::size_t{64} * 1024;

shared_response_ptr as_response(actors::written_ptr written) {
  return std::static_pointer_cast<const shared_response>(std::move(written));
}

}  // namespace

struct gateway::decoding {
  question_ptr question;
  m::EncodedAnswer encoded;
  std::unique_ptr<google::protobuf::Message> reply;
  api_request request;
  const renderer& how;
  actors::received_list_ptr list;  // null: the rows are in `encoded`
  shared_response_ptr previous;
  m::result<shared_response_ptr> made = shared_response_ptr();
  std::vector<std::pair<std::uint64_t, m::QueryMeta>> askers = {};  // by ticket; not for run()

  bool is_slow() const {
    if (!list)
      return encoded.size() > decoded_here_bytes_max;
    const bool is_mostly_rendered = how.is_row_array && previous && !list->similar_to.empty() &&
                                    previous->digest() == list->similar_to;
    return !is_mostly_rendered && actors::is_slow_to_copy(*list);
  }
  void run() {
    if (!actors::completes(actors::fault_area::http, "a shared response", [&] { render(); }))
      made = actors::internal_error();
  }

  void render() {
    if (list) {
      reply->CopyFrom(*list->head);
      made = render_shared(how, *reply, list->rows, request, previous, list->digest);
    } else if (const auto read = actors::decode_answer(encoded, *reply); !read) {
      made = read.error();
    } else {
      made = render_shared(how, *reply, {}, request, nullptr, encoded.digest());
    }
    reply.reset();
  }
};

gateway::question_ptr gateway::question_of(const api_request& request, const renderer& how,
                                           bool add) const {
  auto words = words_of(request);
  if (auto known = needs_.shared->find(words); known || !add)
    return known;
  return needs_.shared->add(std::move(words),
                            [common = common_part_of(request), &how](auto& answer, const auto& rows,
                                                                     const auto& previous) {
                              return render_shared(how, answer, rows, common, previous);
                            });
}

void gateway::ask_with_others(const exchange& what, target whom, m::RequestContext& asked,
                              const renderer& how) {
  const auto question =
      question_of(what.request, how, how.shared == sharing::always || what.may_block);
  if (!question)
    return;
  if (has_position(what.request))
    find(what.ticket)->streamed = question->number;
  asked.set_takes_encoded(true);
  asked.set_takes_rows(true);
  if (whom == target::router)  // the request cache lives on another thread
    asked.set_question(question->number);
  // Who waits for a change would hold on to the old response for minutes, and seldom need it.
  auto known = what.may_block ? nullptr : as_response(question->answer.written);
  if (known && !known->digest().empty()) {
    asked.set_known_digest(known->digest());
    find(what.ticket)->known = std::move(known);
  }
}

void gateway::on_shared_answer(std::uint64_t ticket, const m::QueryMeta& meta) {
  const auto same = as_response(needs_.shared->fetch(meta.question()));
  if (auto* waiting = take(ticket))
    respond(*waiting,
            same ? same->for_one(meta)
                 : render_failure({m::errc::failed, "internal error: the response has no rows"}));
}

void gateway::on_encoded_answer(std::uint64_t ticket, const google::protobuf::Message& reply,
                                m::QueryMeta& meta, const renderer& how,
                                const caf::message& content) {
  const auto* waits = find(ticket);
  if (waits == nullptr)
    return;
  auto encoded = std::move(*meta.mutable_encoded());
  const auto& request = waits->what->request;
  const auto question = question_of(request, how, true);
  if (waits->what->may_block || has_position(request))
    question->is_repeated = true;
  for (const auto& known : {waits->known, as_response(question->answer.written)}) {
    if (known && known->digest() == encoded.digest())
      return respond(*take(ticket), known->for_one(meta));
  }
  const auto [place, is_first] = decodings_.try_emplace({question->number, encoded.digest()});
  if (is_first)
    place->second = std::make_shared<decoding>(
        decoding{question, std::move(encoded),
                 std::unique_ptr<google::protobuf::Message>(reply.New()), common_part_of(request),
                 how, actors::attached_list(content), as_response(question->answer.written)});
  const auto work = place->second;
  work->askers.emplace_back(ticket, meta);
  if (!is_first)
    return;
  if (work->is_slow())
    return thread().run_beside(
        [work] { work->run(); },
        [this, alive = caf::strong_actor_ptr(ctrl()), work] { on_decoded(*work); });
  work->run();
  on_decoded(*work);
}

void gateway::on_decoded(const decoding& work) {
  decodings_.erase({work.question->number, work.encoded.digest()});
  // A large response that is requested only once would displace others.
  const bool is_repeated = std::exchange(work.question->is_repeated, true);
  if (work.made && (is_repeated || (*work.made)->bytes() <= kept_at_once_bytes_max))
    needs_.shared->keep(work.question, {.written = *work.made});
  for (const auto& [ticket, meta] : work.askers) {
    if (auto* waiting = take(ticket))
      respond(*waiting,
              work.made ? (*work.made)->for_one(meta) : work.how.failure(work.made.error()));
  }
}

}  // namespace troupe::gateway
