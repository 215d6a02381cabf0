package io.phial.node.api;

import io.phial.core.replication.DiskState;
import io.phial.node.auth.Rights;
import io.phial.node.database.RetentionWatermarks;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.Snapshot;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a {@link BackupFormat}. It reads the next page only when the socket has taken the last one,
 * so a slow reader costs no memory. Confined to the API's event loop.
 */
public final class BackupApi {
  private static final String CONTENT_TYPE = "application/gzip";
  private static final Logger LOG = LoggerFactory.getLogger(BackupApi.class);

  /** Each backup retains a snapshot of the facts. */
  private static final int BACKUPS_MAX = 2;

  /** A disk or a reader that takes longer for one page ends the backup. */
  private static final long PAGE_SECONDS_MAX = 60;

  private static final long DISK_SECONDS_MAX = 4;

  private final Vertx vertx;
  private final String node;
  private final ReplicatedStore replicatedStore;
  private final Supplier<RetentionWatermarks> keptSince;
  private int running;

  /** Creates the endpoint. The last argument says how far the verdicts have been pruned. */
  public BackupApi(
      Vertx vertx,
      String node,
      ReplicatedStore replicatedStore,
      Supplier<RetentionWatermarks> keptSince) {
    this.vertx = vertx;
    this.node = node;
    this.replicatedStore = replicatedStore;
    this.keptSince = keptSince;
  }

  void addTo(HttpRoutes routes, HttpResponses answers) {
    routes.add("getBackup", (request, none, rights) -> take(request, rights, answers));
  }

  private void take(HttpServerRequest request, Rights rights, HttpResponses answers) {
    if (request.method().equals(HttpMethod.HEAD)) {
      answers.send(request, 200, CONTENT_TYPE, Buffer.buffer());
    } else if (running == BACKUPS_MAX) {
      answers.error(request, 503, "this node already sends " + running + " backups, try again");
    } else {
      running++;
      Context loop = vertx.getOrCreateContext();
      // Once the status is sent, the reader can no longer be told why.
      onLoop(loop, replicatedStore.latestVerdicts(1))
          .timeout(DISK_SECONDS_MAX, TimeUnit.SECONDS)
          .onComplete(
              read -> begin(loop, request, rights, answers),
              cause -> {
                running--;
                answers.error(request, 503, "this node cannot read its disk; ask another node");
              });
    }
  }

  private void begin(
      Context loop, HttpServerRequest request, Rights rights, HttpResponses answers) {
    AdminApi.audit(request, rights, "takes a backup");
    HttpServerResponse response = answers.head(request, 200, CONTENT_TYPE).setChunked(true);
    onLoop(loop, Snapshot.of(replicatedStore))
        .compose(snapshot -> send(loop, snapshot, response))
        .andThen(sent -> running--)
        .compose(last -> response.end(Buffer.buffer(last)))
        .onFailure(cause -> fail(request, cause));
  }

  private static <T> Future<T> onLoop(Context loop, Future<T> result) {
    return Future.fromCompletionStage(result.toCompletionStage(), loop)
        .timeout(PAGE_SECONDS_MAX, TimeUnit.SECONDS);
  }

  /** Sends all but the last piece, and returns that. */
  private Future<byte[]> send(Context loop, Snapshot snapshot, HttpServerResponse response) {
    DiskState state = snapshot.state();
    var header =
        new BackupFormat.Header(
            BackupFormat.VERSION,
            node,
            replicatedStore.epochMillis(),
            keptSince.get().allMillis(),
            keptSince.get().byTenant(),
            snapshot.isPartial(),
            state.clock(),
            state.runningMillis(),
            state.held(),
            state.expired());
    return loop.executeBlocking(() -> new BackupFormat.Writer(header), false)
        .compose(file -> new Pages(loop, snapshot, file, response).send());
  }

  private void fail(HttpServerRequest request, Throwable cause) {
    LOG.warn("a backup has failed: {}", cause.toString());
    // The status may be on its way, so only a broken connection can tell the reader.
    request.connection().close();
  }

  private record Pages(
      Context loop, Snapshot snapshot, BackupFormat.Writer file, HttpServerResponse response) {
    Future<byte[]> send() {
      Promise<byte[]> last = Promise.promise();
      sendRest(last);
      return last.future().eventually(() -> loop.executeBlocking(this::close, false));
    }

    private void sendRest(Promise<byte[]> last) {
      if (!snapshot.hasNext()) {
        loop.executeBlocking(file::last, false).onComplete(last);
        return;
      }
      onLoop(loop, snapshot.next())
          .compose(rows -> loop.executeBlocking(() -> Buffer.buffer(file.next(rows)), false))
          .compose(piece -> onLoop(loop, response.write(piece)))
          .onComplete(written -> sendRest(last), last::fail);
    }

    private boolean close() throws IOException {
      file.close();
      return true;
    }
  }
}
