import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.*;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import javax.net.ssl.*;
import javax.security.auth.x500.X500Principal;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;

/** Answers each line of the input, whose fields are separated by tabs, with one line. */
public class KeyStores {
  public static void main(String[] args) throws Exception {
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line; (line = input.readLine()) != null; ) {
      String[] fields = line.split("\t", -1);
      System.out.println(switch (fields[0]) {
        case "name" -> HexFormat.of().formatHex(
            new X500Principal(HexFormat.of().parseHex(fields[1])).getName().getBytes(StandardCharsets.UTF_8));
        case "suites" -> String.join(",", SSLContext.getDefault().getSupportedSSLParameters().getCipherSuites());
        default -> outcome(fields);
      });
    }
  }

  /** What a server with these settings shows and trusts, and whether it lets in a client with the same chain. */
  static String outcome(String[] fields) {
    var settings = new HashMap<String, String>();
    for (int i = 1; i < fields.length; i += 2) settings.put(fields[i], fields[i + 1]);
    try (var factory = new DefaultSslEngineFactory()) {
      factory.configure(new ConfigDef().withClientSslSupport().parse(settings));
      var trust = TrustManagerFactory.getInstance("PKIX");
      trust.init(factory.truststore());
      var manager = (X509TrustManager) trust.getTrustManagers()[0];
      var trusted = manager.getAcceptedIssuers();
      if (trusted.length == 0) return "refused";
      var anyServer = SSLContext.getInstance("TLS");
      anyServer.init(null, new TrustManager[] {new AnyServer()}, null);
      var shown = handshake(factory.sslContext(), anyServer).getLocalCertificates();
      return "shows " + String.join(" ", names(shown).toList())
          + ", trusts " + String.join(" ", names(trusted).sorted().toList())
          + ", lets in " + user(manager, Arrays.copyOf(shown, shown.length, X509Certificate[].class));
    } catch (Exception refusal) {
      return "refused";
    }
  }

  static String user(X509TrustManager manager, X509Certificate[] chain) {
    try {
      manager.checkClientTrusted(chain, "UNKNOWN");
      return chain[0].getSubjectX500Principal().getName();
    } catch (Exception refusal) {
      return "nobody";
    }
  }

  static Stream<String> names(Certificate[] certificates) {
    return Stream.of(certificates).map(one -> ((X509Certificate) one).getSubjectX500Principal().getName());
  }

  /** Returns the session of the server. */
  static SSLSession handshake(SSLContext server, SSLContext client) throws Exception {
    var address = InetAddress.getLoopbackAddress();
    try (var listener = server.getServerSocketFactory().createServerSocket(0, 1, address);
        var outgoing = client.getSocketFactory().createSocket(address, listener.getLocalPort());
        var incoming = (SSLSocket) listener.accept()) {
      new Thread(new FutureTask<>(() -> outgoing.getInputStream().read())).start();
      incoming.startHandshake();
      return incoming.getSession();
    }
  }

  static class AnyServer implements X509TrustManager {
    public void checkClientTrusted(X509Certificate[] chain, String type) {}

    public void checkServerTrusted(X509Certificate[] chain, String type) {}

    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
