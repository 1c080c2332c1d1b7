// Makes chosen library calls of an agent or proxy throw or hang (LD_PRELOAD), as a bug would.
//
// The file that FAULTY_CALLS names holds "throw" or "hang", and then words. A call is chosen if its
// description has all of them: "thread=io call=parse troupe.messages.Node.node DATA". A hang lasts
// until the file is removed.
#include <array>
#include <cerrno>
#include <cstdlib>
#include <fstream>
#include <stdexcept>
#include <string>
#include <string_view>

#include <dlfcn.h>
#include <lmdb.h>
#include <sys/prctl.h>
#include <unistd.h>
#include <zlib.h>

namespace {

void on_call(std::string_view call, const void* data, std::size_t size, const char* field = "") {
  static const char* const path = std::getenv("FAULTY_CALLS");
  if (const int saved = errno; ::access(path, F_OK) != 0) {
    errno = saved;
    return;
  }
  std::array<char, 16> thread{};
  ::prctl(PR_GET_NAME, thread.data());
  auto description = "thread=" + std::string(thread.data()) + " call=" + std::string(call) + " ";
  description.append(field != nullptr ? field : "").append(" ");
  description.append(static_cast<const char*>(data), size);
  std::ifstream rule(path);
  std::string action;
  rule >> action;
  for (std::string word; rule >> word;) {
    if (description.find(word) == std::string::npos)
      return;
  }
  if (action == "throw")
    throw std::out_of_range("the exception's text");
  while (action == "hang" && ::access(path, F_OK) == 0)
    ::usleep(20'000);
}

// The library's function of the same symbol.
template <auto own>
decltype(own) real() {
  static const auto next = [] {
    Dl_info symbol{};
    ::dladdr(reinterpret_cast<void*>(own), &symbol);
    return reinterpret_cast<decltype(own)>(::dlsym(RTLD_NEXT, symbol.dli_sname));
  }();
  return next;
}

}  // namespace

// Protobuf calls these for each string field.
bool on_parse(const char* data, std::size_t size, const char* field) asm(
    "_ZN6google8protobuf8internal10VerifyUTF8ENS0_20stringpiece_internal11StringPieceEPKc");
bool on_serialize(const char* data, int size, int operation, const char* field) asm(
    "_ZN6google8protobuf8internal14WireFormatLite16VerifyUtf8StringEPKciNS2_9OperationES4_");
void on_set(void* field, const std::string& value, void* arena) asm(
    "_ZN6google8protobuf8internal14ArenaStringPtr3SetERKNSt7__cxx1112basic_stringIcSt11char_"
    "traitsIcESaIcEEEPNS0_5ArenaE");
void on_move(void* field, std::string&& value, void* arena) asm(
    "_ZN6google8protobuf8internal14ArenaStringPtr3SetEONSt7__cxx1112basic_stringIcSt11char_"
    "traitsIcESaIcEEEPNS0_5ArenaE");
ssize_t on_recv(int socket, void* data, std::size_t size, int flags) asm("recv");
int on_encrypt(void* session, const void* data, std::size_t size,
               std::size_t* count) asm("SSL_write_ex");
int on_header(const char* value, std::size_t size) asm("nghttp2_check_header_value");

bool on_parse(const char* data, std::size_t size, const char* field) {
  on_call("parse", data, size, field);
  return real<on_parse>()(data, size, field);
}

bool on_serialize(const char* data, int size, int operation, const char* field) {
  on_call("serialize", data, size, field);
  return real<on_serialize>()(data, size, operation, field);
}

void on_set(void* field, const std::string& value, void* arena) {
  on_call("set", value.data(), value.size());
  real<on_set>()(field, value, arena);
}

void on_move(void* field, std::string&& value, void* arena) {
  on_set(field, value, arena);
}

ssize_t on_recv(int socket, void* data, std::size_t size, int flags) {
  const auto received = real<on_recv>()(socket, data, size, flags);
  if (received > 0)
    on_call("recv", data, received);
  return received;
}

// Afterwards, when the ciphertext is in a buffer.
int on_encrypt(void* session, const void* data, std::size_t size, std::size_t* count) {
  const int written = real<on_encrypt>()(session, data, size, count);
  on_call("encrypt", data, size);
  return written;
}

int on_header(const char* value, std::size_t size) {
  on_call("header", value, size);
  return real<on_header>()(value, size);
}

int deflate(z_streamp stream, int flush) {
  on_call("deflate", stream->next_in, stream->avail_in);
  return real<deflate>()(stream, flush);
}

int mdb_cursor_get(MDB_cursor* cursor, MDB_val* key, MDB_val* value, MDB_cursor_op step) {
  on_call("scan", "", 0);
  return real<mdb_cursor_get>()(cursor, key, value, step);
}

int mdb_put(MDB_txn* txn, MDB_dbi table, MDB_val* key, MDB_val* value, unsigned flags) {
  on_call("store", key->mv_data, key->mv_size);
  return real<mdb_put>()(txn, table, key, value, flags);
}
