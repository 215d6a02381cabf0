package io.phial.chaos.job;

import io.phial.chaos.claim.Area;
import io.phial.chaos.claim.AreaRun;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Ledger;
import io.phial.chaos.claim.Plan;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The steps of one run. Whatever happens in them, each claim of the run is entered into the ledger
 * once: with its number, or with the reason why there is none.
 */
public final class Steps {
  /** A step's work. */
  @FunctionalInterface
  public interface Body {
    void measure(Sheet sheet) throws Exception;
  }

  /** One run of an area. */
  @FunctionalInterface
  public interface Run {
    void play(Steps steps, long seed) throws InterruptedException;
  }

  private final Ledger ledger;
  private final Set<Claim> owed;

  /** Begins a run that owes a result for these claims. */
  public Steps(Ledger ledger, Collection<Claim> owed) {
    this.ledger = ledger;
    this.owed = new LinkedHashSet<>(owed);
  }

  /**
   * Makes the runs of a plan, each with a seed of its own.
   *
   * @throws InterruptedException when the area's time is over
   */
  public static void runs(Area area, Plan plan, Ledger ledger, Run run)
      throws InterruptedException {
    for (int i = 0; i < plan.runs(); i++) {
      ledger.note("run " + (i + 1) + " of " + plan.runs());
      run.play(new Steps(ledger, area.claims(plan)), plan.seed() + i);
    }
  }

  /**
   * Makes a step. Its failure is entered and does not reach the caller, so that the next one is
   * made.
   *
   * @throws InterruptedException when the area's time is over
   */
  public void step(List<Claim> claims, Body body) throws InterruptedException {
    Sheet sheet = new Sheet(ledger);
    long startNanos = System.nanoTime();
    String reason = "the step produced no measurement";
    try {
      body.measure(sheet);
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      reason = AreaRun.sentence(e);
      sheet.note(reason);
    }
    Duration took = Duration.ofNanos(System.nanoTime() - startNanos);
    for (Claim claim : claims) {
      Double number = sheet.number(claim);
      if (number != null) {
        ledger.measured(claim, number, took);
      } else {
        ledger.unmeasured(claim, reason, took);
      }
      owed.remove(claim);
    }
  }

  /**
   * Makes a step that no other needs: left out when none of its claims is wanted.
   *
   * @throws InterruptedException when the area's time is over
   */
  public void script(List<Claim> claims, Body body) throws InterruptedException {
    if (ledger.wants(claims)) {
      step(claims, body);
    }
  }

  /** Ends the run: what is still owed could not be measured for this reason. */
  public void giveUp(String reason) {
    owed.forEach(claim -> ledger.unmeasured(claim, reason, Duration.ZERO));
    owed.clear();
  }
}
