# JSON Web Tokens and keys, on libjose.
troupe_library(troupe_jwt)
target_link_libraries(troupe_jwt PUBLIC troupe_messages PRIVATE jose::jose OpenSSL::Crypto)
