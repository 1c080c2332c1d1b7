// Where a node keeps what it was given by the datacenter's authority: in its data directory, for
// its owner alone.
#pragma once

#include <filesystem>

namespace troupe::agent {

struct credential_files {
  explicit credential_files(const std::filesystem::path& data_dir)
      : folder(data_dir / "credentials") {}

  std::filesystem::path folder;
  std::filesystem::path certificate = folder / "agent.pem";      // with its key
  std::filesystem::path asking_key = folder / "asking-key.pem";  // until it has a certificate
  std::filesystem::path previous_certificate = folder / "agent-previous.pem";
  std::filesystem::path authorities = folder / "authorities.pem";
  std::filesystem::path configuration =
      folder / "shared.json";                                 // what the datacenter's agents share
  std::filesystem::path token_id = folder / "join-token-id";  // of the token it last enrolled with
  std::filesystem::path servers = folder / "servers";         // gossip addresses, one a line
  std::filesystem::path dns_token = folder / "dns-token";     // of `troupe secure dns`
                                                              // Of servers only.
  std::filesystem::path ca = folder / "ca.pb";                // CaRootSet, with its key
  std::filesystem::path new_ca = folder / "new-ca.pem";       // from the operator, read once
  std::filesystem::path secondary = folder / "secondary.pb";  // SecondarySettings
  std::filesystem::path primary_servers = folder / "primary-servers";  // WAN gossip addresses
};

}  // namespace troupe::agent
