# Repeat the schedule in the expectations of the phial chart.
schedule: "0 3 * * *"
timeZone: Etc/UTC
# It needs sh, wget, timeout, tee and tail.
image: busybox:1
command: [echo, the backup is done]
phial:
  url: http://phial-agents.phial.svc.cluster.local:8080
  # A Secret in this namespace, with the same value as the expectation's pingSecret.
  pingSecret: {name: phial-pings, key: backup}
