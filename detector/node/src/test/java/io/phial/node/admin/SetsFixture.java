package io.phial.node.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.auth.Rights;
import io.phial.node.config.DeclarationReader;
import io.phial.node.config.DeclarationWriter;
import io.phial.node.config.DeclaredSet;
import io.phial.node.replication.ReplicatedStoresFixture;
import java.util.List;

/** One node's tables of what operators declare, on a simulated store. */
final class SetsFixture {
  static final AdminWriter.Author ADA = new AdminWriter.Author("ada", "*");

  final ReplicatedStoresFixture stores;
  final ReplicatedStoresFixture.Node node;
  final Expectations table;
  final Mutes mutes;
  final SetApplier applier;

  SetsFixture() {
    this(new ReplicatedStoresFixture(), "n1");
  }

  SetsFixture(ReplicatedStoresFixture stores, String id) {
    this.stores = stores;
    node = stores.node(id);
    table = new Expectations(node.replicatedStore, 1);
    mutes = new Mutes(node.replicatedStore);
    applier = new SetApplier(node.replicatedStore, table, mutes.recurring());
    node.start();
  }

  static List<DeclaredSet> read(String yaml) {
    var reader = new DeclarationReader("");
    reader.read("file", yaml.getBytes(UTF_8));
    assertThat(reader.problems()).isEmpty();
    return reader.sets();
  }

  /** Applies with pruning and all rights. */
  SetPlan apply(String yaml) {
    return apply(yaml, Rights.ALL, false);
  }

  SetPlan apply(String yaml, Rights rights, boolean replaces) {
    return stores.await(
        applier.apply(
            new SetPlan.Request(read(yaml), SetPlan.Extent.PRUNE, replaces, false, rights, ADA)));
  }

  String export() {
    return DeclarationWriter.write(applier.export(_ -> true));
  }
}
