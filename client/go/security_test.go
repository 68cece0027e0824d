package catamaran

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// newCertificate returns a server's option for TLS, and the file of its certificate, which is its own authority.
func newCertificate(t *testing.T, expiresIn time.Duration) (grpc.ServerOption, string) {
	t.Helper()
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(expiresIn),
		DNSNames: []string{"brokers.example"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	encoded := must(x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key))
	file := filepath.Join(t.TempDir(), "ca.pem")
	must(0, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: encoded}), 0o600))
	return grpc.Creds(credentials.NewServerTLSFromCert(&tls.Certificate{Certificate: [][]byte{encoded}, PrivateKey: key})), file
}

// fakeSecurity returns what it gets.
type fakeSecurity struct {
	v1.UnimplementedSecurityServiceServer
}

func (fakeSecurity) ListUsers(ctx context.Context, _ *v1.ListUsersRequest) (*v1.ListUsersResponse, error) {
	return &v1.ListUsersResponse{Users: []*v1.User{{
		Name:   metadata.ValueFromIncomingContext(ctx, "catamaran-client-id")[0],
		Groups: metadata.ValueFromIncomingContext(ctx, "authorization"),
	}}}, nil
}

func (fakeSecurity) DeleteAcls(_ context.Context, request *v1.DeleteAclsRequest) (*v1.DeleteAclsResponse, error) {
	return &v1.DeleteAclsResponse{Acls: request.GetFilters()}, nil
}

func serveSecurity(t *testing.T, options ...grpc.ServerOption) string {
	return serve(t, func(server *grpc.Server) { v1.RegisterSecurityServiceServer(server, fakeSecurity{}) }, options...)
}

func newTestAdmin(t *testing.T, security *Security, brokers ...string) *Admin {
	admin := must(NewAdminWithOptions(AdminOptions{Brokers: brokers, Security: security}))
	t.Cleanup(admin.Close)
	return admin
}

func wantFailure(t *testing.T, err error, reason, text string) {
	t.Helper()
	var e *Error
	if !errors.As(err, &e) || e.Reason != reason || !strings.Contains(e.Message, text) {
		t.Errorf("the error is %v, want %s with %q", err, reason, text)
	}
}

func TestThePasswordIsSentAndNeverShown(t *testing.T) {
	secure, caFile := newCertificate(t, time.Hour)
	brokers, password := []string{serveSecurity(t, secure)}, "pä:ss"
	// The example of README.md.
	security := &Security{CAFile: caFile, User: "ada", Password: password}
	admin, err := NewAdminWithOptions(AdminOptions{Brokers: brokers, Security: security, ClientID: "billing"})
	defer must(admin, err).Close()
	if got := must(admin.Users(testContext(t))); !reflect.DeepEqual(got, []User{{"billing", []string{"Basic YWRhOnDDpDpzcw=="}}}) {
		t.Errorf("the broker got %v", got)
	}
	for _, value := range []any{security, *security, ProducerOptions{Security: security}, UserChange{Password: "pä:ss"}} {
		if text := fmt.Sprintf("%v %+v %#v", value, value, value); strings.Contains(text, "pä:ss") {
			t.Errorf("%s shows the password", text)
		}
	}
	acl := ACL{"User:ada", OperationRead, ResourceGroup, "g-", PatternPrefixed, EffectDeny, "*"}
	if got := must(admin.DeleteACLs(testContext(t), acl)); len(got) != 1 || got[0] != acl {
		t.Errorf("%v came back as %v", acl, got)
	}
}

func TestInvalidSecurityIsRejected(t *testing.T) {
	token := func(context.Context) (string, error) { return "", nil }
	for _, security := range []Security{
		{User: "ada"}, {User: "a:b", Password: "c"}, {User: "a", Password: "b", Token: token}, {KeyFile: "key"},
		{CAFile: "missing"}, {CAFile: "go.mod"},
	} {
		_, err := NewAdminWithOptions(AdminOptions{Brokers: []string{"127.0.0.1:1"}, Security: &security})
		wantFailure(t, err, "INVALID_ARGUMENT", "Security isn't valid")
	}
}

func TestAFailedLoginNamesItsCause(t *testing.T) {
	secure, ca := newCertificate(t, time.Hour)
	expired, expiredCA := newCertificate(t, -time.Hour)
	address := serveSecurity(t, secure)
	must(newTestAdmin(t, &Security{CAFile: ca, ServerName: "brokers.example"}, address).Users(testContext(t)))
	badToken := func(context.Context) (string, error) { return "two\nlines", nil }
	for _, c := range []struct {
		address      string
		security     Security
		reason, text string
	}{
		{address, Security{CAFile: expiredCA}, ReasonTLSFailed, "unknown authority"},
		{address, Security{CAFile: ca, ServerName: "other.example"}, ReasonTLSFailed, "not other.example"},
		{serveSecurity(t, expired), Security{CAFile: expiredCA}, ReasonTLSFailed, "expired"},
		{serveSecurity(t), Security{User: "ada", Password: "secret"}, ReasonTLSFailed, "not look like a TLS handshake"},
		{address, Security{CAFile: ca, Token: badToken}, ReasonUnauthenticated, "visible ASCII"},
	} {
		_, err := newTestAdmin(t, &c.security, c.address).Users(testContext(t))
		wantFailure(t, err, c.reason, c.text)
	}
	plain := newTestAdmin(t, nil, address).connections.first()
	_, err := v1.NewSecurityServiceClient(plain).ListUsers(testContext(t), &v1.ListUsersRequest{})
	wantFailure(t, errorFromCall(err), ReasonOutcomeUnknown, "both sides use TLS")
}

func TestOneBadCertificateLeadsToTheNextBroker(t *testing.T) {
	secure, ca := newCertificate(t, time.Hour)
	foreign, _ := newCertificate(t, time.Hour)
	addresses := []string{serveSecurity(t, foreign), serveSecurity(t, secure)}
	for range 8 { // The first broker is random.
		must(newTestAdmin(t, &Security{CAFile: ca}, addresses...).Users(testContext(t)))
	}
}

func TestAFailedTokenCallbackIsRetried(t *testing.T) {
	secure, ca := newCertificate(t, time.Hour)
	topic := newFakeTopic(1)
	address := serve(t, func(server *grpc.Server) { v1.RegisterProducerServiceServer(server, topic) }, secure)
	var calls atomic.Int32
	security := &Security{CAFile: ca, Token: func(context.Context) (string, error) {
		if calls.Add(1) <= 2 {
			return "", errors.New("the provider is down")
		}
		return "token", nil
	}}
	producer := newTestProducer(t, ProducerOptions{Brokers: []string{address}, Security: security})
	wantStored(t, sendValues(t, producer, 0, "a"), 0, 0)
	wantValues(t, topic, 0, []string{"a"})

	ctx, cancel := context.WithCancel(testContext(t))
	defer cancel()
	_, err := newTestAdmin(t, &Security{CAFile: ca, Token: func(context.Context) (string, error) {
		cancel() // This attempt is the last one.
		return "", errors.New("the provider is down")
	}}, address).Users(ctx)
	wantFailure(t, err, ReasonLoginExpired, "the provider is down")
}

func TestAStreamEndsWithItsLogin(t *testing.T) {
	secure, ca := newCertificate(t, time.Hour)
	topic := newFakeTopic(1)
	expired, denied := verdict{end: brokerError(ReasonLoginExpired)}, verdict{skip: true, end: brokerError(ReasonPermissionDenied)}
	verdicts := []verdict{expired, {}, denied, expired, denied}
	topic.judge = func(*v1.ProduceSessionRequest_Send) (v verdict) {
		v, verdicts = verdicts[0], verdicts[1:]
		return v
	}
	var tokens atomic.Int32
	token := func(ctx context.Context) (string, error) {
		if call, _ := credentials.RequestInfoFromContext(ctx); strings.HasSuffix(call.Method, "ProduceSession") {
			tokens.Add(1)
		}
		return "token", nil
	}
	address := serve(t, func(server *grpc.Server) { v1.RegisterProducerServiceServer(server, topic) }, secure)
	producer := newTestProducer(t, ProducerOptions{Brokers: []string{address}, Security: &Security{CAFile: ca, Token: token}})
	wantStored(t, sendValues(t, producer, 0, "a"), 0, 0)
	if tokens.Load() != 2 {
		t.Errorf("two streams asked for %d tokens", tokens.Load())
	}
	wantError(t, sendValues(t, producer, 0, "b")[0], ReasonPermissionDenied, Rejected)
	wantError(t, sendValues(t, producer, 0, "c")[0], ReasonOutcomeUnknown, Unknown)
	wantValues(t, topic, 0, []string{"a", "c"})
}
