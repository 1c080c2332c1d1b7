// The results of troubleshooting's checks.
#pragma once

#include <string>
#include <vector>

namespace troupe::gateway::cli {

class diagnosis {
 public:
  struct finding {
    std::string section;
    std::string result;  // "ok", "note", "FAILED" or "NOT RUN"
    std::string text;
    std::string remedy;
  };

  void begin_section(const std::string& title);
  void pass(const std::string& text);
  void note(const std::string& text);  // worth knowing, but no fault
  void fail(const std::string& text, const std::string& remedy);
  // The check could not run.
  void skip(const std::string& text, const std::string& remedy);

  bool is_clean() const { return failed_ == 0 && skipped_ == 0; }
  // With a closing summary.
  std::string text() const;
  const std::vector<finding>& findings() const { return findings_; }

 private:
  void add(const char* mark, const std::string& text, const std::string& remedy = {});

  std::string lines_;
  std::string section_;
  std::vector<finding> findings_;
  int failed_ = 0;
  int skipped_ = 0;
};

// For an update that Envoy has rejected.
inline constexpr const char* rejection_remedy =
    "Correct the setting that it names. Until then Envoy keeps the previous version of that "
    "resource, or runs it without the rejected part. Requests that need a rejected script or key "
    "set fail. If a listener's address has changed, the old one is closed.";

// One line of bounded length, for text that a peer or a check has produced.
std::string excerpt(const std::string& text);

}  // namespace troupe::gateway::cli
