package io.phial.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.phial.testkit.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class BehindNginxTest {
  private static final Path NGINX = Path.of("/usr/sbin/nginx");

  private static final String SETTINGS =
      """
      daemon off; master_process off; pid pid; events {}
      http {
        access_log off; root .;
        client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t;
        scgi_temp_path t;
        ssl_certificate cert; ssl_certificate_key key;
        server { listen 127.0.0.1:PORT ssl; return 404; }
        server {
          listen 127.0.0.1:PORT ssl; server_name shop;
          location = /moved { absolute_redirect off; return 302 /large; }
          location = /slow { limit_rate 200; try_files /large =500; }
          location = /backend { proxy_pass http://unix:missing; }
        }
      }
      """;

  @Test
  void shouldCheckOverTlsWithAnyCertificate(@TempDir Path dir) throws Exception {
    assumeTrue(Files.isExecutable(NGINX), "install nginx-light");
    int port = Ports.freePort();
    Files.writeString(dir.resolve("large"), "x".repeat(5_000_000));
    Files.writeString(dir.resolve("nginx.conf"), SETTINGS.replace("PORT", "" + port));
    String openssl =
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=other -keyout key -out cert";
    assertThat(start(dir, openssl.split(" ", -1)).waitFor()).isZero();
    Process nginx =
        start(dir, NGINX.toString(), "-p", dir + "/", "-c", "nginx.conf", "-e", "stderr");
    try {
      while (look(port, "/", 20).startsWith("nothing is listening")) {
        assertThat(nginx.isAlive()).as(Files.readString(dir.resolve("log"))).isTrue();
        LockSupport.parkNanos(20_000_000);
      }
      assertThat(look(port, "/large", 20)).endsWith("answers 404");
      assertThat(look(port, "/large", 20, "Host: shop")).endsWith("answers 200");
      assertThat(look(port, "/moved", 20, "Host: shop")).endsWith("answers 200");
      assertThat(look(port, "/backend", 20, "Host: shop")).endsWith("answers 502");
      assertThat(look(port, "/slow", 2, "Host: shop")).endsWith("within 2s");
    } finally {
      nginx.destroyForcibly().waitFor();
    }
  }

  private static Process start(Path dir, String... command) throws Exception {
    return new ProcessBuilder(command)
        .directory(dir.toFile())
        .redirectErrorStream(true)
        .redirectOutput(dir.resolve("log").toFile())
        .start();
  }

  private static String look(int port, String path, int seconds, String... headers) {
    var probe = new PodProbe("127.0.0.1", true, List.of(headers));
    return new PortWatch(port, path, Duration.ofSeconds(seconds), true, probe).look().detail();
  }
}
