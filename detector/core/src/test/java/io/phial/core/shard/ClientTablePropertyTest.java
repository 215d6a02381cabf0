package io.phial.core.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.overload.NodeClientLimit;
import io.phial.core.table.RowStorage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

class ClientTablePropertyTest {
  /** Compares the table with a plain map under adds, session changes and removals. */
  @Property(tries = 200)
  void shouldBehaveAsAPlainMap(
      @ForAll @Size(min = 50, max = 600) List<@IntRange(max = 5_999) Integer> operations,
      @ForAll @IntRange(min = 1, max = 300) int ids) {
    ClientTable table =
        new ClientTable(100, NodeClientLimit.OWN, ShardFixture.OPTIONS.allProfiles(), 7);
    Map<String, Integer> sessions = new HashMap<>();
    for (int operation : operations) {
      String id = "id-" + "x".repeat(operation % ids % 40) + operation % ids;
      int session = operation % 7 == 0 ? 0 : operation + 1;
      int row = table.rowOf(id);
      assertThat(row != ClientTable.NONE).isEqualTo(sessions.containsKey(id));
      if (row == ClientTable.NONE) {
        row = table.add(ShardFixture.udp(id, session).withMachine(machineOf(id)));
        assertThat(row == ClientTable.NONE).isEqualTo(sessions.size() == 100);
      } else if (operation % 3 == 0) {
        table.remove(row);
        sessions.remove(id);
        continue;
      } else {
        table.declare(row, ShardFixture.udp(id, session).withMachine(machineOf(id)));
      }
      if (row != ClientTable.NONE) {
        sessions.replaceAll((k, v) -> v == session ? 0 : v);
        sessions.put(id, session);
      }
    }
    check(table, sessions);
  }

  private static String machineOf(String id) {
    return id.length() % 3 == 0 ? "" : "m" + id.length();
  }

  private static void check(ClientTable table, Map<String, Integer> sessions) {
    assertThat(table.storage().size()).isEqualTo(sessions.size());
    sessions.forEach((id, session) -> {
      assertThat(table.machine(table.rowOf(id))).isEqualTo(machineOf(id));
      int row = table.rowOf(id);
      assertThat(table.id(row)).isEqualTo(id);
      assertThat(table.storage().session(row)).isEqualTo(session);
      if (session != 0) {
        assertThat(table.rowOfSession(session)).isEqualTo(row);
      }
    });
  }

  @Property(tries = 200)
  void shouldKeepRecordFieldsApart(
      @ForAll long deadline,
      @ForAll @IntRange(max = 0xFFFF) int sequence,
      @ForAll int session,
      @ForAll int reference,
      @ForAll int next,
      @ForAll int previous) {
    RowStorage storage = new RowStorage(10);
    int row = storage.allocate();
    storage.allocate();
    storage.page(row)[storage.at(row) + RowStorage.COUNTERS]++;
    storage.flags(row, 0xC_C5A5);
    storage.sequence(row, sequence);
    storage.identity(row, session, reference);
    storage.links(row, next, previous);
    storage.deadline(row, deadline);
    assertThat(storage.flags(row)).isEqualTo(0xC_C5A5);
    assertThat(storage.sequence(row)).isEqualTo(sequence);
    assertThat(storage.beats(row)).isEqualTo(1);
    assertThat(storage.session(row)).isEqualTo(session);
    assertThat(storage.idReference(row)).isEqualTo(reference);
    assertThat(storage.next(row)).isEqualTo(next);
    assertThat(storage.previous(row)).isEqualTo(previous);
    assertThat(storage.deadline(row)).isEqualTo(deadline);
    assertThat(storage.session(row + 1)).isZero();
  }
}
