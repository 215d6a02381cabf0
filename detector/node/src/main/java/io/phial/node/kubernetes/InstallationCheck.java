package io.phial.node.kubernetes;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.client.Phial;
import io.phial.client.access.Credentials;
import io.phial.client.access.GivenNodes;
import io.phial.client.access.NodeApi;
import io.phial.protocol.ClientIds;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * The program of {@code helm test}. It uses the address, the certificate and the kind of token that
 * sidecars use.
 */
public final class InstallationCheck {
  private static final String CONTROLLER = "_kubernetes/controller";

  /** The controller stays ALIVE for much longer, so that another pod can take its place. */
  private static final long CONTROLLER_SILENCE_MILLIS_MAX = 25_000;

  /** A slow test must not become a DEAD client. */
  private static final Duration GRACE = Duration.ofMinutes(5);

  private static final int READ_MILLIS = 5_000;
  private static final long RETRY_MILLIS = 250;

  private interface Step {
    /** Returns what it has seen, or throws what is missing. */
    String run() throws IOException;
  }

  private final JsonObject plan;
  private final GivenNodes nodes;
  private final Credentials credentials;
  private final Consumer<String> out;
  private final long endNanos;

  /** Takes the JSON that the chart's {@code test.yaml} passes as the only argument. */
  public InstallationCheck(String plan, Consumer<String> out) {
    this.plan = new JsonObject(plan);
    this.out = out;
    nodes = GivenNodes.parse(this.plan.getString("nodes"));
    credentials =
        Credentials.warningTo(out)
            .withSettings(
                "", this.plan.getString("tokenFile", ""), this.plan.getString("caFile", ""));
    endNanos = System.nanoTime() + Duration.ofSeconds(this.plan.getLong("seconds")).toNanos();
  }

  /** Runs in a pod, and exits with 1 if a step fails. */
  public static void main(String[] args) throws InterruptedException {
    System.exit(new InstallationCheck(args[0], System.out::println).run() ? 0 : 1);
  }

  /** Waits for each step in turn, and returns whether all have passed in time. */
  public boolean run() throws InterruptedException {
    if (!plan.getBoolean("hasAccess")) {
      out.accept("skipped: majority and heartbeat, because the nodes accept no pod's token");
      return await(() -> "a node says that it is ready: " + get("/readyz").getString("status"));
    }
    return await(this::majority)
        && heartbeat()
        && (!plan.getBoolean("hasController") || await(this::controller));
  }

  private String majority() throws IOException {
    JsonObject summary = get("/v1/summary");
    List<JsonObject> answering =
        summary.getJsonArray("nodes").stream()
            .map(JsonObject.class::cast)
            .filter(node -> node.getBoolean("answered"))
            .toList();
    int replicas = plan.getInteger("replicas");
    String count = answering.size() + " of " + replicas + " nodes work together";
    if (2 * answering.size() <= replicas) {
      throw new IOException("no majority: " + count);
    } else if (summary.getBoolean("partial")) {
      throw new IOException(count + ", but they do not cover all clients");
    }
    for (JsonObject node : answering) {
      node.getJsonArray("problems")
          .forEach(text -> out.accept("warning: " + node.getString("id") + ": " + text));
    }
    return count;
  }

  private boolean heartbeat() throws InterruptedException {
    String id = plan.getString("id");
    Phial.Builder builder = nodes.applyTo(credentials.applyTo(Phial.builder()));
    builder.id(id).nodes(nodes.beats().toArray(String[]::new));
    boolean isAlive;
    try (Phial client = builder.transport(Transport.TCP).grace(GRACE).connect()) {
      // Kubernetes may stop the pod at any time.
      Runtime.getRuntime().addShutdownHook(new Thread(client::close));
      isAlive =
          await(() -> {
            if (!client.status().registered()) {
              throw new IOException("no node accepts heartbeats: " + client.status().problem());
            }
            require(id, Verdict.ALIVE);
            return "heartbeats made " + id + " ALIVE";
          });
    }
    return isAlive
        && await(() -> {
          require(id, Verdict.LEFT);
          return "a graceful shutdown made it LEFT";
        });
  }

  private String controller() throws IOException {
    long silenceMillis = require(CONTROLLER, Verdict.ALIVE).getLong("silenceMs");
    if (silenceMillis > CONTROLLER_SILENCE_MILLIS_MAX) {
      throw new IOException("the controller has been silent for " + silenceMillis / 1_000 + " s");
    }
    return "the controller is ALIVE";
  }

  private JsonObject require(String id, Verdict wanted) throws IOException {
    JsonObject client = get("/v1/clients/" + NodeApi.encoded(id));
    String verdict = client.getString("verdict");
    if (!verdict.equals(wanted.name())) {
      throw new IOException(id + " is " + verdict + ": " + client.getString("reason"));
    }
    return client;
  }

  private boolean await(Step step) throws InterruptedException {
    while (true) {
      try {
        out.accept("ok: " + step.run());
        return true;
      } catch (IOException e) {
        if (System.nanoTime() - endNanos > 0) {
          out.accept("FAILED: " + e.getMessage());
          return false;
        }
        Thread.sleep(RETRY_MILLIS);
      }
    }
  }

  private JsonObject get(String path) throws IOException {
    NodeApi api =
        NodeApi.resolve(nodes.findApis(), credentials).stream()
            .findFirst()
            .orElseThrow(() -> new IOException("cannot resolve " + nodes));
    HttpURLConnection request = api.request(path, READ_MILLIS);
    int status;
    try {
      status = request.getResponseCode();
    } catch (IOException e) {
      throw new IOException("no node answers at " + nodes + ": " + e.getMessage(), e);
    }
    try (InputStream in = status == 200 ? request.getInputStream() : request.getErrorStream()) {
      Buffer body = Buffer.buffer(in == null ? new byte[0] : in.readAllBytes());
      if (status != 200) {
        throw new IOException(
            path + " got status " + status + ": " + ClientIds.printable(body.toString()));
      }
      return new JsonObject(body);
    }
  }
}
