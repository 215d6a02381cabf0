package io.phial.membership;

import io.phial.Endpoint;
import io.phial.membership.net.DuplicateIdException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** A member that has joined: its gossip, its list, and the thread of its handlers. */
final class LocalMember implements Membership {
  private static final long POLL_MILLIS = 50;
  private static final long WATCH_MILLIS = 500;
  private static final int NAMED_MAX = 10;
  private static final String CLOSED = "this member is closed";

  /** For rare results. A handler may wait for one, and the common pool may be busy. */
  private static final Executor NEW_THREAD =
      task -> new Thread(task, "phial-membership-result").start();

  private final MembershipOptions options;
  private final Joiner.Joined gossip;
  private final MemberList list;

  /** For the handlers' own thread. It holds at most one task for each handler. */
  private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();

  private final Executor handlers;
  private final AtomicBoolean isClosing = new AtomicBoolean();
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private final Set<Consumer<String>> unanswered = ConcurrentHashMap.newKeySet();

  private LocalMember(MembershipOptions options, Joiner.Joined gossip) {
    this.options = options;
    this.gossip = gossip;
    this.list = gossip.list();
    this.handlers = Objects.requireNonNullElse(options.getExecutor(), tasks::add);
  }

  /** Always completes the result. Whoever completes it sooner ends the join. */
  static void join(MembershipOptions options, CompletableFuture<Membership> result) {
    // Looking up names and creating a Vert.x both block.
    new Thread(() -> start(options, result), "phial-membership-join").start();
  }

  private static void start(MembershipOptions options, CompletableFuture<Membership> result) {
    try {
      LocalMember member = new LocalMember(options, new Joiner(options, result::isDone).join());
      new Thread(member::serve, "phial-membership-handlers").start();
      if (!result.complete(member)) {
        var _ = member.close();
      }
    } catch (Throwable e) {
      result.completeExceptionally(explain(e));
    }
  }

  /** Runs handlers and watches gossip. A full heap could end an executor's thread for good. */
  private void serve() {
    while (!closed.isDone()) {
      try {
        Runnable task = tasks.poll(WATCH_MILLIS, TimeUnit.MILLISECONDS);
        if (task != null) {
          task.run();
        }
        if (list.hasStopped(System.nanoTime())) {
          unanswered.forEach(fail -> fail.accept(MemberList.STOPPED));
          list.tellIfStopped(System.nanoTime());
        }
      } catch (Error | RuntimeException | InterruptedException e) {
        // The watch is needed most when memory is back. Only closing ends it.
      }
    }
  }

  private static Throwable explain(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof LinkageError) {
        return new JoinException(
            "phial-membership needs Vert.x 5.1 or later and Netty 4.2; beside other versions, use phial-membership-shaded: "
                + cause,
            cause);
      } else if (cause instanceof DuplicateIdException) {
        return new JoinException(String.valueOf(cause.getMessage()));
      } else if (cause instanceof JoinException) {
        return cause;
      }
    }
    return new JoinException("cannot join: " + failure, failure);
  }

  @Override
  public Member self() {
    return list.self();
  }

  @Override
  public List<Member> members() {
    return list.members();
  }

  @Override
  public Optional<Member> ownerOf(String key, Predicate<Member> isCandidate) {
    return list.ownerOf(key, isCandidate);
  }

  @Override
  public Subscription listen(Consumer<MemberEvent> handler) {
    return list.listen(handlers, handler);
  }

  @Override
  public LocalStatus status() {
    return list.status();
  }

  @Override
  public Subscription listenToStatus(Consumer<LocalStatus> handler) {
    return list.listenToStatus(handlers, handler);
  }

  @Override
  public void updateMetadata(Map<String, String> metadata) {
    Map<String, String> checked = new MembershipOptions().setMetadata(metadata).getMetadata();
    if (!isClosing.get()) {
      gossip.loop().announce(now -> now.withMetadata(checked));
    }
  }

  @Override
  public void updateKeys(String primary, String... accepted) {
    gossip.keys().ring(new MembershipOptions().setKey(primary, accepted).keys());
  }

  @Override
  public CompletableFuture<Boolean> remove(String id) {
    return ask(result ->
        gossip
            .loop()
            .declareGone(id, "the application has removed it")
            .onSuccess(result::complete));
  }

  @Override
  public CompletableFuture<Void> addSeed(String seed) {
    Endpoint address = options.parse("seed", seed);
    gossip.seeds().add(address);
    long endNanos = System.nanoTime() + options.getJoinTimeout().toNanos();
    return ask(result -> awaitSeed(address, endNanos, result));
  }

  private void awaitSeed(Endpoint seed, long endNanos, CompletableFuture<Void> result) {
    List<InetSocketAddress> addresses =
        gossip.seeds().addressesOf(seed).stream()
            .map(gossip.address()::asKnown)
            .map(MemberList::addressOf)
            .toList();
    if (members().stream().anyMatch(it -> it.isLive() && addresses.contains(it.address()))) {
      result.complete(null);
    } else if (System.nanoTime() - endNanos >= 0) {
      String known =
          problems().stream().map(problem -> "; " + problem).collect(Collectors.joining());
      result.completeExceptionally(
          new JoinException(
              "no live member advertises "
                  + seed
                  + gossip.address().obstacles(gossip.seeds(), List.of(seed))
                  + known));
    } else if (!result.isDone()) {
      gossip.vertx().setTimer(POLL_MILLIS, timer -> awaitSeed(seed, endNanos, result));
    }
  }

  /**
   * Returns a result that also ends when this member closes, and runs no caller's code in gossip.
   */
  private <T> CompletableFuture<T> ask(Consumer<CompletableFuture<T>> request) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Consumer<String> fail = why -> result.completeExceptionally(new IllegalStateException(why));
    unanswered.add(fail);
    try {
      if (isClosing.get()) {
        fail.accept(CLOSED);
      } else {
        request.accept(result);
      }
    } catch (RejectedExecutionException e) {
      fail.accept(MemberList.STOPPED);
    }
    return result.whenCompleteAsync((value, failure) -> unanswered.remove(fail), NEW_THREAD).copy();
  }

  @Override
  public List<String> problems() {
    if (isClosing.get()) {
      return List.of();
    } else if (list.hasStopped(System.nanoTime())) {
      return List.of(MemberList.STOPPED + "; if that lasts, close it and join again");
    }
    List<String> problems = new ArrayList<>(gossip.problems().present(System.nanoTime()));
    List<String> withoutTcp = gossip.loop().withoutTcp();
    if (!withoutTcp.isEmpty()) {
      problems.add(
          "this member cannot connect to "
              + some(withoutTcp)
              + " over TCP, so joins and crashes show late: open the port for TCP too");
    }
    String shortfall = list.shortfall();
    if (shortfall != null) {
      problems.add(shortfall);
    } else if (status() == LocalStatus.MINORITY) {
      List<String> missing =
          members().stream()
              .filter(it -> it.state() == MemberState.UNREACHABLE)
              .map(Member::id)
              .toList();
      problems.add(
          options.getQuorum() > 0
              ? "this member reaches fewer members than the quorum of " + options.getQuorum()
              : "this member reaches no majority; remove those of "
                  + some(missing)
                  + " that will not return");
    }
    if (members().stream().noneMatch(Member::isLive)) {
      problems.add("no key has an owner, because no member in reach passes its health check");
    }
    return List.copyOf(problems);
  }

  private static String some(List<String> ids) {
    return ids.size() <= NAMED_MAX ? ids.toString() : ids.subList(0, NAMED_MAX) + " and others";
  }

  @Override
  public Map<String, Long> counters() {
    Map<String, Long> counters = new TreeMap<>(gossip.loop().counts().totals());
    counters.put("members.refused", gossip.loop().turnedAway());
    counters.putAll(list.counters());
    return Collections.unmodifiableMap(counters);
  }

  @Override
  public CompletableFuture<Void> close() {
    if (isClosing.compareAndSet(false, true)) {
      list.onClosed();
      unanswered.forEach(fail -> fail.accept(CLOSED));
      NEW_THREAD.execute(() -> {
        Joiner.tryStep(gossip.loop()::leave);
        list.cancelHandlers();
        Joiner.tryStep(gossip.vertx()::close);
        closed.complete(null);
        tasks.add(() -> {}); // wakes the handlers' thread, so that it ends
      });
    }
    return closed.copy();
  }

  /** Completes when the member is closed, by whomever. */
  CompletableFuture<Void> whenClosed() {
    return closed.copy();
  }
}
