#include "gateway/xds/resources/envoy_json.hpp"

#include <memory>
#include <unordered_map>

#include <google/protobuf/any.pb.h>
#include <google/protobuf/descriptor_database.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/gzip_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/type_resolver_util.h>

#include "gateway/xds/resources/embedded_descriptors.hpp"

namespace troupe::gateway::xds {

namespace {

namespace protobuf = google::protobuf;
using converted_json = messages::result<protobuf::Any>;

// A file's descriptor stays encoded until a conversion needs it.
class envoy_api {
 public:
  envoy_api() {
    const auto packed = find_descriptor_file("descriptors.pb.gz").value_or("");
    protobuf::io::ArrayInputStream array(packed.data(), static_cast<int>(packed.size()));
    protobuf::io::GzipInputStream inflated(&array);
    protobuf::io::CodedInputStream set(&inflated);
    // A FileDescriptorSet has one field, the repeated file.
    for (std::string file; set.ReadTag() != 0;) {
      int size = 0;
      messages::ensure(set.ReadVarintSizeAsInt(&size) && set.ReadString(&file, size) &&
                       files_.AddCopy(file.data(), size));
    }
  }

  const protobuf::DescriptorPool& pool() const { return pool_; }

  converted_json convert(const std::string& json) const {
    std::string binary;
    const auto status = protobuf::util::JsonToBinaryString(
        resolver_.get(), "type.googleapis.com/google.protobuf.Any", json, &binary);
    protobuf::Any any;
    if (status.ok() && any.ParseFromString(binary))
      return any;
    // Further lines quote the input, which may hold a key.
    const auto why = status.message().as_string();
    return messages::failure{messages::errc::bad_request, why.substr(0, why.find('\n'))};
  }

 private:
  protobuf::EncodedDescriptorDatabase files_;
  protobuf::DescriptorPool pool_{&files_};
  std::unique_ptr<protobuf::util::TypeResolver> resolver_{
      protobuf::util::NewTypeResolverForDescriptorPool("type.googleapis.com", &pool_)};
};

const envoy_api& loaded_envoy_api() {
  static const envoy_api api;
  return api;
}

// Each change of an endpoint rebuilds a proxy's resources, with the same escape hatches.
converted_json cached_conversion(const std::string& json) {
  constexpr std::size_t cache_bytes = std::size_t{4} << 20;
  constexpr std::size_t entry_bytes = 256;
  thread_local std::unordered_map<std::string, converted_json> cache;
  thread_local std::size_t cached_bytes = 0;
  if (const auto known = cache.find(json); known != cache.end())
    return known->second;
  if (cached_bytes > cache_bytes) {
    cache.clear();
    cached_bytes = 0;
  }
  cached_bytes += json.size() + entry_bytes;
  return cache.emplace(json, loaded_envoy_api().convert(json)).first->second;
}

}  // namespace

messages::result<void> parse_envoy_json(const std::string& json, protobuf::Message& into) {
  const auto any = cached_conversion(json);
  if (!any)
    return any.error();
  const auto type = "type.googleapis.com/" + into.GetTypeName();
  if (any->type_url() != type)
    return messages::failure{messages::errc::bad_request, "its \"@type\" must be " + type};
  if (!into.ParseFromString(any->value()))
    return messages::failure{messages::errc::bad_request, "it is no valid " + into.GetTypeName()};
  return {};
}

const protobuf::DescriptorPool& envoy_descriptors() {
  return loaded_envoy_api().pool();
}

}  // namespace troupe::gateway::xds
