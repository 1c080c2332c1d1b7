# The toolchain of `deploy/build --arch arm64`: Debian's cross compiler, with its multiarch libraries.
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_CXX_COMPILER aarch64-linux-gnu-g++)
set(CMAKE_CROSSCOMPILING_EMULATOR qemu-aarch64)
# Otherwise FindOpenSSL takes the host's libraries.
set(ENV{PKG_CONFIG_LIBDIR} /usr/lib/aarch64-linux-gnu/pkgconfig)

# These have no arm64 -dev package installed (see deploy/dependencies). deploy/build unpacks caf/ and curl/.
file(GLOB CAF_core_LIBRARY ${CMAKE_BINARY_DIR}/caf/usr/lib/*/libcaf_core.so.*)
set(CURL_INCLUDE_DIR ${CMAKE_BINARY_DIR}/curl/usr/include/aarch64-linux-gnu)
set(CURL_LIBRARY /usr/lib/aarch64-linux-gnu/libcurl.so.4)
set(LDNS_LIBRARY /usr/lib/aarch64-linux-gnu/libldns.so.3)
