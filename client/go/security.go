package catamaran

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
)

const clientIDDefault = "catamaran-go"

var visibleASCII = regexp.MustCompile(`^[!-~]+$`)

// Security says how a client encrypts its connections and logs in. Any Security turns TLS on: an empty one trusts the
// system's authorities and doesn't log in. The files are PEM. They are read again for each new connection, so they can
// be replaced.
type Security struct {
	CAFile     string // The authorities of the brokers' certificates. Empty: the system's.
	ServerName string // The name that the brokers' certificates must have. Empty: the host of each broker's address.

	CertificateFile string // The client's own certificate, to log in with.
	KeyFile         string // Its key.

	User     string
	Password string `json:"-"`

	// Token is used instead of a password, and returns a token that is valid now. It's called for each call and each new
	// stream, on any goroutine, so it should keep a token until that is about to expire. An error is retried, with the reason
	// LOGIN_EXPIRED.
	Token func(context.Context) (string, error) `json:"-"`
}

// String leaves out the password.
func (s Security) String() string {
	return fmt.Sprintf("{CAFile:%s ServerName:%s CertificateFile:%s KeyFile:%s User:%s}",
		s.CAFile, s.ServerName, s.CertificateFile, s.KeyFile, s.User)
}

// GoString leaves out the password.
func (s Security) GoString() string { return "catamaran.Security" + s.String() }

// identityOptions returns the options of connections that say who the client is. Without security, they have no TLS. They
// add their bytes to `received`.
func identityOptions(clientID string, security *Security, received *atomic.Int64) ([]grpc.DialOption, error) {
	if clientID == "" {
		clientID = clientIDDefault
	}
	if !visibleASCII.MatchString(clientID) || len(clientID) > 64 {
		return nil, invalid("client_id", fmt.Sprintf("%q isn't a valid ClientID. Use up to 64 visible ASCII characters.", clientID))
	}
	options := []grpc.DialOption{grpc.WithPerRPCCredentials(fixedMetadata{"catamaran-client-id": clientID})}
	if security == nil {
		return append(options, grpc.WithTransportCredentials(metered{insecure.NewCredentials(), received})), nil
	}
	s := *security
	if err := s.check(); err != nil {
		return nil, invalid("security", fmt.Sprintf("Security isn't valid: %v.", err))
	}
	options = append(options, grpc.WithTransportCredentials(metered{handshaker{credentials.NewTLS(nil), &s}, received}))
	if s.ServerName != "" {
		options = append(options, grpc.WithAuthority(s.ServerName))
	}
	if s.Password != "" || s.Token != nil {
		options = append(options, grpc.WithPerRPCCredentials(login{&s}))
	}
	return options, nil
}

func (s *Security) check() error {
	switch {
	case (s.CertificateFile == "") != (s.KeyFile == ""):
		return errors.New("set both CertificateFile and KeyFile, or neither")
	case (s.User == "") != (s.Password == ""):
		return errors.New("set both User and Password, or neither")
	case strings.Contains(s.User, ":"):
		return errors.New("a User that logs in with a password can't have a colon")
	case s.Password != "" && s.Token != nil:
		return errors.New("set Password or Token, not both")
	}
	_, err := s.readFiles()
	return err
}

func (s *Security) readFiles() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if s.CAFile != "" {
		content, err := os.ReadFile(s.CAFile)
		if err != nil {
			return nil, err
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(content) {
			return nil, fmt.Errorf("%s has no PEM certificate", s.CAFile)
		}
	}
	if s.CertificateFile != "" {
		own, err := tls.LoadX509KeyPair(s.CertificateFile, s.KeyFile)
		if err != nil {
			return nil, fmt.Errorf("%s and %s can't be used: %w", s.CertificateFile, s.KeyFile, err)
		}
		config.Certificates = []tls.Certificate{own}
	}
	return config, nil
}

// handshaker starts TLS with the current content of the files.
type handshaker struct {
	credentials.TransportCredentials
	security *Security
}

func (h handshaker) Clone() credentials.TransportCredentials { return h }

func (h handshaker) ClientHandshake(ctx context.Context, name string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	config, err := h.security.readFiles()
	if err != nil {
		return nil, nil, err
	}
	// The login ends with the certificate, and only a new connection can show the next one.
	for _, own := range config.Certificates {
		if own.Leaf != nil && own.Leaf.NotAfter.After(time.Now()) {
			_ = raw.SetReadDeadline(own.Leaf.NotAfter) // Fails only if the handshake does, too.
		}
	}
	return credentials.NewTLS(config).ClientHandshake(ctx, name, raw)
}

// login adds the password or a token to each call. gRPC reports its errors without a status as UNAUTHENTICATED.
type login struct{ security *Security }

func (login) RequireTransportSecurity() bool { return true }

func (l login) GetRequestMetadata(ctx context.Context, _ ...string) (map[string]string, error) {
	s := l.security
	if s.Token == nil {
		return map[string]string{"authorization": "Basic " + base64.StdEncoding.EncodeToString([]byte(s.User+":"+s.Password))}, nil
	}
	token, err := s.Token(ctx)
	if err != nil {
		// Not wrapped: gRPC would take the status of the callback's own call for the broker's.
		failure := status.Newf(codes.Unauthenticated, "The token callback failed: %v", err)
		if failure, err = failure.WithDetails(&errdetails.ErrorInfo{Reason: ReasonLoginExpired}); err != nil {
			return nil, err
		}
		return nil, failure.Err()
	}
	if token = strings.TrimSpace(token); !visibleASCII.MatchString(token) {
		return nil, errors.New("the token is empty, or has characters other than visible ASCII")
	}
	return map[string]string{"authorization": "Bearer " + token}, nil
}

// fixedMetadata is added to each call of a connection.
type fixedMetadata map[string]string

func (fixedMetadata) RequireTransportSecurity() bool { return false }

func (m fixedMetadata) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return m, nil
}
