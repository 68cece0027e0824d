package io.catamaran.client;

import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * Verifies the certificate of a broker whose name has an underscore. Java rejects such a name before it compares it.
 * So Java verifies the chain, and this class compares the name with the certificate's DNS names.
 */
final class NameCheck extends X509ExtendedTrustManager {
  private static final Integer DNS_NAME = 2; // the type in getSubjectAlternativeNames

  private final X509TrustManager authorities;
  private final String name;

  private NameCheck(X509TrustManager authorities, String name) {
    this.authorities = authorities;
    this.name = name;
  }

  /** The same credentials, for a broker that must have this name. gRPC must have accepted {@code files}. */
  static ChannelCredentials addTo(TlsChannelCredentials files, String name) {
    try {
      TlsChannelCredentials.Builder tls = TlsChannelCredentials.newBuilder()
          .trustManager(new NameCheck(authorities(files.getRootCertificates()), name));
      if (files.getPrivateKey() != null) {
        tls.keyManager(
            new ByteArrayInputStream(files.getCertificateChain()), new ByteArrayInputStream(files.getPrivateKey()));
      }
      return tls.build();
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalArgumentException("the TLS files can't be used: " + e.getMessage(), e);
    }
  }

  /** {@code pem} is null for those of the Java runtime. */
  private static X509TrustManager authorities(byte[] pem) throws IOException, GeneralSecurityException {
    KeyStore store = null;
    if (pem != null) {
      store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      CertificateFactory parser = CertificateFactory.getInstance("X.509");
      for (Certificate certificate : parser.generateCertificates(new ByteArrayInputStream(pem))) {
        store.setCertificateEntry(Integer.toString(store.size()), certificate);
      }
    }
    TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return (X509TrustManager) factory.getTrustManagers()[0];
  }

  /** A wildcard stands for exactly the first label, and not directly below a top-level domain. */
  static boolean matches(String pattern, String name) {
    if (!pattern.startsWith("*.")) return pattern.equalsIgnoreCase(name);
    int dot = name.indexOf('.');
    return dot > 0 && pattern.indexOf('.', 2) > 0 && pattern.substring(1).equalsIgnoreCase(name.substring(dot));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
    authorities.checkServerTrusted(chain, authType);
    Collection<List<?>> names = chain[0].getSubjectAlternativeNames();
    if (names == null
        || names.stream().noneMatch(entry -> DNS_NAME.equals(entry.get(0)) && matches((String) entry.get(1), name))) {
      throw new CertificateException("The broker's certificate doesn't have the DNS name " + name + ".");
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    checkServerTrusted(chain, authType);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket) throws CertificateException {
    checkServerTrusted(chain, authType);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
    throw new CertificateException("This trust manager is only for clients.");
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    checkClientTrusted(chain, authType);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket) throws CertificateException {
    checkClientTrusted(chain, authType);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return authorities.getAcceptedIssuers();
  }
}
