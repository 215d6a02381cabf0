package io.phial.node.probe;

import io.netty.util.NetUtil;
import io.phial.core.replication.Row;
import io.phial.node.admin.Expectations;
import io.phial.node.config.Expectation;
import io.phial.node.config.ProbeTarget;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.RowJsonParser;
import io.phial.node.replication.StorageQuota;
import io.vertx.core.json.JsonObject;
import java.net.InetAddress;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The addresses that each probe's host name had when it was first looked up. They tell whether the
 * operator meant a public site or a private one, whatever its name server answers later. Each is a
 * fact, so it outlasts a takeover and a restart. It ends with the probe, or when that gets another
 * host. Thread-safe; no method blocks.
 */
public final class PinnedAddresses {
  /** The kind of the facts. */
  public static final String KIND = "probe-addresses";

  private final ReplicatedStore replicatedStore;
  private final Expectations table;

  /** Creates the table. */
  public PinnedAddresses(ReplicatedStore replicatedStore, Expectations table) {
    this.replicatedStore = replicatedStore;
    this.table = table;
  }

  /** Returns what takes a probe's present addresses, and returns its pinned ones. */
  public UnaryOperator<List<InetAddress>> of(String id, ProbeTarget target) {
    String host = target.url().bareHost();
    return NetUtil.createByteArrayFromIpAddressString(host) != null
        ? UnaryOperator.identity()
        : present -> pin(id, host, present);
  }

  private synchronized List<InetAddress> pin(String id, String host, List<InetAddress> present) {
    // A probe may be forgotten and added again before its owner has removed the fact.
    Row declaration = replicatedStore.present(StorageQuota.EXPECTATION, id);
    String probe = host + " " + (declaration == null ? 0 : declaration.generation());
    Row fact = replicatedStore.present(KIND, id);
    List<InetAddress> pinned =
        fact == null ? null : RowJsonParser.read(fact, it -> read(it, probe));
    if (fact != null && pinned != null) {
      if (fact.generation() != fact.clock() && !table.mayBeOutdated()) {
        replicatedStore.declare(fact.text());
      }
      return pinned;
    }
    if (isDeclared(id, host)) {
      List<String> addresses =
          present.stream().limit(Dialer.ADDRESSES_MAX).map(NetUtil::toAddressString).toList();
      write(id, JsonObject.of("probe", probe, "addresses", addresses).encode());
    }
    return present;
  }

  /**
   * A node that has just started may lack the fact. Its own then gets a generation that loses to
   * any that it has not seen, and {@link #pin} declares it properly once the node has caught up.
   */
  private void write(String id, String details) {
    var text = new Row.Text(KIND, id, "", details);
    if (table.mayBeOutdated()) {
      Row seen = replicatedStore.fact(KIND, id);
      replicatedStore.write(
          text, seen == null ? 1 : seen.generation() + 1, replicatedStore.clock());
    } else {
      replicatedStore.declare(text);
    }
  }

  private boolean isDeclared(String id, String host) {
    Expectation one = table.all().get(id);
    return one != null && one.probe() != null && one.probe().url().bareHost().equals(host);
  }

  private static @Nullable List<InetAddress> read(JsonObject fields, String probe) {
    return probe.equals(fields.getString("probe"))
        ? fields.getJsonArray("addresses").stream()
            .map(it -> InetAddress.ofLiteral(it.toString()))
            .toList()
        : null;
  }
}
