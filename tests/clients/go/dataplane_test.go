// The gRPC services of consul-dataplane, called with the clients that it uses.
package clients

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"
	"github.com/hashicorp/consul/proto-public/pbacl"
	"github.com/hashicorp/consul/proto-public/pbconnectca"
	"github.com/hashicorp/consul/proto-public/pbdataplane"
	"github.com/hashicorp/consul/proto-public/pbdns"
	"github.com/hashicorp/consul/proto-public/pbserverdiscovery"
	"golang.org/x/net/dns/dnsmessage"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

const rootToken = "11111111-1111-1111-1111-111111111111"

type object = map[string]any

type grpcServer struct {
	*grpc.ClientConn
	http    *api.Client
	gossip  string
	ports   map[string]int
	process *process
}

func startGRPCServer(t *testing.T, name string, settings object) *grpcServer {
	t.Helper()
	home := t.TempDir()
	ports := map[string]int{"dns": -1, "grpc_tls": -1}
	for _, key := range []string{"http", "grpc", "server", "serf_lan", "serf_wan"} {
		ports[key] = freePort(t)
	}
	if settings["tls"] != nil {
		ports["grpc_tls"] = freePort(t)
	}
	settings["ports"] = ports
	text, err := json.Marshal(settings)
	must(t, err)
	must(t, os.WriteFile(filepath.Join(home, "agent.json"), text, 0o600))
	address := func(key string) string { return fmt.Sprint("127.0.0.1:", ports[key]) }
	s := &grpcServer{gossip: address("serf_lan"), ports: ports}
	s.process = startProcess(t, "agent", "-server", "-bind=127.0.0.1", "-node="+name,
		"-data-dir", filepath.Join(home, "data"), "-config-file", filepath.Join(home, "agent.json"))
	s.http, err = api.NewClient(&api.Config{Address: address("http"), Token: rootToken})
	must(t, err)
	// One request for each wait: under a rate limit, the first of two would take every token.
	eventually(t, "the CA", func() bool {
		roots, _, err := s.http.Connect().CARoots(nil)
		return err == nil && len(roots.Roots) > 0
	})
	eventually(t, "the management token", func() bool {
		_, _, err := s.http.Catalog().Nodes(nil)
		return err == nil
	})
	s.ClientConn, err = grpc.NewClient(address("grpc"), grpc.WithTransportCredentials(insecure.NewCredentials()))
	must(t, err)
	t.Cleanup(func() { s.Close() })
	return s
}

func withACLs(more object) object {
	more["bootstrap"] = true
	more["acl"] = object{"enabled": true, "default_policy": "deny", "tokens": object{"initial_management": rootToken}}
	return more
}

func (s *grpcServer) token(t *testing.T, service string) *api.ACLToken {
	t.Helper()
	token, _, err := s.http.ACL().TokenCreate(&api.ACLToken{ServiceIdentities: []*api.ACLServiceIdentity{{ServiceName: service}}}, nil)
	must(t, err)
	return token
}

func (s *grpcServer) tokenWithRules(t *testing.T, name, rules string) string {
	t.Helper()
	_, _, err := s.http.ACL().PolicyCreate(&api.ACLPolicy{Name: name, Rules: rules}, nil)
	must(t, err)
	token, _, err := s.http.ACL().TokenCreate(&api.ACLToken{Policies: []*api.ACLLink{{Name: name}}}, nil)
	must(t, err)
	return token.SecretID
}

func as(t *testing.T, token string) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	t.Cleanup(cancel)
	return metadata.AppendToOutgoingContext(ctx, "x-consul-token", token)
}

func expectCode(t *testing.T, err error, code codes.Code) {
	t.Helper()
	if status.Code(err) != code {
		t.Fatalf("got %v, want %v", err, code)
	}
}

func expectText(t *testing.T, want string, got ...any) {
	t.Helper()
	if text := strings.TrimSpace(fmt.Sprintln(got...)); text != want {
		t.Fatalf("got %q, want %q", text, want)
	}
}

func newKey(t *testing.T) *ecdsa.PrivateKey {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	return key
}

func TestDataplaneServices(t *testing.T) {
	s := startGRPCServer(t, "n1", withACLs(object{}))
	for name, test := range map[string]func(*testing.T, *grpcServer){
		"bootstrap": testBootstrapParams, "dns": testDNSQuery, "ca": testConnectCA, "login": testLoginAndLogout,
	} {
		t.Run(name, func(t *testing.T) { test(t, s) })
	}
}

func testBootstrapParams(t *testing.T, s *grpcServer) {
	const nodeID = "22222222-2222-2222-2222-222222222222"
	_, err := s.http.Catalog().Register(&api.CatalogRegistration{ID: nodeID, Node: "pod", Address: "127.0.0.2",
		Service: &api.AgentService{Kind: "connect-proxy", ID: "proxy-1", Service: "web-sidecar-proxy", Port: 1,
			Proxy: &api.AgentServiceConnectProxyConfig{DestinationServiceName: "web", Config: object{"own": "a"}}}}, nil)
	must(t, err)
	_, _, err = s.http.ConfigEntries().Set(&api.ProxyConfigEntry{Kind: "proxy-defaults", Name: "global",
		Config: object{"central": "b"}, AccessLogs: &api.AccessLogsConfig{Enabled: true}}, nil)
	must(t, err)
	client := pbdataplane.NewDataplaneServiceClient(s)
	token := s.tokenWithRules(t, "proxy", `service "web-sidecar-proxy" { policy = "read" }`)

	for secret, code := range map[string]codes.Code{"": codes.Unauthenticated, "anonymous": codes.Unauthenticated, nodeID: codes.Unauthenticated} {
		_, err = client.GetSupportedDataplaneFeatures(as(t, secret), &pbdataplane.GetSupportedDataplaneFeaturesRequest{})
		expectCode(t, err, code)
	}
	features, err := client.GetSupportedDataplaneFeatures(as(t, token), &pbdataplane.GetSupportedDataplaneFeaturesRequest{})
	must(t, err)
	first := features.SupportedDataplaneFeatures[0]
	expectText(t, "DATAPLANE_FEATURES_WATCH_SERVERS true", first.FeatureName, first.Supported)

	type request = pbdataplane.GetEnvoyBootstrapParamsRequest
	byName := &pbdataplane.GetEnvoyBootstrapParamsRequest_NodeName{NodeName: "pod"}
	byID := &pbdataplane.GetEnvoyBootstrapParamsRequest_NodeId{NodeId: nodeID}
	for _, each := range []*request{{NodeSpec: byName, ProxyId: "proxy-1"}, {NodeSpec: byID, ServiceId: "proxy-1"}} {
		p, err := client.GetEnvoyBootstrapParams(as(t, token), each)
		must(t, err)
		expectText(t, "web web pod dc1 default default map[central:b own:a] 1",
			p.Identity, p.Service, p.NodeName, p.Datacenter, p.Partition, p.Namespace, p.Config.AsMap(), len(p.AccessLogs))
		var log struct{ TypedConfig object }
		must(t, json.Unmarshal([]byte(p.AccessLogs[0]), &log))
		expectText(t, "type.googleapis.com/envoy.extensions.access_loggers.stream.v3.StdoutAccessLog", log.TypedConfig["@type"])
	}
	for _, each := range []struct {
		token   string
		request *request
		code    codes.Code
	}{
		{s.tokenWithRules(t, "other", `service "web" { policy = "write" }`), &request{NodeSpec: byName, ProxyId: "proxy-1"}, codes.PermissionDenied},
		{"", &request{NodeSpec: byName, ProxyId: "proxy-1"}, codes.PermissionDenied},
		{nodeID, &request{NodeSpec: byName, ProxyId: "proxy-1"}, codes.Unauthenticated},
		{token, &request{NodeSpec: byName, ProxyId: "none"}, codes.NotFound},
		{token, &request{ProxyId: "proxy-1"}, codes.InvalidArgument},
		{token, &request{NodeSpec: byName, ProxyId: "proxy-1", Namespace: "a"}, codes.InvalidArgument},
	} {
		_, err = client.GetEnvoyBootstrapParams(as(t, each.token), each.request)
		expectCode(t, err, each.code)
	}
}

func testDNSQuery(t *testing.T, s *grpcServer) {
	for i := range 5 {
		_, err := s.http.Catalog().Register(&api.CatalogRegistration{Node: fmt.Sprint("db-", i), Address: fmt.Sprint("127.0.1.", i+1),
			Service: &api.AgentService{Service: "db", Port: 1}}, nil)
		must(t, err)
	}
	client := pbdns.NewDNSServiceClient(s)
	question := dnsmessage.Question{Name: dnsmessage.MustNewName("db.service.consul."), Type: dnsmessage.TypeA, Class: dnsmessage.ClassINET}
	packet, err := (&dnsmessage.Message{Questions: []dnsmessage.Question{question}}).Pack()
	must(t, err)
	answers := func(token string, protocol pbdns.Protocol) int {
		response, err := client.Query(as(t, token), &pbdns.QueryRequest{Msg: packet, Protocol: protocol})
		must(t, err)
		var reply dnsmessage.Message
		must(t, reply.Unpack(response.Msg))
		return len(reply.Answers)
	}
	reader, blind := s.token(t, "web").SecretID, s.tokenWithRules(t, "blind", `key "a" { policy = "read" }`)
	const tcp, udp = pbdns.Protocol_PROTOCOL_TCP, pbdns.Protocol_PROTOCOL_UDP
	// In quick succession, so that rows kept for one token would reach the next.
	for range 20 {
		expectText(t, "5 0 3 0", answers(reader, tcp), answers(blind, tcp), answers(reader, udp), answers("", udp))
	}
	_, err = client.Query(as(t, "unknown"), &pbdns.QueryRequest{Msg: packet, Protocol: udp})
	expectCode(t, err, codes.Unauthenticated)
	_, err = client.Query(as(t, reader), &pbdns.QueryRequest{Msg: packet})
	expectCode(t, err, codes.InvalidArgument)
	_, err = client.Query(as(t, reader), &pbdns.QueryRequest{Msg: []byte("x"), Protocol: udp})
	expectCode(t, err, codes.Internal)
}

func testConnectCA(t *testing.T, s *grpcServer) {
	client, token, key := pbconnectca.NewConnectCAServiceClient(s), s.token(t, "web"), newKey(t)
	watch, err := client.WatchRoots(as(t, token.SecretID), &pbconnectca.WatchRootsRequest{})
	must(t, err)
	roots, err := watch.Recv()
	must(t, err)
	expectText(t, "1 true true", len(roots.Roots), roots.Roots[0].Active, roots.Roots[0].Id == roots.ActiveRootId)

	sign := func(id string, names ...string) (*pbconnectca.SignResponse, error) {
		uri, err := url.Parse(id)
		must(t, err)
		der, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{URIs: []*url.URL{uri}, DNSNames: names}, key)
		must(t, err)
		csr := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der})
		return client.Sign(as(t, token.SecretID), &pbconnectca.SignRequest{Csr: string(csr)})
	}
	id := "spiffe://" + roots.TrustDomain + "/ns/default/dc/dc1/svc/web"
	signed, err := sign(id)
	must(t, err)
	block, _ := pem.Decode([]byte(signed.CertPem))
	leaf, err := x509.ParseCertificate(block.Bytes)
	must(t, err)
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM([]byte(roots.Roots[0].RootCert))
	_, err = leaf.Verify(x509.VerifyOptions{Roots: pool})
	must(t, err)
	expectText(t, id+" true", leaf.URIs[0], key.PublicKey.Equal(leaf.PublicKey))

	_, err = sign(id + "2")
	expectCode(t, err, codes.PermissionDenied)
	for _, change := range [][2]string{{"dc1", "dc2"}, {roots.TrustDomain, "other.consul"}, {"default", "a"}, {"ns/default", "agent/client"}} {
		_, err = sign(strings.Replace(id, "/"+change[0], "/"+change[1], 1))
		expectCode(t, err, codes.InvalidArgument)
	}
	_, err = sign(id, "server.dc1.consul")
	expectCode(t, err, codes.InvalidArgument)
	_, err = client.Sign(as(t, token.SecretID), &pbconnectca.SignRequest{Csr: "text"})
	expectCode(t, err, codes.InvalidArgument)

	_, err = s.http.Connect().CASetConfig(&api.CAConfig{Provider: "consul", Config: object{"PrivateKeyType": "ec", "PrivateKeyBits": 384}}, nil)
	must(t, err)
	rotated, err := watch.Recv()
	must(t, err)
	expectText(t, "2 false", len(rotated.Roots), rotated.ActiveRootId == roots.ActiveRootId)

	_, err = s.http.ACL().TokenDelete(token.AccessorID, nil)
	must(t, err)
	_, err = watch.Recv()
	expectCode(t, err, codes.Unauthenticated)
	_, err = sign(id)
	expectCode(t, err, codes.Unauthenticated)
	watch, err = client.WatchRoots(as(t, ""), &pbconnectca.WatchRootsRequest{})
	must(t, err)
	_, err = watch.Recv()
	expectCode(t, err, codes.Unauthenticated)
}

func signJWT(t *testing.T, key *ecdsa.PrivateKey, subject string) string {
	encode := base64.RawURLEncoding.EncodeToString
	now := time.Now().Unix()
	text := encode([]byte(`{"alg":"ES256"}`)) + "." + encode(fmt.Appendf(nil, `{"sub":%q,"nbf":%d,"exp":%d}`, subject, now-60, now+600))
	digest := sha256.Sum256([]byte(text))
	r, s, err := ecdsa.Sign(rand.Reader, key, digest[:])
	must(t, err)
	return text + "." + encode(append(r.FillBytes(make([]byte, 32)), s.FillBytes(make([]byte, 32))...))
}

// allowLogin creates the auth method "jwt" for the service web, and returns its signing key.
func (s *grpcServer) allowLogin(t *testing.T) *ecdsa.PrivateKey {
	key := newKey(t)
	public, err := x509.MarshalPKIXPublicKey(&key.PublicKey)
	must(t, err)
	_, _, err = s.http.ACL().AuthMethodCreate(&api.ACLAuthMethod{Name: "jwt", Type: "jwt", Config: object{
		"JWTValidationPubKeys": []string{string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public}))},
		"JWTSupportedAlgs":     []string{"ES256"}, "ClaimMappings": object{"sub": "name"}}}, nil)
	must(t, err)
	_, _, err = s.http.ACL().BindingRuleCreate(&api.ACLBindingRule{AuthMethod: "jwt", Selector: `value.name == "web"`,
		BindType: "service", BindName: "web"}, nil)
	must(t, err)
	return key
}

func testLoginAndLogout(t *testing.T, s *grpcServer) {
	key := s.allowLogin(t)
	client := pbacl.NewACLServiceClient(s)
	for code, request := range map[codes.Code]*pbacl.LoginRequest{
		codes.InvalidArgument:  {AuthMethod: "none", BearerToken: signJWT(t, key, "web")},
		codes.Unauthenticated:  {AuthMethod: "jwt", BearerToken: signJWT(t, newKey(t), "web")},
		codes.PermissionDenied: {AuthMethod: "jwt", BearerToken: signJWT(t, key, "db")},
	} {
		_, err := client.Login(as(t, ""), request)
		expectCode(t, err, code)
	}
	login, err := client.Login(as(t, ""), &pbacl.LoginRequest{AuthMethod: "jwt", BearerToken: signJWT(t, key, "web"), Meta: map[string]string{"pod": "a"}})
	must(t, err)
	stored, _, err := s.http.ACL().TokenRead(login.Token.AccessorId, nil)
	must(t, err)
	expectText(t, `web token created via login: {"pod":"a"}`, stored.ServiceIdentities[0].ServiceName, stored.Description)

	watch, err := pbserverdiscovery.NewServerDiscoveryServiceClient(s).WatchServers(as(t, login.Token.SecretId), &pbserverdiscovery.WatchServersRequest{})
	must(t, err)
	_, err = watch.Recv()
	must(t, err)
	for range 2 {
		_, err = client.Logout(as(t, ""), &pbacl.LogoutRequest{Token: login.Token.SecretId})
		must(t, err)
	}
	_, err = watch.Recv()
	expectCode(t, err, codes.Unauthenticated)
	_, err = client.Logout(as(t, ""), &pbacl.LogoutRequest{Token: rootToken})
	expectCode(t, err, codes.PermissionDenied)
}

func TestWatchServersFollowsTheVoters(t *testing.T) {
	quick := object{"server_stabilization_time": "100ms"}
	first := startGRPCServer(t, "n1", object{"bootstrap": true, "autopilot": quick, "advertise_addr_wan": "127.0.0.9"})
	_, err := first.http.Catalog().Register(&api.CatalogRegistration{ID: "33333333-3333-3333-3333-333333333333", Node: "impostor",
		Address: "127.0.0.66", Service: &api.AgentService{ID: "consul", Service: "consul"},
		Check: &api.AgentCheck{CheckID: "serfHealth", Name: "forged", Status: "passing"}}, nil)
	must(t, err)
	client := pbserverdiscovery.NewServerDiscoveryServiceClient(first)
	wan, err := client.WatchServers(as(t, ""), &pbserverdiscovery.WatchServersRequest{Wan: true})
	must(t, err)
	list, err := wan.Recv()
	must(t, err)
	expectText(t, "1 127.0.0.9 36 true", len(list.Servers), list.Servers[0].Address, len(list.Servers[0].Id), list.Servers[0].Version != "")

	lan, err := client.WatchServers(as(t, ""), &pbserverdiscovery.WatchServersRequest{})
	must(t, err)
	expectServers := func(count int) {
		t.Helper()
		list, err := lan.Recv()
		must(t, err)
		expectText(t, fmt.Sprint(count, " 127.0.0.1"), len(list.Servers), list.Servers[0].Address)
	}
	expectServers(1)
	second := startGRPCServer(t, "n2", object{"retry_join": []string{first.gossip}, "autopilot": quick})
	expectServers(2)
	must(t, second.http.Agent().Leave())
	expectServers(1)
	second.process.wait(t, 0)

	_, err = pbacl.NewACLServiceClient(first).Login(as(t, ""), &pbacl.LoginRequest{})
	expectCode(t, err, codes.FailedPrecondition)
}

func TestDataplaneCallsObeyRateLimitsAndNetworkRestrictions(t *testing.T) {
	s := startGRPCServer(t, "n1", withACLs(object{"http_config": object{"allow_write_http_from": []string{"127.0.0.2/32"}},
		"limits": object{"request_limits": object{"mode": "enforcing", "read_rate": 20}}}))
	_, err := pbacl.NewACLServiceClient(s).Login(as(t, ""), &pbacl.LoginRequest{})
	expectCode(t, err, codes.PermissionDenied)
	eventually(t, "a refusal", func() bool {
		for range 50 {
			_, err = pbdataplane.NewDataplaneServiceClient(s).GetSupportedDataplaneFeatures(as(t, rootToken), &pbdataplane.GetSupportedDataplaneFeaturesRequest{})
		}
		return status.Code(err) == codes.ResourceExhausted
	})
}
