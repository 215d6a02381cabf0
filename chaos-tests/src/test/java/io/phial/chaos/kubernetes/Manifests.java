package io.phial.chaos.kubernetes;

/** Writes workloads of the namespace shop. Each argument is a piece of YAML in flow style. */
final class Manifests {
  static final String EAT = "exec tail /dev/zero";

  /** Serves /healthz and /ready from /tmp. After SIGUSR1, it runs out of memory. */
  static final String SERVE =
      "cd /tmp; touch healthz ready; httpd -p 8080; trap exit TERM; trap '" + EAT + "' USR1; ";

  static final String WAIT = "sleep 9999 & wait";

  /** {@code killall} fails if the process of one request ends just before its signal. */
  static final String FREEZE = "killall -STOP httpd || true";

  static final String THAW = "killall -CONT httpd || true";

  private Manifests() {}

  static String on(String machine) {
    return "nodeSelector: {kubernetes.io/hostname: " + machine + "},";
  }

  /** Lets a pod run on any machine, but on this one if it can. */
  static String preferably(String machine) {
    return "affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, preference: "
        + "{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [%s]}]}}]}},"
            .formatted(machine);
  }

  static String workload(String kind, String name, String spec, String annotations, String pod) {
    return "---\n{apiVersion: apps/v1, kind: %s, metadata: {namespace: shop, name: %s, annotations: {%s}}, spec: {%s selector: {matchLabels: {app: %s}}, %s}}\n"
        .formatted(kind, name, annotations, spec, name, pod);
  }

  static String service(String name) {
    return "---\n{apiVersion: v1, kind: Service, metadata: {namespace: shop, name: %s}, spec: {type: NodePort, selector: {app: %s}, ports: [{port: 8080}]}}\n"
        .formatted(name, name);
  }

  static String cronJob(String name, String script) {
    return "---\n{apiVersion: batch/v1, kind: CronJob, metadata: {namespace: shop, name: %s, annotations: {phial.io/watch: 'true'}}, spec: {schedule: '* * * * *', timeZone: Europe/Berlin, jobTemplate: {%s}}}"
        .formatted(name, jobSpec(name, script));
  }

  static String job(String name, String script) {
    return "---\n{apiVersion: batch/v1, kind: Job, metadata: {namespace: shop, name: %s, annotations: {phial.io/watch: 'true'}}, %s}\n"
        .formatted(name, jobSpec(name, script));
  }

  private static String jobSpec(String name, String script) {
    String log = "terminationMessagePolicy: FallbackToLogsOnError,";
    return "spec: {backoffLimit: 0, " + pod(name, "", "restartPolicy: Never,", script, log) + "}";
  }

  /** Returns a pod template that meets the restricted level. */
  static String pod(String app, String annotations, String spec, String script, String container) {
    return """
    template: {metadata: {labels: {app: %s}, annotations: {%s}}, spec: {%s
      securityContext: {runAsNonRoot: true, runAsUser: 2000, seccompProfile: {type: RuntimeDefault}},
      containers: [{name: app, image: "%s", command: [sh, -c, "%s"], %s resources: {limits: {memory: 32Mi}},
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}]}}\
    """
        .formatted(app, annotations, spec, TestCluster.BUSYBOX, script, container);
  }
}
