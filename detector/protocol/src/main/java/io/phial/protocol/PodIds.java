package io.phial.protocol;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.zip.CRC32;

/**
 * The ids of Kubernetes pods, {@code NAMESPACE/WORKLOAD/POD}. Agents and nodes must agree on them.
 */
public final class PodIds {
  /** With these taints, Cluster Autoscaler and Karpenter announce the removal of a machine. */
  public static final Set<String> REMOVAL_TAINTS =
      Set.of("ToBeDeletedByClusterAutoscaler", "karpenter.sh/disrupted");

  /** The reason with which the nodes mark the pods of a dark machine as not ready. */
  public static final String DARK_REASON = "PhialDarkMachine";

  /** Begins the failure that a sidecar reports if its own settings are wrong. */
  public static final String NOT_WATCHED = "not watched: ";

  /** With a node's id, the group by which the controller says that this node's machine is lost. */
  public static final String LOST_NODES = "_kubernetes/lost-nodes/";

  /** How many {@link #tag tags} one list of a group's pods may have. */
  public static final int TAGS_MAX = 50;

  /** As many as have five digits in base 36. */
  private static final int TAG_VALUES = 36 * 36 * 36 * 36 * 36;

  private static final int NAME_CHARS_MIN = 16;
  private static final int HASH_BYTES = 6;
  private static final int GENERATED_CHARS_MAX = 63;
  private static final String RANDOM = "[b-df-hj-np-tv-xz24-9]{5}";

  /** What follows the workload's name in those of its pods, by kind. */
  private static final List<Map.Entry<String, Pattern>> ENDINGS =
      List.of(
          Map.entry("deployment", Pattern.compile("-[b-df-hj-np-tv-xz4-9]{1,10}-" + RANDOM)),
          Map.entry("statefulset", Pattern.compile("-\\d+")),
          Map.entry("daemonset", Pattern.compile("-" + RANDOM)),
          Map.entry("job", Pattern.compile("(-\\d{1,6})?-" + RANDOM)));

  /** A CronJob appends the minutes since 1970, maybe cut. A Deployment's hash has no 2 or 3. */
  private static final Pattern OF_CRON_JOB = Pattern.compile("-[23]\\d{4,7}-?" + RANDOM);

  private PodIds() {}

  /** Returns a workload's group, which leaves room for the name of any pod. */
  public static String group(String namespace, String workload) {
    return shortened(namespace + "/" + workload, ClientIds.LENGTH_MAX - 1 - NAME_CHARS_MIN);
  }

  /** Returns the id of a workload whose name another kind has taken. The kind is in lower case. */
  public static String withKind(String group, String kind) {
    return shortened(group + "_" + kind, ClientIds.LENGTH_MAX);
  }

  /**
   * Returns the kinds of workload, in lower case, that give their pods such a name. It is empty if
   * the name does not tell.
   */
  public static List<String> kindsOf(String group, String pod) {
    String workload = group.substring(group.indexOf('/') + 1);
    String end = pod.startsWith(workload) ? pod.substring(workload.length()) : "";
    if (OF_CRON_JOB.matcher(end).matches()) {
      return List.of("cronjob");
    } else if (pod.length() >= GENERATED_CHARS_MAX) {
      // Kubernetes may have cut a Deployment's hash out of a long name.
      return List.of();
    }
    return ENDINGS.stream()
        .filter(kind -> kind.getValue().matcher(end).matches())
        .map(Map.Entry::getKey)
        .toList();
  }

  /**
   * Returns a short hash of a pod's {@link #name}, given that or its id. The end of the name would
   * not do, since a group may have several StatefulSets.
   */
  public static String tag(String id) {
    CRC32 hash = new CRC32();
    hash.update(id.substring(id.lastIndexOf('/') + 1).getBytes(StandardCharsets.UTF_8));
    return Long.toString(hash.getValue() % TAG_VALUES, 36);
  }

  /** Returns the last part of a pod's id: its name, shortened if the id would be too long. */
  public static String name(String group, String pod) {
    return shortened(pod, Math.max(NAME_CHARS_MIN, ClientIds.LENGTH_MAX - 1 - group.length()));
  }

  /** Returns the name of a ReplicaSet's Deployment, given the pod's label, which may be empty. */
  public static String withoutHash(String owner, String templateHash) {
    return owner.endsWith("-" + templateHash)
        ? owner.substring(0, owner.length() - templateHash.length() - 1)
        : owner;
  }

  /** True if the id has three parts. */
  public static boolean hasWorkload(String id) {
    int second = id.indexOf('/', id.indexOf('/') + 2);
    return second > 0 && second == id.lastIndexOf('/');
  }

  /** True if the id names this pod, under any namespace and workload. */
  public static boolean isOf(String id, String pod) {
    int last = id.lastIndexOf('/');
    return hasWorkload(id) && id.substring(last + 1).equals(name(id.substring(0, last), pod));
  }

  /**
   * Replaces the end of a long name with a hash. The underscore before it is in no Kubernetes name.
   *
   * @param charsMax 16 or more
   */
  public static String shortened(String name, int charsMax) {
    if (name.length() <= charsMax) {
      return name;
    }
    try {
      byte[] hash =
          MessageDigest.getInstance("SHA-256").digest(name.getBytes(StandardCharsets.UTF_8));
      String end = "_" + HexFormat.of().formatHex(hash, 0, HASH_BYTES);
      return name.substring(0, charsMax - end.length()) + end;
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }
}
