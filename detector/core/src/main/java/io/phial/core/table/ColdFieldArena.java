package io.phial.core.table;

import io.phial.core.spec.IntervalPreferences;
import io.phial.protocol.SessionMasterSecret;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Stores the rarely read fields that every client has: id, incarnation, interval preferences and
 * the candidate for a new interval. An optional field belongs in an {@link ObjectColumn}. Entries
 * are packed into 64 KiB pages and referenced by an int. Empty pages are freed immediately. {@link
 * #compact} gradually drains pages that are less than half live, so the arena stays within about
 * twice the live data.
 *
 * <p>Entries are aligned to 2 bytes. Layout, sizes in bytes: incarnation (8), gap in units of 0.1
 * ms (4), id length minus 1 with a deleted bit (1), declared interval in ms (4), NAT timeout in s
 * (2), preference flags (1), id in UTF-8.
 */
public final class ColdFieldArena {
  /** Callback for a moved entry. */
  public interface Moved {
    /** Reports the new reference of an id's entry. */
    void onMoved(String id, int from, int to);
  }

  /** Maximum length of an id, in bytes. */
  static final int ID_CHARS_MAX = 128;

  private static final int UNIT = 2;
  private static final int PAGE_BITS = 15;
  private static final int PAGE_UNITS = 1 << PAGE_BITS;
  // An int can address 8 GiB, enough for 50 million ids of maximum length.
  private static final int PAGES_MAX = 1 << (Integer.SIZE - PAGE_BITS);
  private static final int GAP = 8;
  private static final int LENGTH = 12;
  private static final int PREFERENCES = 13;
  private static final int HEADER = PREFERENCES + 7;
  private static final int DEAD = 0x80;
  private static final int NONE = -1;

  private @Nullable ByteBuffer[] pages = new ByteBuffer[1];
  private int[] alive = new int[1];
  private int[] vacant = new int[1];
  private int vacancies;
  private int slots;
  private int held;
  private int open = NONE;
  private int openUnits;
  private int cursor;
  private int victim = NONE;
  private int victimUnits;

  /** Returns the allocated bytes. */
  public long bytesHeld() {
    return (long) held * PAGE_UNITS * UNIT;
  }

  /** Stores an entry. The id is checked by the caller: 1 to {@value #ID_CHARS_MAX} bytes. */
  public int add(String text, long incarnation) {
    String id = encoded(text);
    int reference = allocate(units(id.length()));
    ByteBuffer page = page(reference);
    int at = offset(reference);
    page.putLong(at, incarnation).putInt(at + GAP, 0);
    page.put(at + LENGTH, (byte) (id.length() - 1));
    for (int i = 0; i < id.length(); i++) {
      page.put(at + HEADER + i, (byte) id.charAt(i));
    }
    return reference;
  }

  private int allocate(int units) {
    if (open == NONE || openUnits + units > PAGE_UNITS) {
      int full = open;
      open = addPage();
      openUnits = 0;
      if (full != NONE && alive[full] == 0) {
        drop(full);
      }
    }
    int reference = open << PAGE_BITS | openUnits;
    openUnits += units;
    alive[open] += units;
    return reference;
  }

  private int addPage() {
    int page = vacancies > 0 ? vacant[--vacancies] : slots++;
    if (page == PAGES_MAX) {
      throw new IllegalStateException("pages=" + page + " pagesMax=" + PAGES_MAX);
    }
    if (page == pages.length) {
      pages = Arrays.copyOf(pages, page * 2);
      alive = Arrays.copyOf(alive, page * 2);
      vacant = Arrays.copyOf(vacant, page * 2);
    }
    pages[page] = ByteBuffer.allocate(PAGE_UNITS * UNIT);
    // A new page has no live entries.
    alive[page] = 0;
    held++;
    return page;
  }

  private void drop(int page) {
    pages[page] = null;
    vacant[vacancies++] = page;
    held--;
    if (page == victim) {
      victim = NONE;
    }
  }

  public void release(int reference) {
    int at = offset(reference) + LENGTH;
    ByteBuffer page = page(reference);
    int length = length(reference);
    page.put(at, (byte) (page.get(at) | DEAD));
    int number = reference >>> PAGE_BITS;
    alive[number] -= units(length);
    if (alive[number] == 0 && number != open) {
      drop(number);
    }
  }

  /**
   * Drains pages that are less than half live.
   *
   * @param budget maximum number of entries to examine
   */
  public void compact(int budget, Moved moved) {
    for (int left = budget; left > 0; left--) {
      if (victim == NONE) {
        if (!choose()) {
          return;
        }
      }
      step(moved);
    }
  }

  /** Considers one page per call, round-robin. */
  private boolean choose() {
    if (slots == 0) {
      return false;
    }
    cursor = (cursor + 1) % slots;
    if (pages[cursor] != null && cursor != open && alive[cursor] < PAGE_UNITS / 2) {
      victim = cursor;
      victimUnits = 0;
      return true;
    }
    return false;
  }

  private void step(Moved moved) {
    int reference = victim << PAGE_BITS | victimUnits;
    int length = length(reference);
    victimUnits += units(length);
    if ((page(reference).get(offset(reference) + LENGTH) & DEAD) != 0) {
      return;
    }
    int units = units(length);
    int to = allocate(units);
    page(to).put(offset(to), page(reference), offset(reference), units * UNIT);
    moved.onMoved(id(to), reference, to);
    release(reference);
  }

  /** Returns one character per byte of the id in UTF-8. Allocates nothing for an ASCII id. */
  private static String encoded(String id) {
    for (int i = 0; i < id.length(); i++) {
      if (id.charAt(i) >= 0x80) {
        return new String(id.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
      }
    }
    return id;
  }

  public boolean isId(int reference, String text) {
    String id = encoded(text);
    int length = length(reference);
    if (length != id.length()) {
      return false;
    }
    ByteBuffer page = page(reference);
    int at = offset(reference) + HEADER;
    for (int i = 0; i < length; i++) {
      if (page.get(at + i) != (byte) id.charAt(i)) {
        return false;
      }
    }
    return true;
  }

  public boolean startsWith(int reference, byte[] start) {
    int at = offset(reference) + HEADER;
    return length(reference) >= start.length
        && Arrays.equals(page(reference).array(), at, at + start.length, start, 0, start.length);
  }

  /** Returns whether an id contains some bytes, whose ASCII letters must be in lower case. */
  public boolean contains(int reference, byte[] part) {
    byte[] bytes = page(reference).array();
    int from = offset(reference) + HEADER;
    for (int at = from + length(reference) - part.length; at >= from; at--) {
      int same = 0;
      while (same < part.length && lowerCase(bytes[at + same]) == part[same]) {
        same++;
      }
      if (same == part.length) {
        return true;
      }
    }
    return false;
  }

  private static int lowerCase(byte letter) {
    return letter >= 'A' && letter <= 'Z' ? letter + ('a' - 'A') : letter;
  }

  public boolean hasTicket(int reference, int session, long ticket, SessionMasterSecret secret) {
    return secret.isTicket(
        ticket, session, page(reference).array(), offset(reference) + HEADER, length(reference));
  }

  public String id(int reference) {
    int at = offset(reference) + HEADER;
    return new String(page(reference).array(), at, length(reference), StandardCharsets.UTF_8);
  }

  /** The hash of an id, under a seed; equal to that of {@link #hash(int, int)}. */
  public static int hash(String text, int seed) {
    String id = encoded(text);
    long h = seed;
    for (int i = 0; i < id.length(); i++) {
      h = (h ^ (byte) id.charAt(i)) * 0x9E37_79B9_7F4A_7C15L;
    }
    return finish(h);
  }

  /** The hash of an entry's id. */
  public int hash(int reference, int seed) {
    ByteBuffer page = page(reference);
    int at = offset(reference) + HEADER;
    int length = length(reference);
    long h = seed;
    for (int i = 0; i < length; i++) {
      h = (h ^ page.get(at + i)) * 0x9E37_79B9_7F4A_7C15L;
    }
    return finish(h);
  }

  private static int finish(long h) {
    return RowIndex.mix((int) (h ^ h >>> 32));
  }

  public long incarnation(int reference) {
    return page(reference).getLong(offset(reference));
  }

  public void incarnation(int reference, long incarnation) {
    page(reference).putLong(offset(reference), incarnation);
  }

  public int gap(int reference) {
    return page(reference).getInt(offset(reference) + GAP);
  }

  public void gap(int reference, int tenthMillis) {
    page(reference).putInt(offset(reference) + GAP, tenthMillis);
  }

  public IntervalPreferences preferences(int reference) {
    ByteBuffer page = page(reference);
    int at = offset(reference) + PREFERENCES;
    int marks = page.get(at + 6);
    int natLimitSeconds = page.getShort(at + 4) & 0xFFFF;
    return marks == 0 && natLimitSeconds == 0
        ? IntervalPreferences.NONE
        : IntervalPreferences.of(marks, page.getInt(at), natLimitSeconds);
  }

  public boolean isViaBroker(int reference) {
    return (page(reference).get(offset(reference) + PREFERENCES + 6)
            & IntervalPreferences.VIA_BROKER)
        != 0;
  }

  public void preferences(int reference, IntervalPreferences preferences) {
    page(reference)
        .putInt(offset(reference) + PREFERENCES, preferences.declaredMillis())
        .putShort(offset(reference) + PREFERENCES + 4, (short) preferences.natLimitSeconds())
        .put(offset(reference) + PREFERENCES + 6, (byte) preferences.marks());
  }

  private int length(int reference) {
    return (page(reference).get(offset(reference) + LENGTH) & ~DEAD & 0xFF) + 1;
  }

  private static int units(int chars) {
    return (HEADER + chars + UNIT - 1) / UNIT;
  }

  @SuppressWarnings("NullAway")
  private ByteBuffer page(int reference) {
    ByteBuffer page = pages[reference >>> PAGE_BITS];
    if (page == null) {
      throw new IllegalStateException("reference=" + reference + " page=released");
    }
    return page;
  }

  private static int offset(int reference) {
    return (reference & (PAGE_UNITS - 1)) * UNIT;
  }
}
