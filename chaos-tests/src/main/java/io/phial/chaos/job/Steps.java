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
 * Runs steps and records each claim once, with either its value or the reason it was not measured.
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

  /** Starts a run that must report on these claims. */
  public Steps(Ledger ledger, Collection<Claim> owed) {
    this.ledger = ledger;
    this.owed = new LinkedHashSet<>(owed);
  }

  /**
   * Executes each run of a plan with its own seed.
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
   * Runs a step. Records a failure instead of throwing, so that later steps still run.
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
   * Runs an independent step if any of its claims is selected.
   *
   * @throws InterruptedException when the area's time is over
   */
  public void script(List<Claim> claims, Body body) throws InterruptedException {
    if (ledger.wants(claims)) {
      step(claims, body);
    }
  }

  /** Ends the run and marks the remaining claims as unmeasured. */
  public void giveUp(String reason) {
    owed.forEach(claim -> ledger.unmeasured(claim, reason, Duration.ZERO));
    owed.clear();
  }
}
