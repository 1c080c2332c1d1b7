#include "actors/net/http_client/proxy_rules.hpp"

#include <cstdlib>

#include <gtest/gtest.h>

#include "messages/network/host_port.hpp"

namespace troupe::actors {
namespace {

// "host:port" of the proxy that the URL is asked by; "": none.
std::string proxy_of(const std::string& url, const std::string& no_proxy) {
  const auto proxy = choose_proxy({.http = "plain.example:3128",
                                   .https = "http://user:pass@safe.example",
                                   .no_proxy = no_proxy},
                                  *parse_target_url(url));
  return *proxy ? messages::host_port((*proxy)->host, (*proxy)->port) : "";
}

TEST(proxy_rules, a_request_goes_by_the_proxy_of_its_scheme) {
  EXPECT_EQ(proxy_of("http://web.example/", ""), "plain.example:3128");
  EXPECT_EQ(proxy_of("https://web.example/", ""), "safe.example:80");
  EXPECT_FALSE(*choose_proxy({}, *parse_target_url("http://web.example/")));
  proxy_settings odd;
  odd.http = "ftp://x";
  EXPECT_FALSE(*choose_proxy(odd, *parse_target_url("http://web.example/")));
}

TEST(proxy_rules, this_machine_is_asked_itself) {
  for (const auto* url :
       {"http://localhost:8080/", "http://127.0.0.1/", "http://127.1.2.3/", "https://[::1]:8443/"})
    EXPECT_EQ(proxy_of(url, ""), "") << url;
}

struct exemption {
  const char* no_proxy;
  const char* host;
  bool applies;
};

TEST(proxy_rules, no_proxy_exempts_as_go_reads_it) {
  for (const auto& row : {
           exemption{"web.example", "web.example", true},
           exemption{"WEB.example", "Web.Example", true},
           exemption{"web.example", "a.web.example", true},
           exemption{"web.example", "myweb.example", false},
           exemption{".web.example", "a.web.example", true},
           exemption{".web.example", "web.example", false},
           exemption{"*.web.example", "a.web.example", true},
           exemption{"*.web.example", "web.example", false},
           exemption{"web.example:80", "web.example", true},
           exemption{"web.example:81", "web.example", false},
           exemption{"x, web.example ,y", "web.example", true},
           exemption{"*", "web.example", true},
           exemption{"10.0.0.0/8", "10.1.2.3", true},
           exemption{"10.9.9.9/8", "10.1.2.3", true},
           exemption{"10.0.0.0/8", "11.1.2.3", false},
           exemption{"10.0.0.0/8", "10.example", false},
           exemption{"fd00::/8", "[fd00::7]", true},
           exemption{"fd00::/8", "[fe80::7]", false},
           exemption{"10.1.2.3", "10.1.2.3", true},
           exemption{"10.1.2.3:80", "10.1.2.3", true},
           exemption{"10.1.2.3:81", "10.1.2.3", false},
           exemption{"[fd00::7]:80", "[fd00::7]", true},
           exemption{"2.3", "10.1.2.3", false},
           exemption{":80,,/", "web.example", false},
       }) {
    EXPECT_EQ(proxy_of(std::string("http://") + row.host + "/", row.no_proxy).empty(), row.applies)
        << row.no_proxy << " " << row.host;
  }
}

TEST(proxy_rules, a_cgi_program_does_not_trust_http_proxy) {
  proxy_settings settings;
  settings.http = settings.https = "p.example";
  settings.in_cgi = true;
  EXPECT_FALSE(choose_proxy(settings, *parse_target_url("http://web.example/")));
  EXPECT_TRUE(*choose_proxy(settings, *parse_target_url("https://web.example/")));
}

TEST(proxy_rules, reads_the_environment_in_either_case) {
  setenv("HTTP_PROXY", "a", 1);
  setenv("http_proxy", "b", 1);
  setenv("HTTPS_PROXY", "", 1);
  setenv("https_proxy", "c", 1);
  unsetenv("NO_PROXY");
  setenv("no_proxy", "d", 1);
  const auto settings = proxies_of_environment();
  for (const auto* name : {"HTTP_PROXY", "http_proxy", "HTTPS_PROXY", "https_proxy", "no_proxy"})
    unsetenv(name);
  EXPECT_EQ(settings.http + settings.https + settings.no_proxy, "acd");
}

}  // namespace
}  // namespace troupe::actors
