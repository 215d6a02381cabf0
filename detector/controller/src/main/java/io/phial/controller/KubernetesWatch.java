package io.phial.controller;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.ListOptionsBuilder;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.ResourceDefinitionContext;
import io.fabric8.kubernetes.client.informers.SharedIndexInformer;
import io.fabric8.kubernetes.client.informers.cache.Cache;
import io.fabric8.kubernetes.client.informers.cache.ItemStore;
import io.phial.controller.Workload.CronJob;
import io.phial.controller.Workload.Job;
import io.phial.controller.Workload.Service;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Follows the cluster with informers, which keep only a small record of each object. Not
 * thread-safe.
 */
final class KubernetesWatch {
  /** An object may have 1.5 MB, and any team can make a page full of them. */
  private static final long PAGE = 10;

  private static final long CHECK_MILLIS = 5_000;
  private static final long SETTLE_MILLIS = 60_000;
  private static final long DELETED_MILLIS = 60_000;

  /** Kubernetes rejects the token of a pod that it has deleted, even while that pod still runs. */
  static final class TokenRejectedException extends IOException {
    private static final long serialVersionUID = 1;

    TokenRejectedException(Throwable cause) {
      super("Kubernetes rejects the token of this pod", cause);
    }
  }

  private final KubernetesClient client;
  private final Store<Pod> pods = new Store<>("", "Pod", Pod::of);
  private final Store<KubernetesSnapshot.Machine> machines =
      new Store<>("", "Node", KubernetesSnapshot.Machine::of);
  private final Store<KubernetesSnapshot.Namespace> namespaces;
  private final Store<Job> jobs = new Store<>("batch", "Job", Job::of);
  private final List<Store<? extends Workload>> workloads = new ArrayList<>();
  private final List<Store<?>> stores = new ArrayList<>();
  private final List<SharedIndexInformer<?>> informers = new ArrayList<>();
  private long checkedAtMillis;
  private long syncedAtMillis;
  private int checks;

  KubernetesWatch(KubernetesClient client, boolean watchesAll) {
    this.client = client;
    namespaces =
        new Store<>("", "Namespace", object -> KubernetesSnapshot.Namespace.of(object, watchesAll));
    for (String kind : List.of("Deployment", "StatefulSet", "DaemonSet")) {
      workloads.add(new Store<>("apps", kind, object -> Service.of(kind, object)));
    }
    workloads.addAll(List.of(new Store<>("batch", "CronJob", CronJob::of), jobs));
    stores.addAll(workloads);
    stores.addAll(List.of(pods, machines, namespaces));
  }

  static KubernetesClient connect(Config config) {
    // With HTTP/1.1, a timeout closes the connection. One of HTTP/2 stays in use, although TCP may
    // retransmit on it only two minutes after the network is back.
    config.setHttp2Disable(true);
    return new KubernetesClientBuilder()
        .withConfig(config)
        .withKubernetesSerialization(new LenientSerialization())
        .build();
  }

  /**
   * Returns the cluster, or null while the informers load it. Blocks.
   *
   * @throws IOException if the API server does not answer, or refuses
   */
  @Nullable KubernetesSnapshot read(long nowMillis) throws IOException {
    try {
      // A watch stays silent when the API server hangs, so ask it something.
      if (informers.isEmpty() || Math.abs(nowMillis - checkedAtMillis) >= CHECK_MILLIS) {
        check(stores.get(Math.floorMod(checks, stores.size())));
        checks++;
        checkedAtMillis = nowMillis;
      }
    } catch (KubernetesClientException e) {
      stop();
      if (e.getCode() == HttpURLConnection.HTTP_UNAUTHORIZED) {
        throw new TokenRejectedException(e);
      }
      throw new IOException(
          e.getStatus() == null
              ? "the Kubernetes API server does not answer"
              : "Kubernetes says: " + e.getStatus().getMessage(),
          e);
    }
    if (informers.stream().anyMatch(one -> one.stopped().toCompletableFuture().isDone())) {
      stop();
    }
    if (informers.isEmpty()) {
      startAll();
    }
    if (!informers.stream().allMatch(one -> one.hasSynced() && one.isWatching())) {
      return null;
    }
    syncedAtMillis = syncedAtMillis == 0 ? nowMillis : syncedAtMillis;
    return snapshot(nowMillis);
  }

  private void check(Store<?> store) {
    client
        .genericKubernetesResources(store.type)
        .inAnyNamespace()
        .list(new ListOptionsBuilder().withLimit(1L).build());
  }

  /** Each informer waits for the one before it, so that only one page is in the heap at a time. */
  private void startAll() {
    stores.forEach(store -> informers.add(informer(store)));
    CompletionStage<Void> loaded = CompletableFuture.completedFuture(null);
    for (SharedIndexInformer<?> informer : informers) {
      loaded = loaded.thenCompose(before -> informer.start());
    }
  }

  private SharedIndexInformer<?> informer(Store<?> store) {
    return client
        .genericKubernetesResources(store.type)
        .inAnyNamespace()
        .withLimit(PAGE)
        .runnableInformer(0)
        .removeNamespaceIndex()
        .itemStore(store);
  }

  /** New informers list everything again, so they miss nothing that has happened meanwhile. */
  private void stop() {
    informers.forEach(SharedIndexInformer::stop);
    informers.clear();
    syncedAtMillis = 0;
  }

  private KubernetesSnapshot snapshot(long nowMillis) {
    stores.forEach(store ->
        store.deleted.values().removeIf(one -> nowMillis - one.deletedMillis > DELETED_MILLIS));
    List<Workload> all = new ArrayList<>();
    workloads.forEach(store -> store.present().forEach(all::add));
    jobs.deleted.values().forEach(one -> all.add(one.value.deletedAt(one.deletedMillis)));
    Stream<Pod> ofDeletedJobs =
        pods.deleted.values().stream()
            .map(Cached::value)
            .filter(pod -> pod.owner().startsWith("Job "));
    return new KubernetesSnapshot(
        all,
        Stream.concat(pods.present(), ofDeletedJobs).collect(Collectors.groupingBy(Pod::owner)),
        machines.present().collect(Collectors.toMap(KubernetesSnapshot.Machine::name, one -> one)),
        namespaces
            .present()
            .collect(Collectors.toMap(KubernetesSnapshot.Namespace::name, one -> one)),
        nowMillis - syncedAtMillis >= SETTLE_MILLIS);
  }

  private record Cached<T>(T value, String version, long deletedMillis) {}

  /** The cache of one informer. The informer itself needs only each object's name and version. */
  private static final class Store<T> implements ItemStore<GenericKubernetesResource> {
    final ResourceDefinitionContext type;
    final Function<JsonView, T> reader;
    final Map<String, Cached<T>> kept = new ConcurrentHashMap<>();
    final Map<String, Cached<T>> deleted = new ConcurrentHashMap<>();

    Store(String group, String kind, Function<JsonView, T> reader) {
      this.type =
          new ResourceDefinitionContext.Builder()
              .withGroup(group)
              .withVersion("v1")
              .withKind(kind)
              .withNamespaced(!kind.matches("Node|Namespace"))
              .build();
      this.reader = reader;
    }

    Stream<T> present() {
      return kept.values().stream().map(Cached::value);
    }

    @Override
    public String getKey(GenericKubernetesResource object) {
      return Cache.metaNamespaceKeyFunc(object);
    }

    @Override
    public @Nullable GenericKubernetesResource put(String key, GenericKubernetesResource object) {
      ObjectMeta metadata = object.getMetadata();
      Map<String, Object> fields = new HashMap<>(object.getAdditionalProperties());
      fields.put("metadata", metadata);
      deleted.remove(key);
      return bare(
          key,
          kept.put(
              key,
              new Cached<>(reader.apply(JsonView.of(fields)), metadata.getResourceVersion(), 0)));
    }

    @Override
    public @Nullable GenericKubernetesResource remove(String key) {
      Cached<T> last = kept.remove(key);
      if (last != null) {
        deleted.put(key, new Cached<>(last.value, last.version, System.currentTimeMillis()));
      }
      return bare(key, last);
    }

    @Override
    public Stream<String> keySet() {
      return kept.keySet().stream();
    }

    @Override
    public Stream<GenericKubernetesResource> values() {
      return keySet().map(this::get).filter(Objects::nonNull);
    }

    @Override
    public int size() {
      return kept.size();
    }

    @Override
    public @Nullable GenericKubernetesResource get(String key) {
      return bare(key, kept.get(key));
    }

    @Override
    public boolean isFullState() {
      return false;
    }

    private @Nullable GenericKubernetesResource bare(String key, @Nullable Cached<T> one) {
      if (one == null) {
        return null;
      }
      int slash = key.indexOf('/');
      var metadata = new ObjectMeta();
      metadata.setNamespace(slash < 0 ? null : key.substring(0, slash));
      metadata.setName(key.substring(slash + 1));
      metadata.setResourceVersion(one.version);
      var bare = new GenericKubernetesResource();
      bare.setMetadata(metadata);
      return bare;
    }
  }
}
