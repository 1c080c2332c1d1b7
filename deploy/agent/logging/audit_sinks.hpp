// The files of the audit log, each with a writer thread of its own.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "deploy/agent/config/agent_config.hpp"
#include "messages/result.hpp"

namespace troupe::agent {

class audit_sinks {
 public:
  audit_sinks();
  ~audit_sinks();  // writes what is queued
  audit_sinks(const audit_sinks&) = delete;
  audit_sinks& operator=(const audit_sinks&) = delete;

  // Before the first write(). Fails if the file cannot be opened for writing.
  messages::result<void> open(const std::string& name, const log_file_options& options);
  // Any thread; never waits for the disk. Lost lines are counted and logged.
  void write(const std::string& line);

 private:
  struct sink;

  std::map<std::string, std::unique_ptr<sink>> sinks_;
};

}  // namespace troupe::agent
