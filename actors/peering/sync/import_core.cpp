#include "actors/peering/sync/import_core.hpp"

#include "actors/peering/sync/import_rules.hpp"
#include "actors/peering/sync/sync_window.hpp"
#include "messages/peering/limits.hpp"
#include "messages/peering/mesh_trust.hpp"

namespace troupe::actors::peering {

namespace {

messages::failure peer_sent(const std::string& what) {
  return {messages::errc::bad_request, "the peer sent " + what};
}

}  // namespace

void import_core::start(held_items stored) {
  has_started_ = true;
  *messages_.emplace_back().mutable_summary() =
      summarizer_.emplace(std::move(stored)).summarize_all();
}

messages::result<void> import_core::receive(const messages::SyncExpand& request) {
  if (!summarizer_)
    return peer_sent("a request for a summary outside the comparison");
  for (const auto part : request.parts()) {
    auto summary = summarizer_->expand(part);
    if (!summary)
      return summary.error();
    *messages_.emplace_back().mutable_summary() = *std::move(summary);
  }
  return {};
}

messages::result<void> import_core::receive(const messages::SyncBatch& batch) {
  if (!has_started_)
    return peer_sent("changes before the comparison");
  if (pending_.size() + unacknowledged_ >= window_batches || pending_bytes_ >= window_bytes)
    return peer_sent("more changes than may be unacknowledged");
  summarizer_.reset();
  auto changes = validate(batch.changes());
  if (!changes)
    return changes.error();
  if (batch.has_omissions())
    omissions_ = printable(batch.omissions(), messages::peering::peer_text_bytes_max);
  const bool is_empty = changes->ByteSizeLong() == 0;
  pending_.push_back({is_empty ? 0 : ++last_proposal_, batch.ByteSizeLong(), batch.caught_up()});
  pending_bytes_ += pending_.back().bytes;
  if (!is_empty)
    proposals_.push_back({last_proposal_, *std::move(changes)});
  else if (pending_.size() == 1)
    finish_first_batch();
  return {};
}

messages::result<messages::ImportChanges> import_core::validate(
    const messages::ImportChanges& sent) const {
  for (const auto* names : {&sent.removed_services(), &sent.added_services()}) {
    for (const auto& name : *names) {
      if (!is_exportable_name(name))
        return peer_sent("an invalid service name");
    }
  }
  messages::ImportChanges clean;
  *clean.mutable_removed_services() = sent.removed_services();
  *clean.mutable_added_services() = sent.added_services();
  for (const auto& key : sent.removed()) {
    if (!is_exportable_name(key.service()) || !is_importable_name(key.node()) ||
        !is_importable_name(key.id()))
      return peer_sent("a removal with an invalid name");
    auto& copy = *clean.add_removed() = key;
    copy.DiscardUnknownFields();
  }
  // The gateways of a peer with this cluster's trust domain have local SNIs and SPIFFE IDs.
  const bool takes_proxies = !messages::peering::has_substitute_trust_domain(peer_);
  for (const auto& row : sent.changed()) {
    if (!takes_proxies && row.instance().service().kind() == "connect-proxy")
      continue;
    auto& copy = *clean.add_changed();
    copy.set_service(row.service());
    *copy.mutable_instance() = shared_fields(row.instance(), peer_.datacenter());
    copy.set_digest(row.digest());
    if (const auto why = import_refusal(copy, peer_.trust_domain()); !why.empty())
      return peer_sent("an invalid " + describe_instance(copy) + ": " + why);
  }
  return clean;
}

messages::result<void> import_core::committed(std::uint64_t number) {
  if (pending_.empty() || pending_.front().proposal != number)
    return messages::failure{messages::errc::failed, "imports were committed out of order"};
  finish_first_batch();
  while (!pending_.empty() && pending_.front().proposal == 0)
    finish_first_batch();
  return {};
}

void import_core::finish_first_batch() {
  has_caught_up_ = has_caught_up_ || pending_.front().catches_up;
  pending_bytes_ -= pending_.front().bytes;
  pending_.pop_front();
  ++unacknowledged_;
}

std::vector<messages::SyncMessage> import_core::take_messages() {
  if (unacknowledged_ > 0)
    messages_.emplace_back().mutable_ack()->set_batches(std::exchange(unacknowledged_, 0));
  return std::exchange(messages_, {});
}

}  // namespace troupe::actors::peering
