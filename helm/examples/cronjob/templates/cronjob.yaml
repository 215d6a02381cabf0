apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}
spec:
  schedule: {{ .Values.schedule | quote }}
  timeZone: {{ .Values.timeZone }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # Phial would count each retry as a run.
      backoffLimit: 0
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
          containers:
            - name: job
              image: {{ .Values.image }}
              # The command runs even if Phial is away or the Secret is missing. Phial then reports a missed run.
              command:
                - sh
                - -c
                - |
                  report() {
                    for pause in $3; do
                      sleep $pause
                      timeout 10 wget -qO /dev/null --post-data "$2" "$PHIAL_URL/ping/$PING_SECRET/$1" && return
                    done
                    echo "NOT WATCHED: $PHIAL_URL did not take the report" >&2
                  }
                  report start "" "0 1"
                  mkfifo /tmp/output
                  tee /tmp/log </tmp/output &
                  "$@" >/tmp/output 2>&1 &
                  job=$!
                  # Pass SIGTERM on, so that a drain or a deadline is reported too.
                  trap 'kill $job' TERM
                  while wait $job; code=$?; kill -0 $job 2>/dev/null; do :; done
                  sleep 1  # for tee
                  report "$code" "$(tail -c 1024 /tmp/log)" "0 1 2 4 8"
                  exit "$code"
                - job
              args: {{ toJson .Values.command }}
              env:
                - {name: PHIAL_URL, value: {{ .Values.phial.url | quote }}}
                - name: PING_SECRET
                  valueFrom:
                    secretKeyRef: {{ merge (dict "optional" true) .Values.phial.pingSecret | toJson }}
              securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
