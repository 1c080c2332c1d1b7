package clients

import (
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"
)

// startProvider takes a code for the nonce of the login.
func startProvider(t *testing.T) string {
	t.Helper()
	key, encode := newKey(t), base64.RawURLEncoding.EncodeToString
	point, err := key.PublicKey.Bytes()
	must(t, err)
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		issuer := "http://" + r.Host
		claims, _ := json.Marshal(object{
			"iss": issuer, "sub": "alice", "aud": "troupe", "exp": time.Now().Unix() + 60, "nonce": r.FormValue("code"), "groups": []string{"pay"},
		})
		signed := encode([]byte(`{"alg":"ES256"}`)) + "." + encode(claims)
		digest := sha256.Sum256([]byte(signed))
		first, second, _ := ecdsa.Sign(rand.Reader, key, digest[:])
		_ = json.NewEncoder(w).Encode(object{
			"issuer": issuer, "authorization_endpoint": issuer, "token_endpoint": issuer, "jwks_uri": issuer,
			"keys":     []object{{"kty": "EC", "crv": "P-256", "x": encode(point[1:33]), "y": encode(point[33:])}},
			"id_token": signed + "." + encode(append(first.FillBytes(make([]byte, 32)), second.FillBytes(make([]byte, 32))...)),
		})
	}))
	t.Cleanup(provider.Close)
	return provider.URL
}

func TestOIDCLoginWithATemplate(t *testing.T) {
	const callback = "http://localhost:8550/oidc/callback"
	acl := startGRPCServer(t, "s1", withACLs(object{})).http.ACL()
	config := api.OIDCAuthMethodConfig{
		OIDCDiscoveryURL: startProvider(t), OIDCClientID: "troupe", OIDCClientSecret: "secret", JWTSupportedAlgs: []string{"ES256"},
		AllowedRedirectURIs: []string{callback}, ListClaimMappings: map[string]string{"groups": "groups"},
	}
	_, _, err := acl.AuthMethodCreate(&api.ACLAuthMethod{Name: "sso", Type: "oidc", MaxTokenTTL: time.Hour, Config: config.RenderToConfig()}, nil)
	must(t, err)
	_, _, err = acl.PolicyCreate(&api.ACLPolicy{Name: "team", Rules: `key_prefix "${name}/" { policy = "write" }`}, nil)
	must(t, err)
	_, _, err = acl.BindingRuleCreate(&api.ACLBindingRule{
		AuthMethod: "sso", BindType: api.BindingRuleBindTypeTemplatedPolicy, BindName: "team",
		BindVars: &api.ACLTemplatedPolicyVariables{Name: "${list.groups}"},
	}, nil)
	must(t, err)
	address, _, err := acl.OIDCAuthURL(&api.ACLOIDCAuthURLParams{AuthMethod: "sso", RedirectURI: callback, ClientNonce: "mine"}, nil)
	must(t, err)
	parsed, err := url.Parse(address)
	must(t, err)
	query := parsed.Query()
	token, _, err := acl.OIDCCallback(&api.ACLOIDCCallbackParams{
		AuthMethod: "sso", State: query.Get("state"), Code: query.Get("nonce"), ClientNonce: "mine",
	}, nil)
	must(t, err)
	if token.Description != "alice via sso" || len(token.TemplatedPolicies) != 1 || token.TemplatedPolicies[0].TemplateVariables.Name != "pay" {
		t.Fatalf("unexpected token: %+v", token)
	}
}
