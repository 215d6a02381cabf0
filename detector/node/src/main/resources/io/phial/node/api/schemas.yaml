# The response bodies of openapi.yaml. OpenApiPropertyTest checks them against a running node, and
# fails for a field that is missing here.
Time: {type: integer, format: int64, description: Unix time in milliseconds.}

Verdict:
  description: What the cluster thinks of a client.
  type: string
  enum: [UNKNOWN, ALIVE, SUSPECT, DEAD, LEFT]

NodeState:
  description: What a node thinks of another node.
  type: string
  enum: [UNKNOWN, ALIVE, SUSPECT, UNREACHABLE, DEAD, LEFT]

Checks:
  description: Maps the name of each health check to `ok` or to the reason why it failed.
  type: object
  additionalProperties: {type: string}

Problem:
  description: An error, as RFC 9457 defines it.
  type: object
  required: [type, title, status, detail]
  properties:
    type: {type: string, description: "Always `about:blank`. The status tells errors apart."}
    title: {type: string, description: The name of the HTTP status.}
    status: {type: integer, description: The HTTP status.}
    detail: {type: string, description: "What was wrong, in one sentence."}
    takenBy:
      type: object
      description: What an expectation would replace. Only if `replace=true` would allow that.
      required: [kind, id]
      properties:
        kind: {type: string, enum: [expectation, client], description: What has that name.}
        id: {type: string, description: Its id.}
    errors:
      type: array
      description: Only for a file that is refused. Up to 1,000 of its errors.
      items:
        type: object
        required: [detail]
        properties:
          detail: {type: string, description: What is wrong.}
          line: {type: integer, description: The line of an entry that is valid but cannot be applied.}
          id: {type: string, description: That entry's id.}
    checks: {$ref: '#/Checks', description: Only from `/livez` and `/readyz`.}
    problems:
      type: array
      items: {type: string}
      description: As in Health. Only from `/livez` and `/readyz`.

ClientPage:
  description: One page of the clients that match.
  type: object
  required: [total, partial, clients]
  properties:
    total: {type: integer, format: int64, description: The matching clients on all pages.}
    partial:
      type: boolean
      description: >-
        The list may be incomplete, because a node did not respond within a second, a failover is
        running, or some nodes are out of reach.
    clients: {type: array, items: {$ref: '#/Client'}, description: Sorted by id.}

Groups:
  description: One level of the tree that the slashes in client ids form.
  type: object
  required: [partial, total, groups, rest]
  properties:
    partial:
      type: boolean
      description: >-
        The counts may be too low, because a node did not respond in time, a failover is running, or
        some nodes are out of reach.
    total: {$ref: '#/Group', description: All clients that match the prefix.}
    groups:
      type: array
      items: {$ref: '#/Group'}
      description: Those with the most DEAD clients come first, then SUSPECT, then UNKNOWN.
    rest: {$ref: '#/Group', description: The clients of the groups that are not listed.}

Group:
  description: The clients whose ids share their first segments.
  type: object
  required: [id, leaf, live, clients]
  properties:
    id: {type: string, description: "The segments, such as `shop/web`. Empty in `total` and `rest`."}
    leaf: {type: boolean, description: True for a single client with no ids below it.}
    live:
      type: integer
      format: int64
      description: The ALIVE, SUSPECT and UNKNOWN services, except those that have never answered.
    clients: {$ref: '#/VerdictCounts', description: The clients by verdict.}

Client:
  description: A monitored program or device.
  type: object
  required: [id, kind, verdict, health, failing, reason, phi, intervalMs, silenceMs, beats, lossRate, home, slot]
  properties:
    id: {type: string, description: "The id that the client chose, or `tcp:` and its address."}
    kind: {type: string, enum: [service, job], description: 'A service sends heartbeats, and a job runs.'}
    verdict: {$ref: '#/Verdict', description: The current verdict.}
    reason:
      type: string
      description: Explains the verdict. A DEAD or LEFT client keeps the reason that decided it.
    health:
      type: string
      enum: [WELL, LEFT, UNCERTAIN, UNSTEADY, STARTING, AWAY, MACHINE_SILENT, DEAD, CHECKS_FAIL, NEVER_STARTED, KEEPS_FAILING, RESTARTING, CRASHED_AGAIN, STAYS_AWAY, RUN_FAILED, RUN_MISSED]
      description: How it is doing, and why. Groups and alerts follow this.
    failing: {type: boolean, description: 'Its health is worth an alert, as for an ALIVE client that keeps restarting.'}
    phi: {type: number, description: The suspicion. It grows with the silence.}
    transport:
      type: string
      enum: [UDP, TCP]
      description: TCP for any protocol on top of TCP, also HTTP. See `protocol` for which one. Absent only if `former`.
    protocol: {type: string, description: "The protocol of its heartbeats if known, such as `http`."}
    intervalMs:
      type: integer
      format: int64
      description: The agreed or learned time between heartbeats.
    graceMs: {type: integer, format: int64, description: How late it may be. Only for jobs and for services with a fixed timeout.}
    silenceMs: {type: integer, format: int64, description: The time since the last heartbeat.}
    beats: {type: integer, format: int64, description: The heartbeats since it registered.}
    lossRate: {type: number, description: "The recent share of lost heartbeats, from 0 to 1."}
    home: {type: string, description: The node that monitors it.}
    slot: {type: integer, description: "The slot that its id hashes to, from 0 to 4095."}
    payload:
      type: string
      description: >-
        The latest payload, as text or as Base64 after `base64:`. A job's log is always text,
        without colour codes. It survives a failover or
        restart only if it is the log of an expected job that is DEAD. Lists omit a job's log of
        over 256 characters.
    duplicateAddresses:
      type: array
      items: {type: string}
      description: Present while two senders use this id.
    since: {$ref: '#/Time', description: 'When it got its verdict. A large cluster may not keep that for a healthy client.'}
    evidence: {type: string, description: 'What that verdict rests on, such as SILENCE or REPORTED. Absent if `since` is.'}
    nextRunAt: {$ref: '#/Time', description: 'When a job with a schedule runs next. At an interval, that may be overdue.'}
    former:
      type: boolean
      description: >-
        True for a DEAD client that only the history still knows. Its `intervalMs`, `beats` and
        `lossRate` are then 0, and `home` is the node that gave the verdict.
    payloadAgeMs: {type: integer, format: int64, description: The payload's age. Not in lists.}
    machine: {type: string, description: 'The host that it runs on, if it has named one.'}
    address: {type: string, description: 'The host at which its peers can call it, if it has named one.'}
    port: {type: integer, description: The port of that address.}
    zone: {type: string, description: 'Its failure domain, if it has named one.'}
    profile: {type: string, description: The name of its profile. Not in lists.}
    intervalReason: {type: string, description: Explains the interval. Not in lists.}
    suspectInMs:
      type: integer
      format: int64
      description: >-
        The time until SUSPECT if it stays silent, negative if overdue. Not in lists, and not for
        DEAD or LEFT clients, or for a job without a schedule.
    deadInMs: {type: integer, format: int64, description: "Like `suspectInMs`, until DEAD. It includes the monitoring gaps so far."}
    deadlineMs:
      type: integer
      format: int64
      description: >-
        The silence after which it is DEAD, without any monitoring gap. Not in lists, and not for a job
        without a schedule.
    blind: {$ref: '#/BlindTime', description: Present while a monitoring gap postpones its DEAD. Not in lists.}
    partial: {type: boolean, description: A node out of reach may know better. Not in lists.}
    history:
      type: array
      items: {$ref: '#/PastVerdict'}
      description: The last five verdicts, oldest first. Not in lists.

BlindTime:
  description: A monitoring gap, in which the node may have missed a client's heartbeats.
  type: object
  required: [ms, causes, reason]
  properties:
    ms: {type: integer, format: int64, description: How much later the DEAD comes. It grows while a cause lasts.}
    causes:
      type: array
      items:
        type: string
        enum: [STALL, LATE_REPORTS, ADMISSION, IMPAIRED, TAKEOVER, NODE_LOST, PARTITION, RESTART, BROKER_AWAY, CROWD, CATCHING_UP]
      description: The main cause first.
    reason: {type: string, description: The causes in words.}

PastVerdict:
  description: One of a client's last verdicts.
  type: object
  required: [at, verdict, evidence, reason]
  properties:
    at: {$ref: '#/Time', description: When it was decided.}
    verdict: {$ref: '#/Verdict', description: The verdict.}
    evidence:
      type: string
      enum: [REGISTERED, BEAT, SILENCE, CONNECTION_CLOSED, GOODBYE, REPORTED, TAKEOVER, BROKER_AWAY]
      description: What decided it.
    reason: {type: string, description: Its explanation at that time.}

History:
  description: One page of the history.
  type: object
  required: [partial, keptSince, entries]
  properties:
    partial:
      type: boolean
      description: True if this node still lacks the data of other nodes, reaches no majority, or its disk is behind.
    keptSince: {type: integer, format: int64, description: Entries from before this Unix time may have been pruned. 0 if none were.}
    next:
      type: string
      description: Pass it as `after` to go on. Only the last page lacks it, and any page may be short or empty.
    entries: {type: array, items: {$ref: '#/HistoryEntry'}, description: Newest first.}

HistoryEntry:
  description: Something that has happened.
  type: object
  required: [at, kind, subject, state, node]
  properties:
    at: {$ref: '#/Time', description: 'When it happened. With `since`, when it ended.'}
    kind:
      type: string
      enum: [client, run, checks, alert, notice, change, node, phial]
      description: >-
        A verdict about a client, a job's run, many failed checks, an alert, who was told of it or muted it, an operator's change, a verdict about a
        node, or what a node says about itself.
    subject: {type: string, description: The id or prefix that it is about. Empty for the whole cluster.}
    state:
      type: string
      description: >-
        The new verdict. For a run `succeeded` or `failed`, for an alert `open` or `closed`, for a notice `told` or `muted`, and
        for `phial` one of `started`, `stopped`, `crashed`, `blind` and `lost`. Empty for a change.
    node: {type: string, description: The node that wrote it.}
    reason: {type: string, description: The explanation at that time.}
    from: {type: string, description: The previous verdict.}
    evidence: {type: string, description: 'What decided the verdict, as in `PastVerdict`.'}
    partial: {type: boolean, description: True if a node out of reach may have known better.}
    durationMs: {type: integer, format: int64, description: 'How long the run took, if it reported its start.'}
    exitCode: {type: integer, description: The exit code of the run.}
    log: {type: string, description: What the run sent. It is text without colour codes. U+FFFD replaces bytes that are not UTF-8.}
    caller: {type: string, description: The address that reported the run.}
    author: {type: string, description: The operator who made the change or the mute.}
    since: {$ref: '#/Time', description: 'When the outage, the failed checks, the incident, the process, the monitoring gap or the loss began.'}
    downMs: {type: integer, format: int64, description: 'For a closed alert, as in `Alert`.'}
    outages: {type: integer, description: 'For a closed alert, as in `Alert`.'}
    unknownMs: {type: integer, format: int64, description: 'For a closed alert, as in `Alert`.'}
    episode: {type: string, description: The same in all entries about one alert.}
    alertKind: {type: string, description: 'As `kind` in `Alert`.'}
    receiver: {type: string, description: The name of the receiver that was told.}
    ending: {type: string, description: Why the alert was closed.}
    cause: {type: string, description: 'The cause of the monitoring gap, as in `BlindTime`.'}

Availability:
  description: For how long a client or group was up. The four lengths add up to the whole time.
  type: object
  required: [partial, from, to, upMs, downMs, leftMs, unknownMs, outages, availability, clientCount, clients, gaps, parts]
  properties:
    partial: {type: boolean, description: 'As in `History`, or a node did not say which of its clients are UNKNOWN.'}
    from: {$ref: '#/Time', description: The start.}
    to: {$ref: '#/Time', description: The end.}
    upMs: &upMs {type: integer, format: int64, description: 'ALIVE, or SUSPECT and then ALIVE again.'}
    downMs: &downMs {type: integer, format: int64, description: 'DEAD, or SUSPECT and then DEAD.'}
    leftMs: &leftMs {type: integer, format: int64, description: After a graceful shutdown.}
    unknownMs: &unknownMs {type: integer, format: int64, description: 'Without a verdict, or in a gap.'}
    outages: &outages {type: integer, description: 'How often it went down, or was down at the start.'}
    availability: &availability
      type: [number, 'null']
      description: upMs / (upMs + downMs). Null if both are 0.
    clientCount: {type: integer, description: How many clients were counted.}
    clients:
      type: array
      description: The 100 that were down longest, in that order.
      items:
        type: object
        required: [id, upMs, downMs, leftMs, unknownMs, outages, availability]
        properties:
          id: {type: string, description: The client's id.}
          upMs: *upMs
          downMs: *downMs
          leftMs: *leftMs
          unknownMs: *unknownMs
          outages: *outages
          availability: *availability
    parts:
      type: array
      description: The equal parts of the time that were asked for, oldest first. The rest of each is unknown.
      items:
        type: object
        required: [upMs, downMs, leftMs]
        properties: {upMs: *upMs, downMs: *downMs, leftMs: *leftMs}
    gaps:
      type: array
      description: The 100 longest times in which Phial could not tell, oldest first.
      items:
        type: object
        required: [from, to, cause]
        properties:
          from: {$ref: '#/Time', description: The start.}
          to: {$ref: '#/Time', description: The end.}
          cause:
            type: string
            enum: [DOWN, BLIND, LOST, PRUNED]
            description: No node ran, there was a monitoring gap, a node dropped history, or it was pruned.

Trace:
  description: A client's recent heartbeats and suspicion.
  type: object
  required: [now, since, beats, phi, suspectPhi, deadPhi, suspectAt, deadAt, graceMs]
  properties:
    now: {$ref: '#/Time', description: The time on the node that monitors the client.}
    since: {$ref: '#/Time', description: When the recording starts.}
    beats:
      type: array
      items: {$ref: '#/Time'}
      description: When heartbeats, registrations and planned pauses arrived, oldest first.
    phi:
      type: array
      items: {type: array, items: {type: number}}
      description: >-
        Pairs of Unix time in milliseconds and phi, oldest first, to join with straight lines. A
        heartbeat has two at the same time, the peak and 0.
    suspectPhi: {type: number, description: The threshold for SUSPECT.}
    deadPhi: {type: number, description: The threshold for DEAD.}
    suspectAt:
      type: [integer, 'null']
      format: int64
      description: >-
        When silence makes it SUSPECT, in Unix milliseconds. Null once it is SUSPECT, DEAD or LEFT.
    deadAt:
      type: [integer, 'null']
      format: int64
      description: When silence makes it DEAD. Null once it is DEAD or LEFT.
    graceMs:
      type: [integer, 'null']
      format: int64
      description: The grace of a job or of a service with a fixed timeout, otherwise null.

BeatReply:
  description: Confirms a heartbeat.
  type: object
  required: [id, intervalMs]
  properties:
    id: {type: string, description: The client's id.}
    intervalMs:
      type: [integer, 'null']
      format: int64
      description: The interval that the node chose or this heartbeat declared, otherwise null.

Session:
  description: What a client needs to send datagrams. Bytes are hexadecimal.
  type: object
  required: [session, key, intervalMs]
  properties:
    session: {type: string, description: The 4 bytes that start each heartbeat.}
    key: {type: string, description: The 16 bytes that authenticate datagrams. Keep them secret.}
    ticket: {type: string, description: 8 bytes that bind the session to the id. Absent if open.}
    intervalMs: {type: integer, description: The time between heartbeats.}
    firstBeatMs: {type: integer, description: 'The delay of the first heartbeat, if the node chose one.'}
    quietMaxMs: {type: integer, description: 'The longest planned pause, if below 24 h.'}

Ejection:
  description: Answers a sick pod that asks to leave its Service.
  type: object
  required: [grantMs, reason]
  properties:
    grantMs: {type: integer, format: int64, description: 'How long it may stay out, counted from its request. 0 if it is not ejected.'}
    reason: {type: string, description: Why it is not ejected. Otherwise empty.}
    keepMs: {type: integer, format: int64, description: 'How long it may stay in although its own probe fails, counted from its request.'}

GoodbyeReply:
  description: Answers a graceful shutdown, a failure or the results of checks.
  type: object
  required: [id]
  properties:
    id: {type: string, description: The client's id.}

Summary:
  description: The whole cluster at one moment.
  type: object
  required: [at, self, cluster, partial, clients, beatsPerSecond, mistakes, nodes, unmet, restarting]
  properties:
    at: {$ref: '#/Time', description: The time on the answering node.}
    self: {type: string, description: The answering node.}
    cluster: {type: string, description: The cluster's name.}
    partial:
      type: boolean
      description: >-
        The totals may be wrong, because a node did not answer, a node is loading clients after a
        start or a failover, or some nodes are out of reach.
    clients:
      $ref: '#/VerdictCounts'
      description: >-
        The clients of all nodes that answered. A client that is moving between nodes may count
        twice or not at all.
    beatsPerSecond:
      type: [number, 'null']
      description: The heartbeats accepted in the last second. Null unless the caller may read `*`.
    mistakes:
      oneOf: [{$ref: '#/Mistakes'}, {type: 'null'}]
      description: Counted since these nodes started. Null unless the caller may read `*`.
    nodes: {type: array, items: {$ref: '#/NodeSummary'}, description: Sorted by id.}
    unmet:
      type: array
      items: {$ref: '#/Expectation'}
      description: The first 100 expectations that are not met and that the caller may read.
    restarting:
      type: array
      items: {type: string}
      description: >-
        The ids of clients that keep restarting, whatever their verdict. Each node names at most
        100, and the caller sees those that it may read.

Alerts:
  description: What is wrong now.
  type: object
  required: [partial, alerts]
  properties:
    partial: {type: boolean, description: 'A node did not answer or takes clients over, so the list may be out of date.'}
    alerts: {type: array, items: {$ref: '#/Alert'}, description: Newest first.}

FailingMember:
  description: A failing member of a group, or an overdue client.
  type: object
  required: [id, reason]
  properties:
    id: {type: string, description: The client's id.}
    reason: {type: string, description: Why it is failing.}

Alert:
  description: One open alert. Unknown texts are empty.
  type: object
  required: [key, kind, subject, group, count, examples, members, warning, reason, details, zone, machine, openedAt, closesAt, mutedUntil,
    mutedBy, episode, since, recoveredAt, downMs, outages, unknownMs, description, runbook, severity, labels]
  properties:
    key: {type: string, description: Stays the same while the alert is open.}
    kind:
      type: string
      enum: [CLIENT, GROUP, MANY, MACHINE, PHIAL, BLIND, CERTIFICATE]
      description: One failed client, a group below its minimum, many failed clients, a lost machine, a problem of a node, a monitoring gap, or a certificate that expires soon.
    subject: {type: string, description: 'The id of a client or node, the cause of a monitoring gap, or a prefix, which may be empty.'}
    group: {type: string, description: The group that the subject is or belongs to.}
    count: {type: integer, description: 'The failed clients, the members that a group lacks, the problems, or the postponed verdicts.'}
    examples: {type: array, items: {type: string}, description: A few of the many failed clients.}
    members: {type: array, items: {$ref: '#/FailingMember'}, description: 'The three members of a group that failed last, or up to 20 clients that a monitoring gap has left overdue.'}
    warning: {type: boolean, description: 'It can wait, because the groups concerned have their minimum. Also true for a certificate, and for a lower `severity`. It can change while the alert is open.'}
    reason: {type: string, description: What is wrong.}
    details: {type: string, description: "The client's last payload, such as the end of a job's log."}
    zone: {type: string, description: The client's zone.}
    machine: {type: string, description: The machine of all its clients. Empty if they named none or different ones.}
    openedAt: {$ref: '#/Time', description: When the alert opened.}
    closesAt:
      type: [integer, 'null']
      format: int64
      description: When it closes if its subject stays well, in Unix milliseconds. Null until the subject is well.
    mutedUntil:
      type: [integer, 'null']
      format: int64
      description: When its mute ends, in Unix milliseconds. Null if it is not muted.
    mutedBy: {type: string, description: Who set that mute.}
    episode: {type: string, description: Names its entries in the history.}
    since: {$ref: '#/Time', description: 'When its subject first went down, or else was first found failing.'}
    recoveredAt:
      type: [integer, 'null']
      format: int64
      description: Since when its subject is well again, in Unix milliseconds. Null until then.
    downMs:
      type: [integer, 'null']
      format: int64
      description: How much of the time from `since` to `recoveredAt` a client, group or node was down, as in `Availability`. Null until it has recovered.
    outages: {type: [integer, 'null'], description: How many outages it had in that time.}
    unknownMs: {type: [integer, 'null'], format: int64, description: How much of that time is unknown.}
    description: {type: string, description: That of its expectation.}
    runbook: {type: string, description: "That of its expectation. An alert about Phial has a path to append to a node's URL, such as `/runbook#clock`."}
    severity: {type: string, enum: [critical, warning, info], description: As Alertmanager gets it.}
    labels: {type: object, additionalProperties: {type: string}, description: Those of its expectation.}

Expectations:
  description: What should exist.
  type: object
  required: [partial, total, expectations]
  properties:
    partial: {type: boolean, description: 'Expectations or live clients may be missing, so `met` may be false although all is well.'}
    total: {type: integer, description: 'How many match, whatever the limit.'}
    expectations: {type: array, items: {$ref: '#/Expectation'}, description: Sorted by id.}

Expectation:
  description: A client that must exist, or a group that needs a minimum of live members.
  type: object
  required: [id, kind, min, live, met, source]
  properties:
    id: {type: string, description: The client's id or the group's prefix.}
    min: {type: integer, description: The group's minimum. 0 for a single client.}
    live:
      type: integer
      format: int64
      description: The clients that have given a sign of life and are neither DEAD nor LEFT. A group counts no jobs.
    met: {type: boolean, description: 'Enough live clients were counted, a single one does not keep failing or restarting, and no controller reports a fault.'}
    source: {type: string, enum: [api, settings], description: Where it was declared.}
    kind: {type: string, enum: [client, group, job, probe], description: What is expected.}
    description: {type: string, description: What its alerts repeat.}
    runbook: {type: string, description: The link that its alerts repeat.}
    severity: {type: string, enum: [critical, warning, info], description: 'The highest severity of its alerts, if one was chosen.'}
    labels: {type: object, additionalProperties: {type: string}, description: What its alerts carry to Alertmanager.}
    set: {type: string, description: 'The set that has applied it, if any.'}
    certificateExpiresAt: {$ref: '#/Time', description: The end of the certificate that a probe saw last.}
    management:
      type: object
      description: Only if a controller manages it. The parameters `managed-by`, `live`, `fault`, `failing`, `critical`, `machine`, `ready`, `unready`, `replace-within` and `cursor` that apply.
      additionalProperties: {type: string}
    probe: &probe
      type: object
      description: Only for a probe. Its `url` without the query, its `interval`, and its other parameters that differ from their defaults. `secrets` is a mask.
      additionalProperties: {type: string}
    schedule: &schedule
      type: object
      description: Only for a job. The parameters `cron`, `on-calendar`, `tz`, `interval`, `grace`, `max-run` and `post-only` that apply.
      additionalProperties: {type: string}
    defaulted: &defaulted
      type: array
      description: The names in `schedule` whose values nobody has chosen, and that follow the schedule. Leave them out when you send it back.
      items: {type: string}

ExpectReply:
  description: Confirms an expectation.
  type: object
  required: [id, min]
  properties:
    id: {type: string, description: A group's id has no final slash.}
    min: {type: integer, description: The group's minimum. 0 for a single client.}
    replacedMin: {type: integer, description: 'The minimum of the group that this client, job or probe has replaced.'}
    replaced: {type: string, description: 'Describes the expectation that this one has replaced, if they differ and the caller may read it.'}
    schedule: *schedule
    defaulted: *defaulted
    probe: *probe
    firstResult:
      type: object
      description: Only with `first-call`, and if that call has ended in time. It counts for no verdict.
      required: [outcome, cause]
      properties:
        outcome: {type: string, enum: [PASSED, BAD_ANSWER, NO_ANSWER, PORT_CLOSED, NOT_MADE], description: How the call ended.}
        cause: {type: string, description: What went wrong. Empty after a success.}
    pingPath: {type: string, description: The path of a new ping URL. No other response has it.}
    pingUrl: {type: string, description: 'The whole URL, if `http.public-url` is set.'}

ForgetReply:
  description: What was forgotten.
  type: object
  required: [removed, retired, alerted, gone]
  properties:
    removed: {type: boolean, description: The id was expected.}
    retired: {type: boolean, description: The client was DEAD and is now LEFT.}
    alerted: {type: boolean, description: An alert stood for it and no longer waits for it.}
    gone: {type: boolean, description: The id is that of a node that no longer counts for the majority.}

ForgetAllReply:
  description: What was removed.
  type: object
  required: [removed]
  properties:
    removed: {type: integer, description: 'How many expectations, jobs, mutes and sign-ins there were.'}

Changes:
  description: The difference between a file and what was stored.
  type: object
  required: [changes, unchanged]
  properties:
    changes: {type: array, items: {$ref: '#/Change'}, description: 'In the order of the file, with the removals last.'}
    unchanged: {type: integer, description: How many entries were stored as the file declares them.}

Change:
  description: What happens to one entry.
  type: object
  required: [action, kind, id, options]
  properties:
    action: {type: string, enum: [add, change, remove], description: What happens.}
    kind: {type: string, enum: [client, group, job, probe, mute], description: What the entry is.}
    id: {type: string, description: Its id or prefix.}
    options:
      type: object
      description: The options that differ, by name. Secrets are masked.
      additionalProperties:
        type: object
        required: [from, to]
        properties:
          from: {type: string, description: 'The value before, or empty.'}
          to: {type: string, description: 'The value after, or empty.'}

Mutes:
  description: The clients whose alerts are not sent now.
  type: object
  required: [partial, mutes]
  properties:
    partial: {type: boolean, description: 'This node cannot read the store, so the list may be out of date.'}
    mutes: {type: array, items: {$ref: '#/Mute'}, description: Sorted by id.}

Mute:
  description: Receivers get no new alert about these clients.
  type: object
  required: [id, from, until, reason, author]
  properties:
    id: &mutedId {type: string, description: A client's id or a prefix.}
    from: &mutedFrom {$ref: '#/Time', description: When a planned mute begins. 0 if it began when it was set.}
    until: &mutedUntil {$ref: '#/Time', description: When the mute ends.}
    reason: &muteReason {type: string, description: 'Why, or empty.'}
    author: &mutedBy {type: string, description: Who set it.}
    recurring: &recurring
      type: object
      description: Only for a recurring mute, whose present or next window this is. Its `cron` or `on-calendar`, `tz`, `for`, `reason` and `set`.
      additionalProperties: {type: string}

MuteReply:
  description: Confirms a mute.
  type: object
  required: [id, from, until, reason, author]
  properties:
    id: *mutedId
    from: *mutedFrom
    until: *mutedUntil
    reason: *muteReason
    author: *mutedBy
    recurring: *recurring
    replaced: {$ref: '#/Mute', description: 'The earlier mute with this prefix and start, if the caller may read it.'}

Revocations:
  description: The tokens and certificates that no node accepts.
  type: object
  required: [revocations]
  properties:
    revocations: {type: array, items: {$ref: '#/Revocation'}, description: The newest first.}

Revocation:
  description: One revoked token or certificate.
  type: object
  required: [id, at, author]
  properties:
    id: {type: string, description: Its id.}
    at: {$ref: '#/Time', description: When it was revoked.}
    author: {type: string, description: Who revoked it.}

UnmuteReply:
  description: Confirms the end of a mute.
  type: object
  required: [ended]
  properties:
    ended: {type: boolean, description: There was a mute with this prefix.}

VerdictCounts:
  description: The number of clients with each verdict.
  type: object
  required: [ALIVE, SUSPECT, DEAD, LEFT, UNKNOWN]
  properties:
    ALIVE: {type: integer, format: int64, description: Sending heartbeats on time.}
    SUSPECT: {type: integer, format: int64, description: Late or disconnected.}
    DEAD: {type: integer, format: int64, description: Considered failed.}
    LEFT: {type: integer, format: int64, description: Shut down gracefully.}
    UNKNOWN: {type: integer, format: int64, description: Their node has had no heartbeat yet.}

Mistakes:
  description: How often living clients were accused.
  type: object
  required: [beats, suspect, dead]
  properties:
    beats: {type: integer, format: int64, description: The heartbeats judged.}
    suspect: {$ref: '#/MistakeCounts', description: Wrong SUSPECT verdicts.}
    dead: {$ref: '#/MistakeCounts', description: Wrong DEAD verdicts.}
    ceiling: {type: integer, format: int64, description: Silences of living clients that the ceiling judged instead of phi.}

MistakeCounts:
  description: Promised against observed mistakes. The promise was measured only up to phi 4, so DEAD exceeds it.
  type: object
  required: [promised, observed]
  properties:
    promised:
      type: number
      description: The mistakes that the phi thresholds allow for the heartbeats judged.
    observed:
      type: integer
      format: int64
      description: Verdicts from silence that the same incarnation refuted with a heartbeat.

NodeSummary:
  description: A node and what it reports.
  type: object
  required: [id, state, reason, zone, url, slots, answered, clients, beatsPerSecond, impaired,
    problems, peers]
  properties:
    id: {type: string, description: The node's name.}
    state: {$ref: '#/NodeState', description: As the answering node sees it.}
    reason: {type: string, description: Explains the state.}
    zone: {type: string, description: Its failure domain. May be empty.}
    url: {type: string, description: The address of its API.}
    slots: {type: integer, description: The number of slots it owns.}
    answered: {type: boolean, description: It contributed to this summary.}
    clients:
      type: [integer, 'null']
      format: int64
      description: The clients it monitors. Null if it did not answer.
    beatsPerSecond: {type: [number, 'null'], description: As in Summary. Null if it did not answer.}
    impaired: {type: [string, 'null'], description: "Why it has paused judging, or null."}
    problems:
      type: array
      items: {type: string}
      description: >-
        What is wrong with its settings, links, store or disk. A node that finds none of the nodes
        in `join` says so after 15 to 20 s.
    peers:
      type: array
      items: {$ref: '#/Peer'}
      description: What it knows of the other nodes. Empty if it did not answer.

Peer:
  description: What one node sees of another.
  type: object
  required: [id, state, observed, phi, silenceMs, roundTripMs, heard]
  properties:
    id: {type: string, description: The peer's name.}
    state: {$ref: '#/NodeState', description: The peer's state.}
    observed: {type: boolean, description: The node is one of those that monitor the peer.}
    phi: {type: number, description: The suspicion.}
    silenceMs:
      type: integer
      format: int64
      description: The time since the last direct message, or -1.
    roundTripMs: {type: number, description: "The latest round-trip time, or -1."}
    heard:
      type: boolean
      description: >-
        False if expected heartbeats from the peer do not arrive. If only one of two nodes gets heartbeats from the
        other, their link works one way.

NodeList:
  description: The nodes as one of them sees them.
  type: object
  required: [self, epoch, formatLevel, usable, problems, nodes]
  properties:
    self: {type: string, description: The answering node.}
    epoch: {type: integer, format: int64, description: "The view's version, 0 before the first."}
    formatLevel: {type: integer, description: The cluster's format level.}
    usable: {type: boolean, description: The shared store responds.}
    problems:
      type: array
      items: {type: string}
      description: What is wrong with the answering node, one sentence each.
    nodes:
      type: array
      items: {$ref: '#/Node'}
      description: Sorted by id, including the answering node.

Node:
  description: A member of the cluster.
  type: object
  required: [id, zone, state, reason, incarnation, phi, silenceMs, roundTripMs, observed, slots,
    formats, endpoints]
  properties:
    id: {type: string, description: The node's name.}
    zone: {type: string, description: Its failure domain. May be empty.}
    state: {$ref: '#/NodeState', description: Its state.}
    reason: {type: string, description: Explains the state.}
    incarnation:
      type: integer
      format: int64
      description: Grows when it restarts or refutes a suspicion.
    phi: {type: number, description: The suspicion.}
    silenceMs:
      type: integer
      format: int64
      description: The time since its last direct message, or -1.
    roundTripMs: {type: number, description: "The latest round-trip time, or -1."}
    observed: {type: boolean, description: The answering node is one of those that monitor it.}
    slots: {type: integer, description: The number of slots it owns.}
    formats: {$ref: '#/FormatLevels', description: The format levels that it reads.}
    endpoints: {$ref: '#/Endpoints', description: Its addresses.}

FormatLevels:
  description: A range of format levels.
  type: object
  required: [lowest, highest]
  properties:
    lowest: {type: integer, description: The first level.}
    highest: {type: integer, description: The last level.}

Endpoints:
  description: A node's addresses, each as `host:port`, or null if that port is off.
  type: object
  required: [gossip, tcp, udp, http, url]
  properties:
    gossip: {type: string, description: For other nodes.}
    tcp: {type: [string, 'null'], description: For heartbeats over plain TCP.}
    udp: {type: [string, 'null'], description: For heartbeats over UDP.}
    http: {type: [string, 'null'], description: For this API without TLS.}
    url: {type: string, description: The URL of this API. It has TLS if `http` is null.}

View:
  description: Which node owns which slot.
  type: object
  required: [epoch, partial, nodes, owners]
  properties:
    epoch: {type: integer, format: int64, description: "The view's version, 0 before the first."}
    partial:
      type: boolean
      description: >-
        The view contains an unreachable node or belongs to the smaller side of a partition.
    nodes: {type: array, items: {type: string}, description: "The nodes' ids, sorted."}
    owners:
      type: array
      items: {type: integer}
      description: An index into `nodes` for each of the 4,096 slots. Empty before the first view.

StreamMessage:
  description: One server-sent event.
  oneOf: [{$ref: '#/VerdictMessage'}, {$ref: '#/MissedMessage'}]
  discriminator:
    propertyName: event
    mapping: {verdict: '#/VerdictMessage', missed: '#/MissedMessage'}

VerdictMessage:
  description: The server-sent event for a verdict change.
  type: object
  required: [event, id, data]
  properties:
    event: {type: string, enum: [verdict], description: The event's type.}
    id: {type: string, description: Pass it as `Last-Event-ID` to resume.}
    data: {$ref: '#/VerdictEvent', description: The change.}

MissedMessage:
  description: The server-sent event for a gap.
  type: object
  required: [event, data]
  properties:
    event: {type: string, enum: [missed], description: The event's type.}
    data: {$ref: '#/MissedEvents', description: The size of the gap.}

VerdictEvent:
  description: A verdict change. Use `judge`, `life` and `number` together to skip duplicates.
  type: object
  required: [at, kind, id, incarnation, from, to, reason, phi, judge, life, number, epoch, partial]
  properties:
    at: {$ref: '#/Time', description: When it was decided.}
    kind: {type: string, enum: [client, node], description: What the subject is.}
    id: {type: string, description: The subject.}
    incarnation: {type: integer, format: int64, description: "The subject's incarnation, or 0."}
    from:
      $ref: '#/NodeState'
      description: The previous verdict or state. UNKNOWN for a new subject. It equals `to` when a DEAD job fails again.
    to: {$ref: '#/NodeState', description: The new verdict or state. Only nodes become UNREACHABLE.}
    reason: {type: string, description: Explains the change.}
    phi: {type: number, description: The suspicion at that moment.}
    judge: {type: string, description: The deciding node.}
    life: {type: integer, format: int64, description: Identifies the judge's run.}
    number:
      type: integer
      format: int64
      description: The sequence number in that run. Negative for events outside the shared log.
    epoch: {type: integer, format: int64, description: The version of the judge's view.}
    partial:
      type: boolean
      description: >-
        Another node may know better. The judge could not reach all nodes, or has had no heartbeat from the
        client since a failover or since losing a peer.

MissedEvents:
  description: Marks a gap in the event stream.
  type: object
  required: [missed]
  properties:
    missed:
      type: [integer, 'null']
      format: int64
      description: The number of lost events. Null if unknown, or if the caller may not read `*`.

Health:
  description: The result of a probe that passed.
  type: object
  required: [status, checks]
  properties:
    status: {type: string, enum: [ok], description: Always `ok`.}
    checks: {$ref: '#/Checks', description: The checks that ran.}
    problems:
      type: array
      items: {type: string}
      description: What is wrong although the node works. Problems do not change the status.

Caller:
  description: What the caller may do.
  type: object
  required: [open, subject, tokenId, beat, read, expect, probe, admin, expiresAt, signedIn]
  properties:
    open: {type: boolean, description: The node checks no credentials.}
    subject: {type: string, description: The caller's name. Empty without credentials.}
    tokenId: {type: string, description: The id that revokes its token or certificate. Empty without one.}
    beat: {type: array, items: {type: string}, description: The id prefixes that it may send heartbeats for. A pod has `NAMESPACE/*/POD`.}
    read: {type: array, items: {type: string}, description: The id prefixes that it may see.}
    expect: {type: array, items: {type: string}, description: The id prefixes that it may expect.}
    probe: {type: boolean, description: It may add probes.}
    signedIn: {type: boolean, description: The rights come from the cookie of the dashboard.}
    admin: {type: boolean, description: It has the admin right.}
    expiresAt:
      type: [integer, 'null']
      format: int64
      description: When the rights end, in Unix milliseconds. Null if they do not.

DrainReply:
  description: Confirms that the node stops.
  type: object
  required: [draining]
  properties: {draining: {type: boolean, description: Always true.}}

LogLevel:
  description: The level of Phial's own loggers.
  type: object
  required: [level]
  properties: {level: {type: string, description: As in `log.level`.}}

FormatLevel:
  description: The cluster's format level.
  type: object
  required: [formatLevel]
  properties: {formatLevel: {type: integer, description: The level that nodes write.}}

AlertTest:
  description: The answers to a test message.
  type: object
  required: [receivers]
  properties:
    receivers:
      type: array
      description: One item for each of `alerts.receivers`.
      items:
        type: object
        required: [name, format, accepted, answer]
        properties:
          name: {type: string, description: The receiver's name.}
          format: {type: string, enum: [slack, text, alertmanager, discord, teams, telegram, pagerduty], description: What it was sent.}
          accepted: {type: boolean, description: Whether it answered with a status of 2xx and nothing shows that it dropped the message.}
          answer: {type: string, description: 'Its status, with the start of its answer if it refused, or why there was none.'}

Configuration:
  description: The settings of one node.
  type: object
  required: [settings]
  properties:
    settings:
      type: array
      items:
        type: object
        required: [name, value, source]
        properties: {name: {type: string}, value: {type: string}, source: {type: string}}
      description: Each setting, its value and where that came from.
