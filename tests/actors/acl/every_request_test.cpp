// Every request that a router takes, asked by somebody who may do nothing: it is refused, or its
// answer is left without a row. What everybody may ask stands here by name, so that nothing joins
// it unseen.
#include <algorithm>
#include <random>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "actors/assembly/requests.hpp"
#include "actors/blocking_query/visible.hpp"
#include "actors/rpc/router/settling.hpp"
#include "tests/messages/random_message.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::actors {
namespace {

const std::set<std::string> for_all = {
    "AclAuthMethodsQuery", "AclLogin",     "AclReplicationQuery", "AclRightsQuery",
    "AclTokenGet",         "CaRootsQuery", "DatacenterMapsQuery", "DatacentersQuery",
    "EnrollRequest",       "Propose",      "RaftStatusQuery"};

// Things are there, and have names: else nothing is asked of a permission.
class some_facts final : public access_control {
 public:
  some_facts() {
    std::vector<m::Command> commands(3);
    commands[0].mutable_register_()->set_node("a");
    auto& session = *commands[1].mutable_session_create()->mutable_session();
    session.set_id("stored");
    session.set_node("a");
    auto& query = *commands[2].mutable_query_set();
    query.set_create(true);
    query.mutable_query()->set_id("stored");
    query.mutable_query()->set_name("a");
    for (const auto& command : commands)
      EXPECT_EQ(stored_.run(command).result.error(), "");
  }

  m::result<caller_ptr> find(const m::RequestContext&) override { return caller_ptr(); }
  bool lists_need_permission() const override { return lists_need_permission_; }
  const storage::environment* state() const override { return &stored_.machine().state(); }

  bool lists_need_permission_ = false;

 private:
  tests::temporary_directory directory_;
  mutable storage::tests::replica stored_{directory_.path()};
};

template <class Request>
void name_stored_row(Request&) {}
void name_stored_row(m::SessionRenew& request) {
  request.set_id("stored");
}
void name_stored_row(m::Propose& request) {
  auto& command = *request.mutable_command();
  if (command.has_session_destroy())
    command.mutable_session_destroy()->set_id("stored");
  if (command.has_query_set())
    command.mutable_query_set()->mutable_query()->set_id("stored");
  if (command.has_query_delete())
    command.mutable_query_delete()->set_id("stored");
}

int rows_of(const google::protobuf::Message& answer) {
  int rows = 0;
  const auto& type = *answer.GetDescriptor();
  for (int i = 0; i < type.field_count(); ++i) {
    if (type.field(i)->is_repeated())
      rows += answer.GetReflection()->FieldSize(answer, type.field(i));
  }
  return rows;
}
int rows_of(const m::LookupSources& answer) {
  return answer.peers_size();  // its datacenters are those of DatacentersQuery
}

template <class Request>
bool does_nothing(const Request&) {
  return false;
}
bool does_nothing(const m::Propose& request) {
  if (request.command().has_registrations() && request.command().registrations().requests().empty())
    return true;
  if (request.command().has_connections_observed())  // validation refuses an empty report
    return request.command().connections_observed().connections().empty();
  const auto& command = request.command();
  const auto& ops = (command.has_txn() ? command.txn() : command.newer_txn()).ops();
  return (command.has_txn() || command.has_newer_txn()) &&
         std::all_of(ops.begin(), ops.end(),
                     [](const auto& op) { return op.kind_case() == m::TxnOp::KIND_NOT_SET; });
}

class every_request : public ::testing::Test {
 protected:
  template <class Request>
  void ask() {
    const auto& name = Request::descriptor()->name();
    Request request;
    tests::fill_at_random(request, random_, 3, tests::contents::codec);
    name_stored_row(request);
    if (is_for_everybody(request)) {
      EXPECT_TRUE(for_all.contains(name)) << name << " is for everybody";
      return;
    }
    ++asked_;
    if (router::refuse_forbidden(request, {nobody_, facts_}) || does_nothing(request))
      return;
    using answer_type = answer_to<Request>;
    if constexpr (requires(answer_type & answer) { leave_visible(nobody_, answer); }) {
      answer_type answer;
      tests::fill_at_random(answer, random_, 4, tests::contents::codec);
      leave_visible(nobody_, answer);
      EXPECT_EQ(rows_of(answer), 0) << name << ": " << answer.ShortDebugString();
    } else if (!std::is_same_v<Request, m::ProblemsQuery>) {
      // That list is filtered before it is grouped: see process/telemetry/test_status.py.
      ADD_FAILURE() << name
                    << " is answered, and nothing is left out: " << request.ShortDebugString();
    }
  }
  template <class... Requests>
  void ask_all(request_list<Requests...>) {
    (ask<Requests>(), ...);
  }

  std::mt19937_64 random_{1};
  const caller nobody_{{}, m::acl::permissions(false), 0};
  some_facts facts_;
  int asked_ = 0;
};

TEST_F(every_request, gives_nothing_to_whoever_may_do_nothing) {
  for (int round = 0; round < 300; ++round) {
    facts_.lists_need_permission_ = round % 2 == 0;
    ask_all(routed_requests{});
  }
  EXPECT_GT(asked_, 300 * 25);
}

}  // namespace
}  // namespace troupe::actors
