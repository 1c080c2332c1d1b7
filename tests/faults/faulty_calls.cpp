// Makes chosen library calls of an agent or proxy fail, throw or hang (LD_PRELOAD).
//
// The file that FAULTY_CALLS names holds "fail", "throw" or "hang", and then words. A call is
// chosen if its description has all of them: "thread=io call=parse troupe.messages.Node.node DATA".
// A hang creates FILE.hung, and lasts until FILE is removed.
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

thread_local MDB_txn* write_txn = nullptr;
thread_local MDB_txn* outer_write_txn = nullptr;
thread_local std::string stored_keys;  // of outer_write_txn; they describe its commit

// True: the call is to fail with EIO.
bool on_call(std::string_view call, const void* data, std::size_t size, const char* field = "") {
  static const char* const path = std::getenv("FAULTY_CALLS");
  if (const int saved = errno; ::access(path, F_OK) != 0) {
    errno = saved;
    return false;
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
      return false;
  }
  if (action == "throw")
    throw std::out_of_range("the exception's text");
  if (action == "hang")
    std::ofstream(std::string(path) + ".hung").close();
  while (action == "hang" && ::access(path, F_OK) == 0)
    ::usleep(20'000);
  return action == "fail";
}

// The description ends with the file's path and "$".
bool on_file(std::string_view call, int descriptor) {
  std::array<char, 512> path{};
  const auto link = "/proc/self/fd/" + std::to_string(descriptor);
  if (::readlink(link.c_str(), path.data(), path.size() - 1) <= 0 || path.front() != '/')
    return false;
  const auto text = std::string(path.data()) + "$";
  if (!on_call(call, text.data(), text.size()))
    return false;
  errno = EIO;
  return true;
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
int on_fsync(int file) asm("fsync");
int on_fdatasync(int file) asm("fdatasync");
ssize_t on_pread(int file, void* data, std::size_t size, off_t offset) asm("pread");
ssize_t on_pwrite(int file, const void* data, std::size_t size, off_t offset) asm("pwrite");

int on_fsync(int file) {
  return on_file("sync", file) ? -1 : real<on_fsync>()(file);
}

int on_fdatasync(int file) {
  return on_file("sync", file) ? -1 : real<on_fdatasync>()(file);
}

ssize_t on_pread(int file, void* data, std::size_t size, off_t offset) {
  return on_file("pread", file) ? -1 : real<on_pread>()(file, data, size, offset);
}

ssize_t on_pwrite(int file, const void* data, std::size_t size, off_t offset) {
  return on_file("pwrite", file) ? -1 : real<on_pwrite>()(file, data, size, offset);
}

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

int mdb_txn_begin(MDB_env* env, MDB_txn* parent, unsigned flags, MDB_txn** txn) {
  const bool reads = (flags & MDB_RDONLY) != 0;
  if (reads && on_call("begin", "", 0))
    return EIO;
  const int code = real<mdb_txn_begin>()(env, parent, flags, txn);
  if (code == 0 && !reads)
    write_txn = *txn;
  if (code == 0 && !reads && parent == nullptr) {
    outer_write_txn = *txn;
    stored_keys.clear();
  }
  return code;
}

int mdb_txn_commit(MDB_txn* txn) {
  if (txn == outer_write_txn)
    on_call("commit", stored_keys.data(), stored_keys.size());
  return real<mdb_txn_commit>()(txn);
}

int mdb_cursor_get(MDB_cursor* cursor, MDB_val* key, MDB_val* value, MDB_cursor_op step) {
  return on_call(mdb_cursor_txn(cursor) == write_txn ? "modify" : "scan", "", 0)
             ? EIO
             : real<mdb_cursor_get>()(cursor, key, value, step);
}

int mdb_get(MDB_txn* txn, MDB_dbi table, MDB_val* key, MDB_val* value) {
  return on_call(txn == write_txn ? "modify" : "get", key->mv_data, key->mv_size)
             ? EIO
             : real<mdb_get>()(txn, table, key, value);
}

int mdb_put(MDB_txn* txn, MDB_dbi table, MDB_val* key, MDB_val* value, unsigned flags) {
  stored_keys.append(static_cast<const char*>(key->mv_data), key->mv_size);
  return on_call("store", key->mv_data, key->mv_size)
             ? EIO
             : real<mdb_put>()(txn, table, key, value, flags);
}
