# Connections and who makes them; Asio, without CAF.
troupe_library(troupe_net)
target_include_directories(troupe_net SYSTEM PUBLIC ${Boost_INCLUDE_DIRS})
find_package(OpenSSL REQUIRED)
target_link_libraries(troupe_net PUBLIC troupe_messages
  PRIVATE OpenSSL::SSL OpenSSL::Crypto troupe_certificates troupe_log troupe_outside troupe_text_file)
