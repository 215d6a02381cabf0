import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;

/** Runs members beside a WebFlux server, which has a Netty of its own. */
@EnableAutoConfiguration
public class InBoot {
  public static void main(String[] args) throws Exception {
    String[] options = {"--server.address=127.0.0.1", "--server.port=0", "--logging.level.root=error"};
    try (var application = SpringApplication.run(InBoot.class, options)) {
      Peers.main(args);
    }
  }
}
