import io.phial.membership.MemberState;
import io.phial.membership.Membership;
import io.phial.membership.MembershipOptions;
import io.phial.phi.PhiAccrualDetector;

/** A user's program. .ci/release runs it with the archive's libraries, and limits its time. */
public class Peers {
  public static void main(String[] args) throws InterruptedException {
    Membership first = join("127.0.0.40");
    Membership second = join("127.0.0.41");
    while (first.members().stream().filter(it -> it.state() == MemberState.ALIVE).count() < 2) {
      Thread.sleep(100);
    }
    second.close().join();
    first.close().join();

    var detector = new PhiAccrualDetector();
    detector.heartbeat();
    double phi = detector.phi();
    while (detector.phi() <= phi) {
      Thread.sleep(100);
    }
  }

  private static Membership join(String host) {
    var options =
        new MembershipOptions()
            .setKey("AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=")
            .setHost(host)
            .addSeed("127.0.0.40:" + MembershipOptions.DEFAULT_PORT);
    return Membership.join(options).join();
  }
}
