package io.phial.protocol;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Set;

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

  private static final int NAME_CHARS_MIN = 16;
  private static final int HASH_BYTES = 6;

  private PodIds() {}

  /** Returns a workload's group, which leaves room for the name of any pod. */
  public static String group(String namespace, String workload) {
    return shortened(namespace + "/" + workload, ClientIds.LENGTH_MAX - 1 - NAME_CHARS_MIN);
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
