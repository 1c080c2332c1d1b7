# The schedule and its stores, which `troupe snapshot agent` uses too; then the actors.
troupe_library(troupe_snapshots_core EXCLUDE "_actor\\.cpp$")
target_link_libraries(troupe_snapshots_core PUBLIC troupe_storage troupe_outside troupe_http_client
  PRIVATE troupe_url troupe_text_file OpenSSL::Crypto pugixml::pugixml fmt::fmt)

troupe_library(troupe_snapshots
  EXCLUDE "/(kept_files|(aws|s3)_[a-z_]+|schedule_(core|runner)|snapshot_(bucket|folder))\\.cpp$")
target_link_libraries(troupe_snapshots PUBLIC troupe_snapshots_core troupe_runtime CAF::core)
