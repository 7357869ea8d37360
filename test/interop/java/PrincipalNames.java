import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.StringJoiner;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/** Reads lines of rules and names, URL-encoded and separated by spaces, and prints the users that Kafka makes of them. */
public class PrincipalNames {
    public static void main(String[] args) {
        new BufferedReader(new InputStreamReader(System.in)).lines().forEach(line -> {
            String[] fields = line.split(" ", -1);
            StringJoiner users = new StringJoiner(" ");
            for (int at = 1; at < fields.length; at++) users.add(user(decoded(fields[0]), decoded(fields[at])));
            System.out.println(users);
        });
    }

    private static String decoded(String text) {
        return URLDecoder.decode(text, StandardCharsets.UTF_8);
    }

    private static String user(String rules, String name) {
        try {
            String user = SslPrincipalMapper.fromRules(rules).getName(name);
            return "User:" + URLEncoder.encode(user, StandardCharsets.UTF_8).replace("+", "%20");
        } catch (SslPrincipalMapper.NoMatchingRule none) {
            return "none";
        } catch (Exception invalid) {
            return "invalid";
        }
    }
}
