# Values for container tests: the defaults, plus events on stdout.
image: {repository: phial, tag: dev}
# Tests read one line per verdict change.
node: {config: {events.print: true}}
# There is no API server. PodTokens issues the agent's token.
auth: {kubernetes: {enabled: false}}
# Nothing provides volumes.
persistence: {enabled: false}
