# Keys and certificates, as files of their own.
find_package(OpenSSL REQUIRED)
troupe_library(troupe_certificates)
target_link_libraries(troupe_certificates PUBLIC troupe_messages troupe_hcl troupe_jwt OpenSSL::Crypto)
