package io.phial.chaos.scenario;

import io.phial.Endpoint;
import io.phial.membership.Member;
import io.phial.membership.Membership;
import io.phial.membership.MembershipOptions;
import java.util.List;

/**
 * The adapter of {@code phial-membership} at its defaults. See {@code
 * docs/contributing/benchmarks.md}.
 */
public final class LibraryMember {
  /** It is no secret, so run this only in namespaces or on loopback. */
  public static final String KEY = "only for a comparison";

  private LibraryMember() {}

  /** Takes {@code SELF name=ip:port...}. */
  public static void main(String[] args) {
    MembershipOptions options = new MembershipOptions().setId(args[0]).setKey(KEY);
    for (String member : List.of(args).subList(1, args.length)) {
      String[] parts = member.split("=", 2);
      options.addSeed(parts[1]);
      if (parts[0].equals(args[0])) {
        options.setPort(Endpoint.parse(parts[1]).port());
      }
    }
    Membership cluster = Membership.join(options).join();
    cluster.listen(event -> print(event.member()));
    Runtime.getRuntime().addShutdownHook(new Thread(() -> cluster.close().join()));
  }

  private static void print(Member member) {
    String state =
        switch (member.state()) {
          case ALIVE, SUSPECT -> "alive";
          case UNREACHABLE -> "suspect";
          case DEAD, LEFT -> "dead";
        };
    System.out.println("{\"member\":\"" + member.id() + "\",\"state\":\"" + state + "\"}");
  }
}
