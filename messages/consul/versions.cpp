#include "messages/consul/versions.hpp"

#include <algorithm>
#include <charconv>
#include <map>
#include <unordered_map>
#include <utility>

#include <fmt/format.h>

#include "messages/cluster/link.pb.h"

namespace troupe::messages::consul_versions {

namespace {

struct dated_names {
  release since;
  std::string_view type;
  std::string_view names;  // "!" marks a field that restricts access
};

// Only 1.14.11 can be tested. Of a backport or in doubt, a row has the later version. No listed
// name has been renamed since 1.14. Every type has CreateIndex and ModifyIndex.
constexpr dated_names dated_rows[] = {
    {{1, 14},
     "AclToken",
     "AccessorID SecretID Description Policies Roles ServiceIdentities NodeIdentities Local "
     "AuthMethod ExpirationTime ExpirationTTL CreateTime Hash"},
    {{1, 14}, "AclLink", "ID Name"},
    {{1, 14}, "AclServiceIdentity", "ServiceName Datacenters"},
    {{1, 14}, "AclNodeIdentity", "NodeName Datacenter"},
    {{1, 14}, "AclPolicy", "ID Name Description Rules Datacenters Hash"},
    {{1, 14}, "AclRole", "ID Name Description Policies ServiceIdentities NodeIdentities Hash"},
    {{1, 14},
     "AclAuthMethod",
     "Name Type DisplayName Description MaxTokenTTL TokenLocality Config"},
    {{1, 14}, "AclBindingRule", "ID Description AuthMethod Selector BindType BindName"},
    {{1, 14}, "Node", "ID Node Address Datacenter TaggedAddresses Meta"},
    {{1, 14},
     "NodeService",
     "Kind ID Service Tags Address TaggedAddresses Meta Port SocketPath Weights EnableTagOverride "
     "Proxy Connect"},
    {{1, 14}, "ServiceAddress", "Address Port"},
    {{1, 14}, "Weights", "Passing Warning"},
    {{1, 14},
     "ServiceProxy",
     "DestinationServiceName DestinationServiceID LocalServiceAddress LocalServicePort "
     "LocalServiceSocketPath Mode Config Upstreams MeshGateway Expose TransparentProxy"},
    {{1, 14},
     "Upstream",
     "DestinationType DestinationPeer DestinationName Datacenter LocalBindAddress LocalBindPort "
     "LocalBindSocketPath LocalBindSocketMode Config MeshGateway CentrallyConfigured"},
    {{1, 14}, "MeshGateway", "Mode"},
    {{1, 14}, "Expose", "Checks Paths"},
    {{1, 14}, "ExposePath", "ListenerPort Path LocalPathPort Protocol ParsedFromCheck"},
    {{1, 14}, "TransparentProxy", "OutboundListenerPort DialedDirectly"},
    {{1, 14}, "ServiceConnect", "Native PeerMeta"},
    {{1, 14}, "PeerMeta", "SNI SpiffeID Protocol"},
    {{1, 14},
     "HealthCheck",
     "Node CheckID Name Status Notes Output ServiceID ServiceName ServiceTags Type Interval "
     "Timeout ExposedPort Definition"},
    {{1, 14},
     "HealthCheckDefinition",
     "HTTP TLSServerName TLSSkipVerify Header Method Body DisableRedirects TCP UDP H2PING "
     "OSService H2PingUseTLS Interval OutputMaxSize Timeout DeregisterCriticalServiceAfter "
     "ScriptArgs DockerContainerID Shell GRPC GRPCUseTLS AliasNode AliasService TTL"},
    {{1, 14}, "CoordinateEntry", "Node Segment Coord"},
    {{1, 14}, "Coordinate", "Vec Error Adjustment Height"},
    {{1, 14}, "KvEntry", "LockIndex Key Flags Value Session"},
    {{1, 14}, "Session", "ID Name Node LockDelay Behavior TTL NodeChecks ServiceChecks Checks"},
    {{1, 14}, "SessionServiceCheck", "ID Namespace"},
    {{1, 14}, "TxnOp", "KV Node Service Check"},
    {{1, 14}, "TxnKvOp", "Verb Key Value Flags Index Session"},
    {{1, 14}, "TxnNodeOp", "Verb Node"},
    {{1, 14}, "TxnServiceOp", "Verb Node Service"},
    {{1, 14}, "TxnCheckOp", "Verb Check"},
    {{1, 14}, "PreparedQuery", "ID Name Session Token Template Service DNS"},
    {{1, 14}, "QueryTemplate", "Type Regexp RemoveEmptyTags"},
    {{1, 14},
     "QueryService",
     "Service Failover OnlyPassing IgnoreCheckIDs Near Tags NodeMeta ServiceMeta Connect Peer"},
    {{1, 14}, "QueryFailover", "NearestN Datacenters Targets"},
    {{1, 14}, "QueryFailoverTarget", "Peer Datacenter"},
    {{1, 14}, "QueryDns", "TTL"},
    {{1, 14},
     "AutopilotConfiguration",
     "CleanupDeadServers LastContactThreshold MaxTrailingLogs MinQuorum ServerStabilizationTime "
     "RedundancyZoneTag DisableUpgradeMigration UpgradeVersionTag"},
    {{1, 14}, "CaConfiguration", "Provider Config ForceWithoutCrossSigning"},
    {{1, 14},
     "CaSettings",
     "IntermediateCertTTL LeafCertTTL RootCertTTL PrivateKeyType PrivateKeyBits PrivateKey "
     "RootCert test_state CSRMaxPerSecond CSRMaxConcurrent"},
    {{1, 14}, "ProxyDefaults", "Kind Name Config Mode TransparentProxy MeshGateway Expose Meta"},
    {{1, 14},
     "ServiceDefaults",
     "Kind Name Protocol Mode TransparentProxy MeshGateway Expose ExternalSNI UpstreamConfig "
     "Destination MaxInboundConnections LocalConnectTimeoutMs LocalRequestTimeoutMs "
     "BalanceInboundConnections Meta"},
    {{1, 14}, "UpstreamConfiguration", "Overrides Defaults"},
    {{1, 14},
     "UpstreamSettings",
     "Name EnvoyListenerJSON EnvoyClusterJSON Protocol ConnectTimeoutMs Limits PassiveHealthCheck "
     "MeshGateway BalanceOutboundConnections"},
    {{1, 14}, "UpstreamLimits", "MaxConnections MaxPendingRequests MaxConcurrentRequests"},
    {{1, 14}, "PassiveHealthCheck", "Interval MaxFailures EnforcingConsecutive5xx"},
    {{1, 14}, "ExternalDestination", "Addresses Port"},
    {{1, 14}, "MeshEntry", "Kind TransparentProxy TLS HTTP Peering Meta"},
    {{1, 14}, "MeshTransparentProxy", "MeshDestinationsOnly"},
    {{1, 14}, "MeshTls", "Incoming Outgoing"},
    {{1, 14}, "MeshDirectionalTls", "TLSMinVersion TLSMaxVersion CipherSuites"},
    {{1, 14}, "MeshHttp", "SanitizeXForwardedClientCert"},
    {{1, 14}, "MeshPeering", "PeerThroughMeshGateways"},
    {{1, 14}, "ServiceRouter", "Kind Name Routes Meta"},
    {{1, 14}, "ServiceRoute", "Match Destination"},
    {{1, 14}, "RouteMatch", "HTTP"},
    {{1, 14}, "RouteHttpMatch", "PathExact PathPrefix PathRegex Header QueryParam Methods"},
    {{1, 14}, "RouteHeaderMatch", "Name Present Exact Prefix Suffix Regex Invert"},
    {{1, 14}, "RouteQueryMatch", "Name Present Exact Regex"},
    {{1, 14},
     "RouteDestination",
     "Service ServiceSubset Namespace Partition PrefixRewrite RequestTimeout NumRetries "
     "RetryOnConnectFailure RetryOn RetryOnStatusCodes RequestHeaders ResponseHeaders"},
    {{1, 14}, "HeaderModifiers", "Add Set Remove"},
    {{1, 14}, "ServiceSplitter", "Kind Name Splits Meta"},
    {{1, 14},
     "ServiceSplit",
     "Weight Service ServiceSubset Namespace Partition RequestHeaders ResponseHeaders"},
    {{1, 14},
     "ServiceResolver",
     "Kind Name DefaultSubset Subsets Redirect Failover ConnectTimeout LoadBalancer Meta"},
    {{1, 14}, "ServiceSubset", "Filter OnlyPassing"},
    {{1, 14}, "ServiceRedirect", "Service ServiceSubset Namespace Partition Datacenter Peer"},
    {{1, 14}, "ServiceFailover", "Service ServiceSubset Namespace Datacenters Targets"},
    {{1, 14}, "FailoverTarget", "Service ServiceSubset Partition Namespace Datacenter Peer"},
    {{1, 14}, "LoadBalancer", "Policy RingHashConfig LeastRequestConfig HashPolicies"},
    {{1, 14}, "RingHashConfig", "MinimumRingSize MaximumRingSize"},
    {{1, 14}, "LeastRequestConfig", "ChoiceCount"},
    {{1, 14}, "HashPolicy", "Field FieldValue CookieConfig SourceIP Terminal"},
    {{1, 14}, "CookieConfig", "Session TTL Path"},
    {{1, 14}, "IngressGateway", "Kind Name TLS Listeners Defaults Meta"},
    {{1, 14}, "IngressDefaults", "MaxConnections MaxPendingRequests MaxConcurrentRequests"},
    {{1, 14}, "IngressListener", "Port Protocol TLS Services"},
    {{1, 14},
     "IngressService",
     "Name Hosts TLS RequestHeaders ResponseHeaders MaxConnections MaxPendingRequests "
     "MaxConcurrentRequests Meta"},
    {{1, 14}, "GatewayTls", "Enabled SDS TLSMinVersion TLSMaxVersion CipherSuites"},
    {{1, 14}, "GatewayServiceTls", "SDS"},
    {{1, 14}, "GatewaySds", "ClusterName CertResource"},
    {{1, 14}, "TerminatingGateway", "Kind Name Services Meta"},
    {{1, 14}, "LinkedService", "Name CAFile CertFile KeyFile SNI"},
    {{1, 14}, "ExportedServices", "Kind Name Services Meta"},
    {{1, 14}, "ExportedService", "Name Namespace Consumers"},
    {{1, 14}, "ServiceConsumer", "Partition Peer"},
    {{1, 14}, "ServiceIntentions", "Kind Name Sources Meta"},
    {{1, 14},
     "SourceIntention",
     "Name Action Permissions Precedence LegacyID Type Description LegacyMeta LegacyCreateTime "
     "LegacyUpdateTime Peer"},
    {{1, 14}, "IntentionPermission", "Action HTTP"},
    {{1, 14}, "IntentionHttpMatch", "PathExact PathPrefix PathRegex Header Methods"},
    {{1, 14}, "IntentionHeaderMatch", "Name Present Exact Prefix Suffix Regex Invert"},
    {{1, 14},
     "ConfigEntry",
     "Kind=exported-services Kind=ingress-gateway Kind=mesh Kind=proxy-defaults "
     "Kind=service-defaults Kind=service-intentions Kind=service-resolver Kind=service-router "
     "Kind=service-splitter Kind=terminating-gateway"},

    {{1, 14, 2}, "RouteDestination", "IdleTimeout"},

    {{1, 14, 5}, "ServiceResolver", "RequestTimeout"},

    {{1, 14, 7}, "PassiveHealthCheck", "MaxEjectionPercent BaseEjectionTime"},

    {{1, 15}, "AclBootstrap", "BootstrapSecret"},
    {{1, 15}, "NodeService", "Kind=api-gateway"},
    {{1, 15}, "ServiceProxy", "AccessLogs EnvoyExtensions"},
    {{1, 15}, "ProxyDefaults", "AccessLogs EnvoyExtensions"},
    {{1, 15}, "ServiceDefaults", "EnvoyExtensions"},
    {{1, 15}, "AccessLogs", "Enabled DisableListenerLogs Type Path JSONFormat TextFormat"},
    {{1, 15}, "EnvoyExtension", "Name Required Arguments Name=builtin/lua Name=builtin/aws/lambda"},
    {{1, 15}, "UpstreamSettings", "Peer"},
    {{1, 15}, "IngressService", "PassiveHealthCheck"},
    {{1, 15}, "IngressDefaults", "PassiveHealthCheck"},
    {{1, 15},
     "ConfigEntry",
     "Kind=api-gateway Kind=http-route Kind=tcp-route Kind=inline-certificate"},
    {{1, 15}, "ApiGateway", "Kind Name Listeners Status Meta"},
    {{1, 15}, "ApiGatewayListener", "Name Hostname Port Protocol TLS"},
    {{1, 15}, "ApiGatewayTls", "Certificates MaxVersion MinVersion CipherSuites"},
    {{1, 15}, "EntryReference", "Kind Name SectionName"},
    {{1, 15}, "EntryStatus", "Conditions"},
    {{1, 15}, "EntryCondition", "Type Status Reason Message Resource LastTransitionTime"},
    {{1, 15}, "HttpRoute", "Kind Name Parents Rules Hostnames Status Meta"},
    {{1, 15}, "HttpRouteRule", "Filters Matches Services"},
    {{1, 15}, "HttpRequestFilters", "Headers URLRewrite"},
    {{1, 15}, "HttpUrlRewrite", "Path"},
    {{1, 15}, "HttpRuleMatch", "Headers Method Path Query"},
    {{1, 15}, "HttpNamedMatch", "Match Name Value"},
    {{1, 15}, "HttpPathMatch", "Match Value"},
    {{1, 15}, "HttpRouteService", "Name Weight Filters"},
    {{1, 15}, "TcpRoute", "Kind Name Parents Services Status Meta"},
    {{1, 15}, "TcpRouteService", "Name"},
    {{1, 15}, "InlineCertificate", "Kind Name Certificate PrivateKey Meta"},

    {{1, 16}, "ServiceProxy", "MutualTLSMode"},
    {{1, 16}, "ProxyDefaults", "MutualTLSMode FailoverPolicy"},
    {{1, 16}, "ServiceDefaults", "MutualTLSMode"},
    {{1, 16}, "MeshEntry", "AllowEnablingPermissiveMutualTLS"},
    {{1, 16}, "ServiceFailover", "Policy"},
    {{1, 16}, "FailoverPolicy", "Mode Regions"},
    {{1, 16},
     "EnvoyExtension",
     "ConsulVersion EnvoyVersion Name=builtin/ext-authz Name=builtin/wasm "
     "Name=builtin/property-override"},
    // The proxies in which an extension that denies requests is known to take effect.
    {{1, 16}, "EnvoyExtension", "builtin/lua=connect-proxy builtin/ext-authz=connect-proxy"},
    {{1, 16}, "ConfigEntry", "Kind=jwt-provider"},
    {{1, 16}, "ServiceIntentions", "!JWT"},
    {{1, 16}, "IntentionPermission", "!JWT"},
    {{1, 16}, "JwtRequirement", "Providers"},
    {{1, 16}, "JwtProviderCheck", "Name VerifyClaims"},
    {{1, 16}, "JwtClaimCheck", "Path Value"},
    {{1, 16},
     "JwtProvider",
     "Kind Name JSONWebKeySet Issuer Audiences Locations Forwarding ClockSkewSeconds CacheConfig "
     "Meta"},
    {{1, 16}, "JwtKeySet", "Local Remote"},
    {{1, 16}, "LocalKeySet", "JWKS Filename"},
    {{1, 16}, "RemoteKeySet", "URI RequestTimeoutMs CacheDuration FetchAsynchronously RetryPolicy"},
    {{1, 16}, "KeySetRetryPolicy", "NumRetries RetryPolicyBackOff"},
    {{1, 16}, "KeySetBackOff", "BaseInterval MaxInterval"},
    {{1, 16}, "JwtLocation", "Header QueryParam Cookie"},
    {{1, 16}, "JwtHeaderLocation", "Name ValuePrefix Forward"},
    {{1, 16}, "JwtNamedLocation", "Name"},
    {{1, 16}, "JwtForwarding", "HeaderName PadForwardPayloadHeader"},
    {{1, 16}, "JwtCache", "Size"},
    {{1, 16}, "Snapshot", "Record=Resource"},
    {{1, 16}, "ServiceVirtualIP", "ManualIPs"},

    {{1, 17}, "AclToken", "TemplatedPolicies"},
    {{1, 17}, "AclRole", "TemplatedPolicies"},
    {{1, 17},
     "AclTemplatedPolicy",
     "TemplateName TemplateVariables Datacenters TemplateName=builtin/service "
     "TemplateName=builtin/node TemplateName=builtin/dns TemplateName=builtin/nomad-server"},
    {{1, 17}, "AclTemplateVariables", "Name"},
    {{1, 17}, "AclBindingRule", "BindVars BindType=templated-policy"},
    {{1, 17}, "RegisterRequest", "Locality"},
    {{1, 17}, "Node", "Locality"},
    {{1, 17}, "NodeService", "Locality"},
    {{1, 17}, "Locality", "Region Zone"},
    {{1, 17}, "HealthCheckDefinition", "TCPUseTLS"},
    {{1, 17}, "ProxyDefaults", "PrioritizeByLocality"},
    {{1, 17}, "ServiceResolver", "PrioritizeByLocality"},
    {{1, 17}, "LocalityPriority", "Mode"},
    {{1, 17}, "ServiceDefaults", "RateLimits"},
    {{1, 17}, "ServiceRateLimits", "InstanceLevel"},
    {{1, 17}, "InstanceRateLimits", "RequestsPerSecond RequestsMaxBurst Routes"},
    {{1, 17},
     "RouteRateLimit",
     "PathExact PathPrefix PathRegex RequestsPerSecond RequestsMaxBurst"},
    {{1, 17}, "EnvoyExtension", "Name=builtin/otel-access-logging"},
    {{1, 17}, "RemoteKeySet", "!JWKSCluster"},
    {{1, 17}, "KeySetCluster", "DiscoveryType TLSCertificates ConnectTimeout"},
    {{1, 17}, "KeySetTls", "CaCertificateProviderInstance TrustedCA"},
    {{1, 17}, "KeySetCaProvider", "InstanceName CertificateName"},
    {{1, 17}, "KeySetTrustedCa", "Filename EnvironmentVariable InlineString InlineBytes"},
    {{1, 17}, "HttpRouteRule", "ResponseFilters"},
    {{1, 17}, "HttpRouteService", "ResponseFilters"},
    {{1, 17}, "HttpResponseFilters", "Headers"},
    {{1, 17}, "HttpRequestFilters", "RetryFilter TimeoutFilter"},
    {{1, 17}, "HttpRetryFilter", "NumRetries RetryOn RetryOnStatusCodes RetryOnConnectFailure"},
    {{1, 17}, "HttpTimeoutFilter", "RequestTimeout IdleTimeout"},

    {{1, 17, 1},
     "AclTemplatedPolicy",
     "TemplateName=builtin/api-gateway TemplateName=builtin/nomad-client"},
    {{1, 17, 1}, "ProxyDefaults", "Protocol"},

    {{1, 18}, "AclBindingRule", "BindType=policy"},
    {{1, 18}, "RouteHttpMatch", "CaseInsensitive"},

    {{1, 19}, "LinkedService", "DisableAutoHostRewrite"},
    {{1, 19}, "ConfigEntry", "Kind=file-system-certificate"},
    {{1, 19}, "FileSystemCertificate", "Kind Name Certificate PrivateKey Meta"},

    {{1, 20}, "MeshEntry", "ValidateClusters"},

    {{1, 20, 1}, "IntentionHeaderMatch", "!Contains !IgnoreCase"},
    {{1, 20, 1}, "MeshHttp", "Incoming"},
    {{1, 20, 1}, "MeshIncomingHttp", "RequestNormalization"},
    {{1, 20, 1},
     "MeshRequestNormalization",
     "InsecureDisablePathNormalization MergeSlashes PathWithEscapedSlashesAction "
     "HeadersWithUnderscoresAction"},

    {{1, 21}, "RemoteKeySet", "UseSNI"},

    {{1, 22}, "NodeService", "Ports"},
    {{1, 22}, "ServicePort", "Name Port Default"},
    {{1, 22}, "HealthCheckDefinition", "SessionName"},
    {{1, 22}, "ServiceDefaults", "MaxRequestHeadersKB"},
    {{1, 22}, "ApiGatewayListener", "MaxRequestHeadersKB"},
    {{1, 22}, "EnvoyExtension", "builtin/lua=api-gateway"},

    {{1, 22, 7}, "AclToken", "Name"},
    {{1, 22, 7}, "AclAuthMethod", "TokenNameFormat"},

    // troupe's own.
    {never, "KvEntry", "ExpiresAt"},
    {never, "TxnKvOp", "TTL"},
    {never, "QueryService", "Datacenters"},
    // Only Consul Enterprise acts on these, and a version does not tell the edition.
    {never, "ApiGatewayListener", "!Override !Default"},
    {never, "ApiGatewayPolicy", "!JWT"},
    {never, "HttpRequestFilters", "!JWT"},
    {never, "QueryService", "SamenessGroup"},
    {never, "ServiceRedirect", "SamenessGroup"},
    {never, "ServiceFailover", "SamenessGroup"},
    {never, "ServiceConsumer", "SamenessGroup"},
    {never, "SourceIntention", "SamenessGroup"},
    // With these, a caller could write a peer's imported rows.
    {never, "Node", "PeerName"},
    {never, "NodeService", "PeerName"},
    {never, "HealthCheck", "PeerName"},
};

constexpr std::pair<std::string_view, std::string_view> derived_members[] = {
    {"AclTemplatedPolicy", "TemplateID"},
    {"NodeService", "LocallyRegisteredAsSidecar"},
    {"ProxyDefaults", "Protocol"},
    {"ApiGateway", "Status"},
    {"HttpRoute", "Status"},
    {"TcpRoute", "Status"},
    {"ConfigEntry", "Kind=bound-api-gateway"},
};

struct dated_name {
  release since;
  bool restricts_access = false;
};

const dated_name* find_dated(std::string_view type, std::string_view name) {
  static const auto by_type = [] {
    std::unordered_map<std::string_view, std::unordered_map<std::string_view, dated_name>> made;
    for (const auto& row : dated_rows) {
      for (auto rest = row.names; !rest.empty();) {
        const auto word = rest.substr(0, rest.find(' '));
        const bool restricts = word.starts_with('!');
        made[row.type][word.substr(restricts ? 1 : 0)] = {row.since, restricts};
        rest.remove_prefix(std::min(rest.size(), word.size() + 1));
      }
    }
    return made;
  }();
  const auto names = by_type.find(type);
  if (names == by_type.end())
    return nullptr;
  const auto found = names->second.find(name);
  return found == names->second.end() ? nullptr : &found->second;
}

}  // namespace

std::string release::text() const {
  return fmt::format("{}.{}", major_number, minor_number) +
         (patch == 0 ? "" : fmt::format(".{}", patch));
}

release parse_release(std::string_view text) {
  release parsed;
  for (auto* number : {&parsed.major_number, &parsed.minor_number, &parsed.patch}) {
    text.remove_prefix(std::from_chars(text.data(), text.data() + text.size(), *number).ptr -
                       text.data());
    if (!text.starts_with('.'))
      break;
    text.remove_prefix(1);
  }
  return parsed;
}

std::optional<release> find(std::string_view type, std::string_view name) {
  if (const auto* found = find_dated(type, name))
    return found->since;
  return name == "CreateIndex" || name == "ModifyIndex" ? std::optional(oldest) : std::nullopt;
}

release since(std::string_view type, std::string_view name) {
  return find(type, name).value_or(never);
}

release since(const google::protobuf::FieldDescriptor& field) {
  return since(field.containing_type()->name(), field.json_name());
}

release since_entry_kind(std::string_view kind) {
  return since("ConfigEntry", "Kind=" + std::string(kind));
}

release since_value(const google::protobuf::FieldDescriptor& field, std::string_view value) {
  constexpr std::size_t longest_listed = 32;
  const auto listed =
      value.size() > longest_listed
          ? std::nullopt
          : find(field.containing_type()->name(), field.json_name() + "=" + std::string(value));
  return listed ? *listed : since(field);
}

bool restricts_access(const google::protobuf::FieldDescriptor& field) {
  const auto* found = find_dated(field.containing_type()->name(), field.json_name());
  return found != nullptr && found->restricts_access;
}

bool is_derived(std::string_view type, std::string_view member) {
  return std::ranges::count(derived_members, std::pair(type, member)) > 0;
}

void keep_oldest_versions(KnownServers& known) {
  std::map<std::string, release> oldest_in;
  for (const auto& server : known.servers()) {
    if (!server.runs_consul())
      continue;
    auto& version = oldest_in.try_emplace(server.datacenter(), never).first->second;
    version = std::min(version, parse_release(server.consul_version()));
  }
  for (auto& server : *known.mutable_servers())
    server.set_consul_version(server.runs_consul() ? oldest_in[server.datacenter()].text() : "");
}

}  // namespace troupe::messages::consul_versions
