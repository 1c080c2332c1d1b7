#include "actors/mesh/mesh_proxy/host/config_store.hpp"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <gtest/gtest.h>

#include "tests/support/temporary_directory.hpp"

namespace troupe::actors::mesh_proxy {
namespace {

class stored_sidecars : public testing::Test {
 protected:
  stored_sidecars() {
    config.mutable_service()->set_id("../web");
    config.set_default_allow(true);
    restart();
  }

  void restart() {
    store.emplace(directory, [this](std::function<void()> done) {
      boost::asio::post(context, std::move(done));
    });
  }

  void save() {
    files_when_applied.reset();
    store->save(std::make_shared<messages::ProxyConfig>(config), registration_digest({}, "token"),
                [this] { files_when_applied = directory.files(".config")->size(); });
  }

  bool is_restored_for(const messages::LocalProxy& proxy, const std::string& token) {
    save();
    restart();
    return store->take("../web", registration_digest(proxy, token)) != nullptr;
  }

  void finish_job() {
    const auto busy = boost::asio::make_work_guard(context);
    context.restart();
    context.run_one();
  }

  tests::temporary_directory data_dir;
  host_directory directory{data_dir.path()};
  boost::asio::io_context context;
  messages::ProxyConfig config;
  std::optional<std::size_t> files_when_applied;
  std::optional<config_store> store;
};

TEST_F(stored_sidecars, a_deny_applies_once_the_allowing_file_is_gone) {
  save();
  finish_job();
  config.set_version("only endpoints differ");
  save();
  EXPECT_EQ(files_when_applied, 1U);
  config.set_default_allow(false);
  save();
  EXPECT_FALSE(files_when_applied);
  finish_job();
  EXPECT_EQ(files_when_applied, 0U);
  restart();
  EXPECT_FALSE(store->take("../web", registration_digest({}, "token"))->default_allow());
}

TEST_F(stored_sidecars, a_stalled_disk_delays_a_deny_by_three_ticks) {
  save();
  config.set_default_allow(false);
  save();
  for (int tick = 0; tick < 3; ++tick) {
    EXPECT_FALSE(files_when_applied);
    store->tick();
  }
  EXPECT_TRUE(files_when_applied);
}

TEST_F(stored_sidecars, it_needs_the_same_registration_and_token_and_a_valid_certificate) {
  messages::LocalProxy proxy;
  proxy.mutable_service()->mutable_proxy()->add_upstreams()->set_centrally_configured(true);
  EXPECT_TRUE(is_restored_for(proxy, "token"));
  EXPECT_FALSE(is_restored_for(proxy, "another"));
  (*proxy.mutable_registered()->mutable_config()->mutable_fields())["bind_address"]
      .set_string_value("::1");
  EXPECT_FALSE(is_restored_for(proxy, "token"));
  config.mutable_leaf()->set_valid_before(1);
  EXPECT_FALSE(is_restored_for({}, "token"));
  store.reset();
  EXPECT_TRUE(directory.files(".config")->empty());
}

}  // namespace
}  // namespace troupe::actors::mesh_proxy
