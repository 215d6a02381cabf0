package io.phial.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StateDirectoryTest {
  @ParameterizedTest
  @CsvSource({
    "Linux, HOME, /home/a, /home/a/.local/state/phial/shop/n1",
    "Mac OS X, HOME, /Users/a, /Users/a/Library/Application Support/phial/shop/n1",
    "Windows 11, LOCALAPPDATA, /local, /local/phial/shop/n1",
    "Linux, XDG_STATE_HOME, /state, /state/phial/shop/n1",
    "Linux, STATE_DIRECTORY, /var/lib/phial:/var/lib/other, /var/lib/phial",
    "Linux, USER, a, none"
  })
  void shouldFollowTheCustomOfEachSystem(String system, String name, String value, String path) {
    assertThat(Path.of(StateDirectory.of(Map.of(name, value), system, "shop", "n1")))
        .isEqualTo(Path.of(path));
  }

  @Test
  void shouldKeepStateByDefaultAndShowWhere() throws ConfigException {
    Map<String, String> environment = Map.of("XDG_STATE_HOME", "/state");
    var loaded = ConfigLoader.load(null, environment, Map.of("node.id", "n2"));
    String usual = Path.of("/state/phial/phial/n2").toString();
    assertThat(loaded.config().get(Settings.NODE_DATA_DIR)).isEqualTo(usual);
    assertThat(loaded.settings()).contains(new EffectiveSetting("node.data-dir", usual, "default"));

    var inMemory = ConfigLoader.load(null, environment, Map.of("node.data-dir", "none"));
    assertThat(inMemory.config().get(Settings.NODE_DATA_DIR)).isEmpty();
  }

  @Test
  void shouldNameTheDataOfAnEarlierHostName(@TempDir Path state) throws Exception {
    Path old = Files.createDirectories(state.resolve("phial/phial/oldname"));
    Files.createFile(old.resolve(PrivateFiles.DATABASE));
    Map<String, String> environment = Map.of("XDG_STATE_HOME", state.toString());

    var renamed = ConfigLoader.load(null, environment, Map.of());
    assertThat(renamed.warnings()).singleElement().asString().contains(old + " ", "--id oldname");
    assertThat(ConfigLoader.load(null, environment, Map.of("node.id", "n2")).warnings()).isEmpty();

    Path own = Files.createDirectories(Path.of(renamed.config().get(Settings.NODE_DATA_DIR)));
    Files.createFile(own.resolve(PrivateFiles.DATABASE));
    assertThat(ConfigLoader.load(null, environment, Map.of()).warnings()).isEmpty();
  }

  @Test
  void shouldKeepTheIdAndTheDataWhenTheHostGetsAnotherName(@TempDir Path state) throws Exception {
    Map<String, String> environment = Map.of("XDG_STATE_HOME", state.toString());
    var first = ConfigLoader.load(null, environment, Map.of());
    var named = ConfigLoader.load(null, environment, Map.of("node.id", "a1"));
    for (var loaded : List.of(first, named)) {
      Path data = Files.createDirectories(Path.of(loaded.config().get(Settings.NODE_DATA_DIR)));
      Files.createFile(data.resolve(PrivateFiles.DATABASE));
      StateDirectory.mark(loaded);
    }
    Path data = Path.of(first.config().get(Settings.NODE_DATA_DIR));
    Path old = Files.move(data, data.resolveSibling("oldname"));

    var renamed = ConfigLoader.load(null, environment, Map.of());
    assertThat(renamed.config().node().id()).isEqualTo("oldname");
    assertThat(renamed.config().get(Settings.NODE_DATA_DIR)).isEqualTo(old.toString());
    assertThat(renamed.warnings()).isEmpty();
  }
}
