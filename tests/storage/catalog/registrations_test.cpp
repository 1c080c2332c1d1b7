#include <gtest/gtest.h>

#include "storage/catalog/read_catalog.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::registrations_cases {
namespace {

m::RegisterRequest service(const std::string& id) {
  m::RegisterRequest request;
  request.set_node("n1");
  request.set_address("10.0.0.1");
  request.mutable_service()->set_id(id);
  request.mutable_service()->set_service(id);
  return request;
}

TEST(registrations, count_each_for_itself) {
  const temporary_directory directory;
  replica store{directory.path()};
  m::Command command;
  *command.mutable_registrations()->add_requests() = service("a");
  auto& odd = *command.mutable_registrations()->add_requests();
  odd = service("b");
  odd.add_checks()->set_service_id("none");
  *command.mutable_registrations()->add_requests() = service("c");

  const auto result = store.run(command).result;
  ASSERT_EQ(result.refusals_size(), 3);
  EXPECT_EQ(result.refusals(0), "");
  EXPECT_EQ(result.refusals(1), "Unknown service ID 'none' for check ID ''");
  EXPECT_EQ(result.refusals(2), "");
  m::NodeServices found;
  read_node_services(store.read(), "n1", found);
  ASSERT_EQ(found.services_size(), 2);
  EXPECT_EQ(found.services(0).id(), "a");
  EXPECT_EQ(found.services(1).id(), "c");

  command.mutable_registrations()->mutable_requests()->DeleteSubrange(1, 1);
  EXPECT_EQ(store.run(command).result.refusals_size(), 0) << "none is refused";
}

}  // namespace
}  // namespace troupe::storage::tests::registrations_cases
