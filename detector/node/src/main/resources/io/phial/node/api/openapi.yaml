# Nodes route and validate requests by this file, and serve it at /openapi.json together with
# schemas.yaml. To add an endpoint, describe it here and handle its operationId in HttpApi.
#
# Every operation must declare its "security", which RequiredRight reads and the node enforces.
# Share parameters with YAML anchors: a starting node does not resolve $ref.
# "x-must-be" completes the error "NAME must be ..., was VALUE". Enums, booleans and integer ranges
# need none.
openapi: 3.1.0
info:
  title: Phial
  version: '1'
  summary: Send heartbeats, and find out which clients and nodes are alive.
  description: >-
    Every node answers for the whole cluster. Every GET also accepts
    HEAD. Unknown and repeated query parameters are refused. Errors are problem documents
    (RFC 9457). Later versions may add fields to any response. The ping URLs of jobs, under /ping/,
    follow the convention of healthchecks.io and are not described here. Nor is the dashboard's /sign-in.
  license: {name: Apache 2.0, identifier: Apache-2.0}
servers:
  - {url: /, description: The node that serves this document.}
tags:
  - {name: clients, description: The verdicts about monitored programs and devices.}
  - {name: beats, description: Heartbeats as HTTP requests.}
  - {name: cluster, description: The nodes and their events.}
  - {name: admin, description: These affect only the answering node.}
  - {name: monitoring, description: 'Probes and metrics. `health.port`, if set, also serves these.'}

paths:
  /v1/clients:
    get:
      operationId: listClients
      security: [{token: [read]}, {certificate: [read]}]
      tags: [clients]
      summary: List clients, sorted by id
      parameters:
        - name: verdict
          in: query
          description: Only clients with this verdict. Lower case is accepted too.
          schema: {type: string, enum: [UNKNOWN, ALIVE, SUSPECT, DEAD, LEFT]}
        - name: limit
          in: query
          description: The page size. 0 returns only the total.
          schema: {type: integer, minimum: 0, maximum: 10000, default: 1000}
        - name: after
          in: query
          description: The last id of the previous page.
          schema: &idText
            type: string
            format: client-id
            maxLength: 128
            examples: [shop/web-0]
            x-must-be: 1 to 128 bytes of printable UTF-8
        - &local
          name: local
          in: query
          description: Only clients that the answering node monitors.
          schema: {type: boolean, default: false}
        - &prefix
          name: prefix
          in: query
          description: >-
            Whole path segments at the start of the id. `shop/web` selects `shop/web/0`, but not
            `shop/webhooks`. Any text may follow a prefix that ends in one of `/ - _ . :`, and a
            final `*` stands for any text. If you may read nothing under it, the status is 403.
          schema: *idText
        - name: search
          in: query
          description: >-
            Only ids that contain these characters. The case of the letters A to Z does not matter.
            Without `local`, this also finds DEAD clients that only the history still knows.
          schema: *idText
      responses:
        '200':
          description: One page of clients.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/ClientPage'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/clients/{id}:
    get:
      operationId: getClient
      security: [{token: [read]}, {certificate: [read]}]
      tags: [clients]
      summary: Show one client and its last verdicts
      parameters:
        - &id
          name: id
          in: path
          required: true
          description: >-
            The client's id, percent-encoded. Slashes may stay, except when you read a client whose
            id ends in `/beat`.
          schema: *idText
        - *local
      responses:
        '200':
          description: The client, with the fields that lists omit.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/Client'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/UnknownClient'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/groups:
    get:
      operationId: listGroups
      security: [{token: [read]}, {certificate: [read]}]
      tags: [clients]
      summary: Count the clients under a prefix, by the next segment of their ids
      description: >-
        Counting scans the clients. A node reuses its counts for 0.3 s per 10,000 of its clients,
        at least 0.3 s and at most 30 s.
      parameters:
        - *prefix
        - name: limit
          in: query
          description: The most groups to list. 0 returns only the total.
          schema: {type: integer, minimum: 0, maximum: 100, default: 100}
      responses:
        '200':
          description: One level of the tree of ids.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/Groups'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/alerts:
    get:
      operationId: listAlerts
      security: [{token: [read]}, {certificate: [read]}]
      tags: [clients]
      summary: List what is wrong now
      description: Any node answers from its copy, which is up to two seconds old.
      responses:
        '200':
          description: The open alerts that the caller may read. Any read right shows those about Phial itself.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/Alerts'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/expectations:
    get:
      operationId: listExpectations
      security: [{token: [read]}, {certificate: [read]}]
      tags: [clients]
      summary: List the expected clients and groups, and whether they are there
      parameters:
        - *prefix
        - name: kind
          in: query
          description: Only those of this kind.
          schema: {type: string, enum: [client, group, job, probe]}
        - name: search
          in: query
          description: Only ids that contain these characters, in upper or lower case.
          schema: *idText
        - name: met
          in: query
          description: Only those that are met, or only those that are not.
          schema: {type: boolean}
        - name: limit
          in: query
          description: The most to list.
          schema: {type: integer, minimum: 0, maximum: 1000000, default: 1000000}
      responses:
        '200':
          description: The expectations that the caller may read.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/Expectations'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/expectations/{id}:
    parameters: [*id]
    put:
      operationId: expect
      security: [{token: [expect]}, {certificate: [expect]}]
      tags: [clients]
      summary: Expect a client, a job, a probe, or a minimum of live members in a group
      description: >-
        Replaces an earlier expectation with this id. `cron`, `on-calendar` or `interval` makes the client a job with
        a ping URL. A job keeps its URL unless you give `new-url`, and its schedule unless you give another.
        `url` makes it a probe, which also needs the `probe` right. A probe keeps its `url` unless you give
        another, and its other options unless you give any of them. It keeps its secrets while the scheme, host and port stay.
      parameters:
        - name: min
          in: query
          description: Above 0, the id is a prefix such as `shop/web` or `web-`, which needs this many live members.
          schema: {type: integer, minimum: 0, maximum: 100000000, default: 0}
        - &expect-cron
          name: cron
          in: query
          description: When the job runs, as the five fields of a crontab.
          schema: {type: string, examples: ['0 3 * * 1-5']}
        - &expect-on-calendar
          name: on-calendar
          in: query
          description: When the job runs, as `OnCalendar` of a systemd timer, instead of `cron`.
          schema: {type: string, examples: ['Mon..Fri 03:00']}
        - &expect-tz
          name: tz
          in: query
          description: The time zone of `cron` or `on-calendar`, such as Europe/Berlin. The default is UTC.
          schema: {type: string}
        - &expect-interval
          name: interval
          in: query
          description: The time between runs, up to 400d, instead of `cron`. For a probe 100ms to 24h, by default 5s.
          schema: {type: string, examples: [6h]}
        - &expect-grace
          name: grace
          in: query
          description: How late a run may be, up to 31d. Needs a schedule.
          schema: {type: string}
        - &expect-max-run
          name: max-run
          in: query
          description: The longest run time, up to 31d. Needs a schedule.
          schema: {type: string}
        - &expect-post-only
          name: post-only
          in: query
          description: Only a POST counts as a ping, so the preview of a link in a chat does not. It stays until you give `false`. Needs a schedule.
          schema: {type: boolean}
        - &expect-url
          name: url
          in: query
          description: The address to probe. It begins with https, http, tcp, grpc or grpcs. Readers see its query as `******`. Send that mask to keep the query while the scheme, host and port stay.
          schema: {type: string}
        - &expect-timeout
          name: timeout
          in: query
          description: A probe fails after this time, up to 60s. The default is 5s, or the interval if that is shorter.
          schema: {type: string}
        - &expect-failures
          name: failures
          in: query
          description: So many failed calls in a row make a probed client DEAD, 1 to 60. The default is 4.
          schema: {type: string}
        - &expect-status
          name: status
          in: query
          description: The HTTP status that a probe needs. By default, any 2xx will do.
          schema: {type: string}
        - &expect-text
          name: text
          in: query
          description: What the first 4 MiB of the answer must contain, in up to 128 characters.
          schema: {type: string}
        - &expect-warn-before
          name: warn-before
          in: query
          description: How long before its end a certificate raises a warning, or 0s for never. The default is 14d.
          schema: {type: string}
        - &expect-proxy
          name: proxy
          in: query
          description: With `true`, the probe goes through the proxy of the settings.
          schema: {type: string}
        - &expect-with-secrets
          name: with-secrets
          in: query
          description: The body replaces the probe's secrets. An empty one removes them.
          schema: {type: boolean, default: false}
        - &expect-first-call
          name: first-call
          in: query
          description: The node calls the probe's target once, and waits up to 6 s to return `firstResult`.
          schema: {type: boolean, default: false}
        - &expect-description
          name: description
          in: query
          description: One line that its alerts repeat. It stays until you give another, or an empty one.
          schema: {type: string, examples: [The shop's front door]}
        - &expect-runbook
          name: runbook
          in: query
          description: A link that its alerts repeat. It stays like `description`.
          schema: {type: string, examples: ['https://wiki.example/shop']}
        - &expect-severity
          name: severity
          in: query
          description: The highest severity of its alerts, which is critical, warning or info. It stays like `description`.
          schema: {type: string, examples: [warning]}
        - &expect-labels
          name: labels
          in: query
          description: A label that its alerts carry to Alertmanager, as `NAME=VALUE`. Repeat it for each. They stay like `description`.
          schema: {type: array, maxItems: 16, items: {type: string, examples: [team=shop]}}
        - name: managed-by
          in: query
          description: >-
            For controllers. The controller's id as a client. The request then replaces all options, a job needs no
            schedule and gets no ping URL, and a group has one alert for all of its members.
          schema: {type: string}
        - name: live
          in: query
          description: With `managed-by`. The number of a group's live members, if they send no heartbeats themselves.
          schema: {type: integer, minimum: 0, maximum: 100000000}
        - name: fault
          in: query
          description: With `managed-by`. What is wrong with a group, in up to 240 characters. It opens the group's alert, as a warning while the minimum is met.
          schema: {type: string}
        - name: failing
          in: query
          description: With `managed-by`. How many members the fault is about. A chat is notified again when that grows.
          schema: {type: integer, minimum: 0, maximum: 100000000}
        - name: critical
          in: query
          description: With `managed-by`. The fault keeps the group below its minimum, for long or again and again.
          schema: {type: boolean}
        - name: machine
          in: query
          description: With `managed-by`. The lost machine because of which the group lacks members. That machine's alert then covers the group.
          schema: {type: string, examples: [host-12]}
        - name: ready
          in: query
          description: With `managed-by`. How many members get traffic. The nodes never eject the last of them.
          schema: {type: integer, minimum: 0, maximum: 100000000}
        - name: unready
          in: query
          description: With `managed-by`. Hashes of up to 50 members that get no traffic. Each is the CRC-32 of the last part of an id, modulo 36^5, in base 36. If one of them also keeps failing, the group lacks it only once.
          schema: {type: string, examples: ["x2k9p,4hq0z"]}
        - name: replace-within
          in: query
          description: With `managed-by`. How long a group may lack members that have left in order. The default is 2m.
          schema: {type: string}
        - name: cursor
          in: query
          description: With `managed-by`. Up to 32 letters and digits, which the controller can read back after a restart.
          schema: {type: string}
        - &expect-new-url
          name: new-url
          in: query
          description: Replaces the job's ping URL.
          schema: {type: boolean, default: false}
        - name: replace
          in: query
          description: >-
            Without it, a job or a probe does not take over a live service, a probe does not take over a job, and a group and
            a single client do not replace each other. `true` allows that. `false` also refuses an id that is expected already,
            or that any client still uses.
          schema: {type: boolean}
      requestBody: &secrets
        description: Only with `with-secrets`. Up to 4,096 bytes, in lines of `user=NAME:PASSWORD` for basic authentication, or of headers. No response shows them.
        content: {text/plain: {schema: {type: string, examples: ['X-Api-Key: 7f3a']}}}
      responses:
        '200':
          description: The cluster has stored the expectation.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/ExpectReply'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409':
          description: >-
            The settings declare this id, a controller manages it, its tenant has no room, a job or a probe would change its kind,
            `new-url` names no job, or `replace` does not allow it.
          content: {application/problem+json: {schema: {$ref: 'schemas.yaml#/Problem'}}}
        '503': {$ref: '#/components/responses/Unavailable'}
    patch:
      operationId: changeExpectation
      security: [{token: [expect]}, {certificate: [expect]}]
      tags: [clients]
      summary: Change some options of an expectation, and keep the others
      description: >-
        An empty value returns an option to its default. A job's `cron`, `on-calendar` and `interval` replace each other.
        A probe loses its secrets if its scheme, host or port changes, unless you send them again.
      parameters:
        - name: min
          in: query
          description: The group's minimum.
          schema: {type: integer, minimum: 1, maximum: 100000000}
        - *expect-cron
        - *expect-on-calendar
        - *expect-tz
        - *expect-interval
        - *expect-grace
        - *expect-max-run
        - *expect-post-only
        - *expect-url
        - *expect-timeout
        - *expect-failures
        - *expect-status
        - *expect-text
        - *expect-warn-before
        - *expect-proxy
        - *expect-with-secrets
        - *expect-first-call
        - *expect-description
        - *expect-runbook
        - *expect-severity
        - *expect-labels
        - *expect-new-url
      requestBody: *secrets
      responses:
        '200':
          description: The cluster has stored the change.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/ExpectReply'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404':
          description: The id is not expected.
          content: {application/problem+json: {schema: {$ref: 'schemas.yaml#/Problem'}}}
        '409':
          description: The settings declare this id, a controller manages it, its tenant has no room, or it would change its kind.
          content: {application/problem+json: {schema: {$ref: 'schemas.yaml#/Problem'}}}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      operationId: forget
      security: [{token: [expect]}, {certificate: [expect]}, {token: [admin]}, {certificate: [admin]}]
      tags: [clients]
      summary: Forget an expectation, a job, a DEAD service or a node
      description: >-
        A DEAD client with this id becomes LEFT, whether or not it was expected.
        If the caller has the admin right and the id is that of a silent node, the node is forgotten instead.
        That needs no majority. A client with the same id then takes a second request.
      responses:
        '200':
          description: The id is not expected any more.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/ForgetReply'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409':
          description: The settings declare this id, or it is that of a node that is ALIVE.
          content: {application/problem+json: {schema: {$ref: 'schemas.yaml#/Problem'}}}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/apply:
    post:
      operationId: apply
      security: [{token: [expect]}, {certificate: [expect]}]
      tags: [clients]
      summary: Store the expectations and recurring mutes of a file
      description: >-
        A file with an error changes nothing. After a 503, send it again. Each entry needs the `expect` right for its id, and a new or changed probe
        also the `probe` right. It makes no ping URLs. Give a job a `secret`, or ask for one with `new-url`.
      parameters: &applyParameters
        - name: set
          in: query
          description: The set of the documents that name none. A set owns the entries that it has applied.
          schema: &setName
            type: string
            pattern: '^[A-Za-z0-9._/-]{1,64}$'
            examples: [shop]
            x-must-be: 1 to 64 characters of A-Z a-z 0-9 . _ / -
        - name: prune
          in: query
          description: Also forget the entries of these sets that the file no longer has.
          schema: {type: boolean, default: false}
        - name: replace
          in: query
          description: Take over entries of other sets or of another kind, and live services.
          schema: {type: boolean, default: false}
      requestBody: &declarations
        required: true
        description: Up to 8 MiB of YAML or JSON, with a Content-Length. `phial schema` prints its schema. A node reads no `secret-file`.
        content: {application/yaml: {schema: {type: string, examples: ['expectations: [{id: shop/web, min: 2}]']}}}
      responses: &applyResponses
        '200':
          description: The differences. `apply` has stored them.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/Changes'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409':
          description: Some entries cannot be applied, as `errors` says, or a tenant has no room.
          content: {application/problem+json: {schema: {$ref: 'schemas.yaml#/Problem'}}}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/diff:
    post:
      operationId: diff
      security: [{token: [read]}, {certificate: [read]}]
      tags: [clients]
      summary: Show what applying a file would change
      description: It changes nothing. A caller without the `expect` right for an id does not learn whether its secrets differ.
      parameters: *applyParameters
      requestBody: *declarations
      responses: *applyResponses

  /v1/export:
    get:
      operationId: export
      security: [{token: [read]}, {certificate: [read]}]
      tags: [clients]
      summary: Download the expectations and recurring mutes as a file that can be applied
      description: Secrets are masked, and applying a mask keeps the stored secret. What a controller manages is left out.
      parameters:
        - *prefix
        - name: set
          in: query
          description: Only the entries of this set.
          schema: *setName
      responses:
        '200':
          description: One YAML document for each set, with the entries that the caller may read.
          content: {application/yaml: {}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/mutes:
    get:
      operationId: listMutes
      security: [{token: [read]}, {certificate: [read]}]
      tags: [clients]
      summary: List the mutes
      responses:
        '200':
          description: The mutes whose whole prefix the caller may read.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/Mutes'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/mutes/{id}:
    parameters:
      - name: id
        in: path
        required: true
        description: A client's id or a prefix, percent-encoded. Only `*` also covers the alerts about Phial itself.
        schema: *idText
      - name: from
        in: query
        description: The start of a planned mute, as Unix time in milliseconds, up to 366 days ahead. 0 means now.
        schema: {type: integer, format: int64, minimum: 0, x-must-be: 'a whole number, 0 or more'}
      - name: cron
        in: query
        description: Makes the mute recur. When each window begins, as the five fields of a crontab.
        schema: {type: string, examples: ['0 2 * * 0']}
      - name: on-calendar
        in: query
        description: The same as `OnCalendar` of a systemd timer.
        schema: {type: string, examples: ['Sun 02:00']}
      - name: tz
        in: query
        description: The time zone of `cron` or `on-calendar`. The default is UTC.
        schema: {type: string}
    put:
      operationId: mute
      security: [{token: [expect]}, {certificate: [expect]}]
      tags: [clients]
      summary: Send no alerts about these clients for a while
      description: Replaces an earlier mute with this prefix and start. Verdicts and events do not change.
      parameters:
        - name: for
          in: query
          description: How long the mute lasts, up to 7 days.
          schema: {type: string, default: 1h, examples: [2h30m, 7d]}
        - name: reason
          in: query
          description: Why, for those who read the list.
          schema: *idText
      responses:
        '200':
          description: The cluster has stored the mute.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/MuteReply'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409':
          description: There are too many mutes, or a set or the settings declare this recurring one.
          content: {application/problem+json: {schema: {$ref: 'schemas.yaml#/Problem'}}}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      operationId: unmute
      security: [{token: [expect]}, {certificate: [expect]}]
      tags: [clients]
      summary: End a mute early
      description: >-
        Without `from`, it ends the single mutes of this prefix that have begun. To end a recurring mute for good,
        give its `cron` or `on-calendar`, and its `tz`.
      responses:
        '200':
          description: No mute has exactly this prefix any more.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/UnmuteReply'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409':
          description: The settings declare this recurring mute.
          content: {application/problem+json: {schema: {$ref: 'schemas.yaml#/Problem'}}}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/traces/{id}:
    get:
      operationId: getTrace
      security: [{token: [read]}, {certificate: [read]}]
      tags: [clients]
      summary: Show a client's heartbeats and phi over the last five minutes
      description: >-
        A node always records a limited number of clients. It records any other client from the
        first request on.
      parameters: [*id]
      responses:
        '200':
          description: The recording, ready to draw.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/Trace'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/UnknownClient'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/clients/{id}/beat:
    parameters:
      - *id
      - name: interval
        in: query
        description: The time between heartbeats, 10ms to 7d, or between a job's runs, up to 31d. Without it, the node learns a service's interval.
        schema: &jobTime
          type: string
          pattern: &duration '^([0-9]{1,10}(\.[0-9]{1,3})?(ms|s|m|h|d)){1,5}$'
          examples: [5s, 2h30m, 1d]
          x-must-be: 10ms to 31d (such as 500ms or 2h30m)
      - &grace
        name: grace
        in: query
        description: The client is DEAD when a heartbeat or a run is this late. For a service, this replaces phi. 10ms to 31d.
        schema: *jobTime
      - name: quiet
        in: query
        description: Starts a planned pause of 10ms to 24h. The next heartbeat ends it. Only for services.
        schema:
          type: string
          pattern: *duration
          examples: [30m]
          x-must-be: 10ms to 24h (such as 500ms or 2h30m)
      - &incarnation
        name: incarnation
        in: query
        description: A number that grows with each restart of the client, such as its start time.
        schema:
          type: string
          pattern: '^[0-9]{1,18}$'
          examples: ['1795417000000']
          x-must-be: 1 to 18 digits
      - &profile
        name: profile
        in: query
        description: The profile to judge by. The client must follow `intervalMs` in each reply.
        schema:
          type: string
          pattern: '^[a-z0-9-]{1,16}$'
          examples: [service]
          x-must-be: 1 to 16 of a-z 0-9 -
      - &mode
        name: mode
        in: query
        description: Send `background` to save battery.
        schema: {type: string, enum: [foreground, background]}
      - &nat
        name: nat
        in: query
        description: The idle timeout of the network path, in whole seconds from 0s to 18h.
        schema:
          type: string
          pattern: *duration
          examples: [90s]
          x-must-be: 0s to 18h in whole seconds (such as 90s)
      - &zone
        name: zone
        in: query
        description: The client's failure domain.
        schema:
          type: string
          pattern: '^[A-Za-z0-9._-]{1,64}$'
          examples: [rack-7]
          x-must-be: 1 to 64 of A-Z a-z 0-9 . _ -
      - &machine
        name: machine
        in: query
        description: The host that the client runs on. Alerts carry it as a label.
        schema:
          type: string
          pattern: '^[A-Za-z0-9._-]{1,64}$'
          examples: [host-12]
          x-must-be: 1 to 64 of A-Z a-z 0-9 . _ -
      - &address
        name: address
        in: query
        description: Where its peers can call it. Phial itself never does.
        schema:
          type: string
          pattern: '^([A-Za-z0-9._-]+|\[[0-9A-Fa-f:.]+\]):[1-9][0-9]{0,4}$'
          maxLength: 64
          examples: ['10.0.0.5:8080']
          x-must-be: HOST:PORT or [IPV6]:PORT in at most 64 characters
      - name: service
        in: query
        description: With `true`, the heartbeat is refused if the id is that of a job. Otherwise it would count as a run.
        schema: {type: boolean}
      - name: follow
        in: query
        description: With `false`, the client keeps its interval although it names a profile.
        schema: {type: boolean}
      - name: cron
        in: query
        description: Makes the client a job that runs at these times. Replaces `interval`.
        schema: {type: string, examples: ['0 3 * * 1-5']}
      - name: tz
        in: query
        description: The time zone of `cron`, such as Europe/Berlin. The default is UTC.
        schema: {type: string}
      - name: max-run
        in: query
        description: A job is DEAD when a run has not ended this long after its start. 10ms to 31d.
        schema: *jobTime
      - name: run
        in: query
        description: Reports the start of a job's run, which ends no failure.
        schema: {type: string, enum: [start]}
      - name: exit
        in: query
        description: Reports the end of a job's run. 0 is a success, and any other code makes it DEAD.
        schema: {type: integer, minimum: 0, maximum: 255}
    put:
      operationId: putBeat
      security: [{token: [beat]}, {certificate: [beat]}]
      tags: [beats]
      summary: Send a heartbeat
      description: >-
        The first heartbeat registers the client, whose id must not begin with `tcp:`. A heartbeat is safe to
        retry. Any node accepts it and forwards it to the node that monitors the client.
        With `run`, `exit`, `cron`, `tz` or `max-run`, the request is a step of a job's run. A new
        client without these is a service. For a job, a plain heartbeat is a successful run.
      requestBody: &payload
        description: >-
          The payload, of any content type. Only the end of a long body is kept. An empty body keeps
          the previous payload.
        content: {application/octet-stream: {}}
      responses: &beatResponses
        '200':
          description: The heartbeat was counted.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/BeatReply'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/SlowBody'}
        '409': {$ref: '#/components/responses/OtherKind'}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      operationId: postBeat
      security: [{token: [beat]}, {certificate: [beat]}]
      tags: [beats]
      summary: Send a heartbeat, for tools that cannot PUT
      requestBody: *payload
      responses: *beatResponses
    delete:
      operationId: sayGoodbye
      security: [{token: [beat]}, {certificate: [beat]}]
      tags: [beats]
      summary: Shut down gracefully, or report a failure
      description: >-
        You can reuse the URL of a heartbeat. Its parameters count only if a failure registers an
        unknown client. After a graceful shutdown, a job is forgotten.
      parameters:
        - name: failure
          in: query
          description: Makes the client DEAD with this reason, cut to 100 characters.
          schema: {type: string, examples: [disk-full]}
        - name: check
          in: query
          description: For agents, with `failure`. What the agent concludes from a failed check, as in the `DOWN` line of TCP.
          schema: {type: string, enum: [starting, silent, failed, cancelled]}
        - name: wait
          in: query
          description: How much longer a program that is starting may take, up to 24h.
          schema: *jobTime
      responses:
        '200':
          description: The client is now LEFT, or DEAD after a failure.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/GoodbyeReply'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/UnknownClient'}
        '409': {$ref: '#/components/responses/OtherKind'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/checks/{id}:
    put:
      operationId: putChecks
      security: [{token: [beat]}, {certificate: [beat]}]
      tags: [beats]
      summary: Send the results of a service's last 64 checks
      description: >-
        This is not a heartbeat, and registers nobody. It may be lost, so repeat it after each heartbeat while
        any of these checks has failed. The answer does not wait for the client's owner, which drops
        the results of a job, a probe or an unknown id. The answer to the heartbeat tells of that.
      parameters:
        - {name: id, in: path, required: true, description: "The client's id, percent-encoded.", schema: *idText}
        - name: count
          in: query
          required: true
          description: How many checks this incarnation has had.
          schema: {type: string, pattern: '^[0-9]{1,18}$', examples: ['120'], x-must-be: 1 to 18 digits}
        - name: failed
          in: query
          required: true
          description: One bit for each check, set if it failed, in hexadecimal. The lowest bit is the latest check.
          schema: {type: string, pattern: '^[0-9a-f]{1,16}$', examples: ['5'], x-must-be: 1 to 16 of 0-9 a-f}
        - name: period
          in: query
          required: true
          description: The time between two checks, 1ms to 24h.
          schema: {type: string, pattern: *duration, examples: [1s], x-must-be: 1ms to 24h (such as 500ms or 2h30m)}
        - name: reason
          in: query
          description: Why the latest failed check failed, cut to 100 characters.
          schema: {type: string, examples: [timeout]}
      responses:
        '200':
          description: The node has passed the results on. It does not say whether the client is listed.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/GoodbyeReply'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/ejections/{id}:
    put:
      operationId: askEjection
      security: [{token: [beat]}, {certificate: [beat]}]
      tags: [beats]
      summary: Ask whether a sick pod may leave its Service
      description: >-
        For sidecars, which repeat it every second. One node grants it to at most half of the pod's
        group, and never to its last ready pod. If no pod of the group is well, it keeps them all instead.
        After a 503, an earlier answer holds until it expires.
      parameters:
        - {name: id, in: path, required: true, description: "The pod's id, percent-encoded. Its group ends at the last slash.", schema: *idText}
        - name: state
          in: query
          required: true
          description: A pod that is `dead` comes before one that is `failing` now and then. `well` returns a grant.
          schema: {type: string, enum: [dead, failing, well]}
        - name: ejected
          in: query
          description: The pod holds a grant that has not expired. A node that takes over the decisions can then renew it.
          schema: {type: boolean, default: false}
        - name: unready
          in: query
          description: The pod's own probe has taken it out of its Service.
          schema: {type: boolean, default: false}
        - name: available-ms
          in: query
          description: How long ago that probe let a rollout count the pod as available. 0 if it never did.
          schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}
        - name: failing-ms
          in: query
          description: How long ago that probe made the pod unready, or would have. 0 while it passes.
          schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}
      responses:
        '200':
          description: The decision.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/Ejection'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/sessions:
    post:
      operationId: openSession
      security: [{token: [beat]}, {certificate: [beat]}]
      tags: [beats]
      summary: Register a datagram client and get its key
      description: Counts as a heartbeat. Under access control, use TLS unless you call from loopback.
      parameters: [
        {name: id, in: query, required: true, description: 'The id of the client.',
         schema: {type: string, examples: [shop/sensor-1]}},
        {name: interval, in: query, description: At most 24h., schema: *jobTime},
        *grace, *incarnation, *profile, *mode, *nat, *zone, *machine, *address]
      responses:
        '200':
          description: The client is registered.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/Session'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/OtherKind'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/summary:
    get:
      operationId: getSummary
      security: [{token: [read]}, {certificate: [read]}]
      tags: [cluster]
      summary: Count the clients and show what every node sees
      description: Cheap enough to poll once a second, whatever the number of clients.
      responses:
        '200':
          description: The state of the whole cluster.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/Summary'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/nodes:
    get:
      operationId: listNodes
      security: [{token: [read]}, {certificate: [read]}]
      tags: [cluster]
      summary: List the nodes
      responses:
        '200':
          description: The nodes as the answering node sees them.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/NodeList'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/view:
    get:
      operationId: getView
      security: [{token: [read]}, {certificate: [read]}]
      tags: [cluster]
      summary: Show which node owns which slot
      responses:
        '200':
          description: The answering node's view.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/View'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/events:
    get:
      operationId: streamEvents
      security: [{token: [read]}, {certificate: [read]}]
      tags: [cluster]
      summary: Follow verdict changes as server-sent events
      parameters:
        - name: prefix
          in: query
          description: >-
            Only clients that one of these prefixes selects, as in `listClients`. Repeat the
            parameter for each. Events about nodes are always sent.
          schema: {type: array, maxItems: 16, items: *idText}
        - name: after
          in: query
          description: >-
            The id of the last event received, or 0 for all retained events. Without parameters,
            the stream starts with the next event.
          schema: {type: string, examples: ['0']}
        - name: since
          in: query
          description: >-
            Start near this Unix time in milliseconds. When you resume, earlier events do not count
            as missed.
          schema: &count
            type: integer
            format: int64
            minimum: 0
            examples: [100, 1795417442333]
            x-must-be: a whole number, 0 or more
        - name: tail
          in: query
          description: >-
            Start this many events before `since`, or before the present. When you resume without
            `since`, unread events before that start are reported as missed.
          schema: *count
        - name: Last-Event-ID
          in: header
          description: Takes precedence over `after`. Browsers send it when they reconnect.
          schema: {type: string}
      responses:
        '200':
          description: >-
            An endless stream. The schema describes one event, whose data is JSON. Skip events of
            other types. A node with too many readers sends a `: refused:`
            comment and ends the stream.
          content: {text/event-stream: {schema: {$ref: 'schemas.yaml#/StreamMessage'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/history:
    get:
      operationId: listHistory
      security: [{token: [read]}, {certificate: [read]}]
      tags: [clients]
      summary: List what has happened, newest first
      description: >-
        The caller gets the entries whose subject it may read. Any read right shows the kinds `node`
        and `phial`.
      parameters:
        - &subject
          name: subject
          in: query
          description: Only this id. Use it instead of `prefix`.
          schema: *idText
        - *prefix
        - name: kind
          in: query
          description: Only entries of these kinds. Repeat the parameter for each.
          schema:
            type: array
            maxItems: 9
            items: {type: string, enum: [client, run, checks, ejection, alert, notice, change, node, phial]}
        - name: state
          in: query
          description: Only entries in this state, such as `failed` for runs.
          schema: *idText
        - name: author
          in: query
          description: Only the changes by this subject, or by the token with this id.
          schema: *idText
        - name: from
          in: query
          description: Only entries at or after this Unix time in milliseconds.
          schema: *count
        - name: to
          in: query
          description: Only entries before this Unix time in milliseconds.
          schema: *count
        - name: limit
          in: query
          description: The most entries on a page.
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
        - name: after
          in: query
          description: The `next` of the previous page, which may come from another node.
          schema:
            type: string
            pattern: '^[0-9]{1,19}_[0-9]{1,19}_[0-9]{1,19}$'
            examples: ['1795417442333_1795417442333000_5']
            x-must-be: the next of the previous page
      responses:
        '200':
          description: One page of the history.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/History'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/availability:
    get:
      operationId: getAvailability
      security: [{token: [read]}, {certificate: [read]}]
      tags: [clients]
      summary: Add up for how long a client or group was up
      description: >-
        It counts the clients that the caller may read. More than 10,000 clients or 200,000 verdicts
        get 400.
      parameters:
        - *subject
        - *prefix
        - name: from
          in: query
          description: The start, as Unix time in milliseconds. The default is a day before `to`.
          schema: *count
        - name: to
          in: query
          description: The end. The default and the latest is the present.
          schema: *count
        - name: min
          in: query
          description: >-
            The group is down while fewer of its clients are up, also after graceful shutdowns. By default, that is the minimum
            that was declared for the prefix at each time. Without one, the group is up while any client is.
          schema: {type: integer, minimum: 1, maximum: 10000}
        - name: parts
          in: query
          description: Also add up each of this many equal parts of the time, for a bar.
          schema: {type: integer, minimum: 0, maximum: 400, default: 0}
      responses:
        '200':
          description: The time that was up, down and unknown.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/Availability'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/whoami:
    get:
      operationId: whoAmI
      security: [{}, {token: []}, {certificate: []}]
      tags: [cluster]
      summary: Show the caller's rights
      responses:
        '200':
          description: The rights. Without credentials they are empty, unless the node is open.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/Caller'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/admin/drain:
    post:
      operationId: drain
      security: [{token: [admin]}, {certificate: [admin]}]
      tags: [admin]
      summary: Hand over the clients and stop, as on SIGTERM
      responses:
        '200':
          description: The node has begun to stop.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/DrainReply'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/admin/log-level:
    get:
      operationId: getLogLevel
      security: [{token: [admin]}, {certificate: [admin]}]
      tags: [admin]
      summary: Show the log level
      responses: &levelResponses
        '200':
          description: The current level.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/LogLevel'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}
    put:
      operationId: setLogLevel
      security: [{token: [admin]}, {certificate: [admin]}]
      tags: [admin]
      summary: Change the log level until the node restarts
      parameters:
        - name: level
          in: query
          description: Without it, the node returns to `log.level`.
          schema: {type: string, enum: [trace, debug, info, warn, error]}
      responses: *levelResponses

  /v1/admin/revocations:
    get:
      operationId: listRevocations
      security: [{token: [admin]}, {certificate: [admin]}]
      tags: [admin]
      summary: List the revoked tokens
      responses:
        '200':
          description: The revocations that this node knows.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/Revocations'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/admin/revocations/{id}:
    parameters:
      - name: id
        in: path
        required: true
        description: The id of a token or client certificate, as `/v1/whoami`, the history and the log show it.
        schema:
          type: string
          pattern: '^[0-9a-f]{16}$'
          examples: [5bd1c3a60c524f0e]
          x-must-be: 16 hexadecimal digits
    put:
      operationId: revoke
      security: [{token: [admin]}, {certificate: [admin]}]
      tags: [admin]
      summary: Revoke one token for good
      description: All nodes refuse it, and close the connections and streams that it has opened.
      responses:
        '200':
          description: The cluster has stored the revocation.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/Revocation'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409':
          description: The node checks no tokens, or there are too many revocations.
          content: {application/problem+json: {schema: {$ref: 'schemas.yaml#/Problem'}}}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/admin/prefixes/{id}:
    parameters: [*id]
    delete:
      operationId: forgetAll
      security: [{token: [admin]}, {certificate: [admin]}]
      tags: [admin]
      summary: Free all the room of a prefix
      description: >-
        Removes the expectations, jobs, mutes and sign-ins with this prefix, and makes its services LEFT. The room is free
        a few seconds later. The history stays, and so does what the settings declare. A service that sends another heartbeat is listed anew.
      responses:
        '200':
          description: The cluster has stored the order.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/ForgetAllReply'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/admin/format-level:
    put:
      operationId: raiseFormatLevel
      security: [{token: [admin]}, {certificate: [admin]}]
      tags: [admin]
      summary: Raise the cluster's format level
      description: The level never falls. Versions that cannot read it can no longer join.
      parameters:
        - name: level
          in: query
          required: true
          description: The new level. The current one changes nothing.
          schema: {type: integer, minimum: 1, maximum: 255, examples: [1]}
      responses:
        '200':
          description: The cluster has this level.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/FormatLevel'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409':
          description: A node cannot read the level, the level is lower, or this node is cut off.
          content: {application/problem+json: {schema: {$ref: 'schemas.yaml#/Problem'}}}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/admin/test-alert:
    post:
      operationId: testAlert
      security: [{token: [expect]}, {certificate: [expect]}, {token: [admin]}, {certificate: [admin]}]
      tags: [admin]
      summary: Send a test message to each receiver of alerts
      description: >-
        The answering node sends it, and waits up to 16 s for the receivers. Without the admin right, it goes
        only to the receivers whose prefix the caller may expect.
      responses:
        '200':
          description: What each receiver answered.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/AlertTest'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/admin/config:
    get:
      operationId: getConfig
      security: [{token: [admin]}, {certificate: [admin]}]
      tags: [admin]
      summary: Show the effective configuration
      responses:
        '200':
          description: All settings, with secrets and the paths of URLs masked.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/Configuration'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /v1/admin/backup:
    get:
      operationId: getBackup
      security: [{token: [admin]}, {certificate: [admin]}]
      tags: [admin]
      summary: Download all stored data and the history, for `phial restore`
      description: A node sends two backups at a time. If it cannot finish one, it closes the connection.
      responses:
        '200':
          description: JSON lines in gzip. The last line counts the rows, so a restore refuses a file that was cut.
          content: {application/gzip: {}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /livez:
    get:
      operationId: getLiveness
      security: []
      tags: [monitoring]
      summary: Check that the node's event loops run
      responses: &healthResponses
        '200':
          description: Every check passed.
          content: {application/json: {schema: {$ref: 'schemas.yaml#/Health'}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '503':
          description: A check failed.
          content: {application/problem+json: {schema: {$ref: 'schemas.yaml#/Problem'}}}

  /readyz:
    get:
      operationId: getReadiness
      security: []
      tags: [monitoring]
      summary: Check that the node has joined the cluster and can monitor clients
      description: Losing the shared store or most peers does not make a node unready.
      responses: *healthResponses

  /metrics:
    get:
      operationId: getMetrics
      security: [{token: [read-all]}, {certificate: [read-all]}]
      tags: [monitoring]
      summary: Scrape the node's metrics
      responses:
        '200':
          description: The Prometheus text format.
          content: {text/plain: {schema: {type: string}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '503': {$ref: '#/components/responses/Unavailable'}

  /openapi.json:
    get:
      operationId: getOpenApi
      security: []
      tags: [cluster]
      summary: Download this document
      responses:
        '200':
          description: The OpenAPI document.
          content: {application/json: {schema: {type: object}}}
        '400': {$ref: '#/components/responses/Invalid'}
        '503': {$ref: '#/components/responses/Unavailable'}

components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      bearerFormat: JWT
      description: >-
        Grants `beat`, `read` and `expect` for id prefixes, `probe` and `admin`. `read-all` means `read` for
        `*`. An open node needs no credentials, except for the right `admin`. Every node also
        accepts the token in the file `admin-token` of its data directory, with all rights.
    certificate:
      type: mutualTLS
      description: A client certificate that `tls.client-ca` signed. A token takes precedence.
  responses:
    Invalid:
      description: A parameter is unknown, repeated or invalid.
      content: &problem {application/problem+json: {schema: {$ref: 'schemas.yaml#/Problem'}}}
    Unauthorized:
      description: The token is missing, invalid or expired.
      content: *problem
    Forbidden:
      description: The caller lacks the right, or the Host or Origin is foreign.
      content: *problem
    OtherKind:
      description: >-
        The request does not fit the client's kind. A service has no runs, a job has no silence or session,
        and a job with an operator's schedule refuses a graceful shutdown.
      content: *problem
    UnknownClient:
      description: No client has this id, or the caller may not read it. A node that cannot tell answers 503.
      content: *problem
    SlowBody:
      description: The body took over 10 s to arrive.
      content: *problem
    Unavailable:
      description: The node is starting, is busy or cannot reach another node. Try again.
      headers:
        Retry-After:
          description: The seconds to wait. Sent for heartbeats and graceful shutdowns.
          schema: {type: integer}
      content: *problem
