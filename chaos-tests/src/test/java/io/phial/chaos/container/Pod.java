package io.phial.chaos.container;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.model.Capability;
import com.github.dockerjava.api.model.HostConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.testcontainers.containers.BindMode;
import org.testcontainers.containers.GenericContainer;

/**
 * Creates the containers of a rendered pod as the kubelet would: command, arguments, environment
 * with the downward API, mounted files, and security context.
 *
 * @param files a directory for the mounted files of this pod
 */
record Pod(Manifests manifests, String name, String address, Path files) {

  /** Returns a container that is ready to start. The caller chooses its network. */
  GenericContainer<?> container(JsonNode spec) throws IOException {
    GenericContainer<?> container = Engine.container(spec.path("image").asText());
    for (JsonNode entry : spec.path("env")) {
      String value = entry.has("value") ? entry.get("value").asText() : field(entry);
      container.addEnv(
          Manifests.name(entry), value.replace("$(POD_NAMESPACE)", PodTokens.NAMESPACE));
    }
    Map<String, String> emptyDirs = mount(spec, container);
    return container.withCreateContainerCmdModifier(create -> {
      if (spec.has("command")) {
        create.withEntrypoint(Manifests.strings(spec.get("command")));
      }
      create.withCmd(Manifests.strings(spec.path("args")));
      create.getHostConfig().withTmpFs(emptyDirs);
      restrict(spec, create);
    });
  }

  /** Resolves a downward API field. Test pods have no labels. */
  private String field(JsonNode entry) {
    return switch (entry.at("/valueFrom/fieldRef/fieldPath").asText().replaceFirst("\\[.*", "")) {
      case "metadata.labels" -> "";
      case "metadata.namespace" -> PodTokens.NAMESPACE;
      case "status.podIP" -> address;
      default -> name;
    };
  }

  /** Mounts files, and returns the options of each empty directory by path. */
  private Map<String, String> mount(JsonNode spec, GenericContainer<?> container)
      throws IOException {
    Map<String, String> emptyDirs = new HashMap<>();
    for (JsonNode mount : spec.path("volumeMounts")) {
      JsonNode volume = Manifests.named(manifests.pod().path("volumes"), Manifests.name(mount));
      String path = mount.path("mountPath").asText();
      Map<String, String> content = manifests.filesOf(volume);
      if (content.isEmpty()) {
        // Over a directory of the image, the runtime replaces the mode with that directory's.
        String user = manifests.pod().at("/securityContext/runAsUser").asText("0");
        emptyDirs.put(path, "rw,exec,mode=1777,uid=" + user);
        continue;
      }
      Path directory = Files.createDirectories(files.resolve(Manifests.name(mount)));
      for (Map.Entry<String, String> file : content.entrySet()) {
        Files.writeString(directory.resolve(file.getKey()), file.getValue());
      }
      container.withFileSystemBind(directory.toString(), path, BindMode.READ_ONLY);
    }
    return emptyDirs;
  }

  private void restrict(JsonNode spec, CreateContainerCmd create) {
    JsonNode own = spec.path("securityContext");
    JsonNode all = manifests.pod().path("securityContext");
    String user = (own.has("runAsUser") ? own : all).path("runAsUser").asText();
    if (!user.isEmpty()) {
      create.withUser(user + ":" + all.path("runAsGroup").asText(user));
    }
    HostConfig host = create.getHostConfig();
    host.withReadonlyRootfs(own.path("readOnlyRootFilesystem").asBoolean());
    if (!own.path("allowPrivilegeEscalation").asBoolean(true)) {
      host.withSecurityOpts(List.of("no-new-privileges"));
    }
    List<String> dropped = Manifests.strings(own.at("/capabilities/drop"));
    host.withCapDrop(dropped.stream().map(Capability::valueOf).toArray(Capability[]::new));
    String memory = spec.at("/resources/limits/memory").asText("0");
    host.withMemory(
        Long.parseLong(memory.replaceAll("[MG]i", "")) << (memory.endsWith("Gi") ? 30 : 20));
  }
}
