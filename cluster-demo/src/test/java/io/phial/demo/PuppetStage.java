package io.phial.demo;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A fake stage that replays scripted events after each fault and returns scripted API responses.
 * Only faults advance its clock.
 */
final class PuppetStage implements Stage {
  static final String FLEET_UDP = "fleet-udp-0000";
  static final String FLEET_TCP = "fleet-tcp-0000";

  private final VerdictLog verdicts = new VerdictLog();
  private final HealthBook health = new HealthBook();
  private final Map<String, Consumer<PuppetStage>> recordings = new HashMap<>();
  private final Map<String, Map<String, String>> nodeStates = new TreeMap<>();
  private final Map<String, Long> incarnations = new TreeMap<>();
  private final Map<String, ClientRow> rows = new TreeMap<>();
  private final TreeSet<String> up = new TreeSet<>();
  private final List<String> faults = new ArrayList<>();
  private long nowMillis = 1_000;
  private long beats = 100;
  private @Nullable Integer exitCode = 143;

  PuppetStage() {
    for (String id : nodeIds()) {
      incarnations.put(id, 1L);
      nodeStates.put(id, new TreeMap<>());
      nodeIds().forEach(other -> nodeStates.get(id).put(other, "ALIVE"));
    }
  }

  /** Scripts the response to a fault, such as {@code kill n3}. */
  void after(String fault, Consumer<PuppetStage> recording) {
    recordings.put(fault, recording);
  }

  /** Emits an observer's event at this offset from the last fault. */
  void line(String observer, long afterMillis, String kind, String id, String from, String to) {
    long at = nowMillis + afterMillis;
    verdicts.add(
        Sighting.now(observer, new VerdictEvent(at, kind, id, from, to, "recorded", 4, "")));
    if (kind.equals(VerdictEvent.NODE)) {
      nodeStates.get(observer).put(id, to);
    } else {
      client(id, to, rows.containsKey(id) ? rows.get(id).home() : "n1");
    }
  }

  /** Sets how every node lists the client. */
  void client(String id, String verdict, String home) {
    rows.put(id, new ClientRow(id, verdict, home, beats, "recorded"));
  }

  void forgetClient(String id) {
    rows.remove(id);
  }

  void incarnation(String node, long incarnation) {
    incarnations.put(node, incarnation);
  }

  void exitCode(@Nullable Integer code) {
    exitCode = code;
  }

  /** Returns the injected faults in order. */
  List<String> faults() {
    return faults;
  }

  private long fault(String name) {
    nowMillis += 10_000;
    beats += 10;
    rows.replaceAll((id, r) -> new ClientRow(id, r.verdict(), r.home(), beats, r.reason()));
    faults.add(name);
    recordings.getOrDefault(name, stage -> {}).accept(this);
    return nowMillis;
  }

  List<String> nodeIds() {
    return List.of("n1", "n2", "n3");
  }

  @Override
  public List<String> nodesUp() {
    return List.copyOf(up);
  }

  @Override
  public void startNodes() {
    up.addAll(nodeIds());
  }

  @Override
  public List<String> startFleet() {
    client(FLEET_UDP, "ALIVE", "n1");
    client(FLEET_TCP, "ALIVE", "n2");
    return List.of(FLEET_UDP, FLEET_TCP);
  }

  @Override
  public Map<Role, String> startClients(String seedNode) {
    Stream.of(Role.values()).forEach(role -> client(role.name(), "ALIVE", seedNode));
    return Stream.of(Role.values()).collect(Collectors.toMap(role -> role, Role::name));
  }

  @Override
  public VerdictLog verdicts() {
    return verdicts;
  }

  @Override
  public HealthBook health() {
    return health;
  }

  @Override
  public Optional<NodesView> nodes(String observer) {
    List<NodesView.Row> all = new ArrayList<>();
    nodeStates
        .get(observer)
        .forEach((id, state) -> all.add(new NodesView.Row(id, state, incarnations.get(id), 1, "")));
    return Optional.of(new NodesView(observer, 7, true, all));
  }

  @Override
  public Optional<Map<String, ClientRow>> clients(String observer) {
    return Optional.of(new LinkedHashMap<>(rows));
  }

  @Override
  public Optional<ClientRow> client(String observer, String id) {
    return Optional.ofNullable(rows.get(id));
  }

  @Override
  public long act(Action action, String id) {
    String kind = nodeIds().contains(id) ? VerdictEvent.NODE : VerdictEvent.CLIENT;
    if (action != Action.PAUSE && action != Action.RESUME) {
      up.remove(id);
      health.ill(kind, id, nowMillis);
    }
    long at = fault(action.name().toLowerCase(Locale.ROOT) + " " + id);
    if (action == Action.RESUME && kind.equals(VerdictEvent.NODE)) {
      up.add(id);
      health.well(kind, id, at);
    }
    return at;
  }

  @Override
  public Optional<Integer> awaitExit(String id, Duration limit) {
    return Optional.ofNullable(exitCode);
  }

  @Override
  public void restartNode(String id) {
    up.add(id);
    fault("restart " + id);
    health.well(VerdictEvent.NODE, id, nowMillis);
  }

  @Override
  public long oddLines() {
    return 0;
  }

  @Override
  public Map<String, Long> datagrams() {
    return Map.of("relayed", 10L);
  }

  @Override
  public long nowMillis() {
    return nowMillis;
  }
}
