package shop;

import io.micrometer.core.instrument.MeterRegistry;
import io.phial.client.watch.ClientChange;
import java.nio.file.Files;
import java.nio.file.Path;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.event.EventListener;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

@SpringBootApplication
@RestController
public class Shop {
  @Autowired MeterRegistry registry;

  public static void main(String[] args) {
    var context = SpringApplication.run(Shop.class, args);
    System.out.println("port=" + context.getEnvironment().getProperty("local.server.port") + ";");
  }

  @GetMapping("/block")
  String block(@RequestParam("until") String file) throws InterruptedException {
    System.out.println("blocked until " + file);
    while (!Files.exists(Path.of(file))) {
      Thread.sleep(50);
    }
    return "done";
  }

  @GetMapping("/meters")
  String meters() {
    return registry.getMeters().stream().map(meter -> meter.getId()).toList().toString();
  }

  @EventListener
  void on(ClientChange change) {
    System.out.println("event " + change.to() + " " + change.id());
  }
}
