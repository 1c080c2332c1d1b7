package greeter;

import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.core.env.Environment;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Greets with what stands in the key/value store, and says where other services are. */
@SpringBootApplication
@RestController
@RefreshScope
public class Greeter {
  record User(String name, boolean admin) {}

  record Settings(
      List<String> admins,
      List<User> users,
      List<String> rules,
      String password,
      Integer timeout,
      List<String> allowed,
      Map<String, String> paths) {}

  private final DiscoveryClient services;
  private final Environment environment;

  @Value("${greeting:none}")
  private String greeting;

  Greeter(DiscoveryClient services, Environment environment) {
    this.environment = environment;
    this.services = services;
  }

  @GetMapping("/greeting")
  String greeting() {
    return greeting;
  }

  @GetMapping("/settings")
  Settings settings(@RequestParam("of") String prefix) {
    return Binder.get(environment).bindOrCreate(prefix, Settings.class);
  }

  @GetMapping("/instances")
  List<String> instances(@RequestParam("of") String name) {
    return services.getInstances(name).stream().map(each -> each.getUri().toString()).toList();
  }

  public static void main(String[] arguments) {
    SpringApplication.run(Greeter.class, arguments);
  }
}
