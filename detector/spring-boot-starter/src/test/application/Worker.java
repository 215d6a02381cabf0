package worker;

import org.springframework.boot.CommandLineRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.core.task.VirtualThreadTaskExecutor;

/** Has no web server, and works until its input ends. Any input breaks its liveness. */
public record Worker(ApplicationContext context) implements CommandLineRunner {
  public static void main(String[] args) {
    var application = new SpringApplication(Worker.class, ApplicationAvailabilityBean.class);
    application.setWebApplicationType(WebApplicationType.NONE);
    application.run(args);
    throw new IllegalStateException("after run");
  }

  @Override
  public void run(String... args) throws Exception {
    if (context.getEnvironment().containsProperty("exit")) {
      System.exit(SpringApplication.exit(context, () -> 3));
    } else if (context.getEnvironment().containsProperty("plain-exit")) {
      System.exit(context.getEnvironment().getRequiredProperty("plain-exit", Integer.class));
    } else if (context.getEnvironment().containsProperty("virtual-exit")) {
      new VirtualThreadTaskExecutor().execute(() -> System.exit(1));
    }
    while (System.in.read() >= 0) {
      if (context.getEnvironment().containsProperty("exit-on-input")) {
        System.exit(0);
      }
      AvailabilityChangeEvent.publish(context, LivenessState.BROKEN);
    }
  }

  @EventListener(ApplicationReadyEvent.class)
  void onReady() {
    if (!context.getEnvironment().containsProperty("returns")) {
      throw new IllegalStateException("boom");
    }
  }
}
