#include "actors/mesh/mesh_proxy/host/supervisor_core.hpp"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

namespace troupe::actors::mesh_proxy {
namespace {

class host_supervision : public testing::Test {
 protected:
  // What the core does next, as "HOST:FRAME ".
  std::string steps() {
    const auto output = core.take_output();
    std::string text;
    for (const auto& [to, frame] : output.frames) {
      if (!frame.has_attach())
        text += std::to_string(to) + ":" +
                host_frame::descriptor()->FindFieldByNumber(frame.kind_case())->name() + " ";
    }
    for (const auto& [host, fault] : output.kills)
      text += std::to_string(host) + ":kill ";
    return output.launch ? text + "launch " : text;
  }

  std::string receive(supervisor_core::host_id from, const std::string& text) {
    host_frame frame;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString("id: 'web' " + text, &frame));
    core.on_frame(from, frame);
    return steps();
  }

  // The agent's program is "".
  std::string hello_with_web(supervisor_core::host_id from, const std::string& program) {
    return receive(from, "hello { protocol: 1 program: '" + program +
                             "' sidecars { id: 'web' accepting: true config {} } }");
  }

  int ticks_until(const std::string& step) {
    int ticks = 0;
    for (; ticks < 1'000 && steps() != step; ++ticks)
      core.tick();
    return ticks;
  }

  supervisor_core core{host_frame::Attach()};
};

TEST_F(host_supervision, a_predecessor_accepts_until_a_successor_has_started) {
  core.add("web");
  EXPECT_EQ(hello_with_web(core.on_connect(false), "old"), "launch ");
  EXPECT_EQ(receive(core.on_connect(true), "hello { protocol: 1 }"), "1:export_listeners ");
  EXPECT_EQ(receive(1, "exported: true"), "2:start 2:outdated ");
  core.on_end(2);
  EXPECT_EQ(core.problem_of("web"), "");
  EXPECT_EQ(ticks_until("launch "), 2);
  EXPECT_EQ(receive(core.on_connect(true), "hello { protocol: 1 }"), "1:export_listeners ");
  EXPECT_EQ(receive(1, "exported: true"), "3:start 3:outdated ");
  EXPECT_EQ(receive(3, "problem: ''"), "1:stop_accepting ");
  EXPECT_EQ(receive(3, "heartbeat { idle: true }"), "");
  EXPECT_EQ(receive(1, "heartbeat { idle: true }"), "1:kill ");
}

TEST_F(host_supervision, an_interrupted_handover_is_finished) {
  core.add("web");
  core.on_connect(false);
  core.on_connect(false);
  EXPECT_EQ(hello_with_web(1, "old"), "");
  EXPECT_EQ(hello_with_web(2, ""), "1:stop_accepting ");
}

TEST_F(host_supervision, a_late_hello_does_not_undo_a_suspension) {
  core.on_connect(false);
  core.add("web");
  core.suspend("web", "revoked");
  EXPECT_EQ(hello_with_web(1, "old"), "1:suspend ");
  EXPECT_EQ(core.config_of("web"), nullptr);
  EXPECT_FALSE(core.is_unconfigured("web"));
}

TEST_F(host_supervision, a_late_hello_does_not_keep_an_unregistered_sidecar) {
  core.on_connect(false);
  core.end_startup();
  EXPECT_EQ(hello_with_web(1, ""), "1:drain_ms ");
}

TEST_F(host_supervision, a_silent_host_and_another_protocol_are_ended) {
  core.on_connect(false);
  EXPECT_EQ(receive(core.on_connect(false), "hello { protocol: 99 }"), "2:kill ");
  core.on_end(2);
  EXPECT_EQ(ticks_until("1:kill "), 31);
}

TEST_F(host_supervision, crashes_back_off_until_a_host_has_run_for_a_minute) {
  core.add("web");
  core.apply("web", std::make_shared<messages::ProxyConfig>());
  for (const int expected : {0, 2, 4, 8, 16, 32, 60, 60}) {
    EXPECT_EQ(ticks_until("launch "), expected);
    core.on_end(core.on_connect(true));
    EXPECT_EQ(core.problem_of("web"), "the sidecar host has exited");
  }
  const auto stable = core.on_connect(true);
  for (int tick = 0; tick < 120; ++tick) {
    core.tick();
    receive(stable, "heartbeat {}");
  }
  core.on_end(stable);
  EXPECT_EQ(ticks_until("launch "), 2);
}

}  // namespace
}  // namespace troupe::actors::mesh_proxy
