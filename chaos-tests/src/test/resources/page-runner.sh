# Functions for the script that DocumentedCommandsIT makes from a page. The test's timeout ends all waiting.
set -o pipefail
ip link set lo up
ln -s "$ROOT"/{bin,detector,cluster-demo,chaos-tests,docs,image} .
trap 'find . -maxdepth 1 -type l -delete' EXIT
cp -r "$ROOT/helm" .

# These nodes do not repay the optimising compiler. The node of the access guide runs with it.
export PHIAL_JAVA_OPTS=-XX:TieredStopAtLevel=1

# Maven cannot rebuild the jars that are under test, so CI must run the command instead.
mvn() { grep -qF "mvn $* " "$ROOT/.ci/step" "$ROOT/.ci/rebuild"; }

# As root, these servers switch to their own users, which this namespace lacks. So run them as an unmapped user.
mosquitto() { unshare --user mosquitto "$@"; }
nginx() { unshare --user nginx "$@"; }

# Unlike set -e, this trap does not reach background loops, which must outlive a refused connection.
once() {
  trap 'echo "failed: $BASH_COMMAND"; exit 1' ERR
  eval "$1"
  trap - ERR
}

expect() {
  local begun
  while :; do
    begun=$SECONDS
    (set -e; eval "$1") >output 2>&1 # not as a condition, where bash ignores set -e
    [ $? -eq 0 ] && [[ $(<output) =~ $2 ]] && break
    sleep $((SECONDS - begun > 1 ? 3 : 1)) # slow attempts take the processor from a starting node
  done
  cat output
}

stop_at() {
  : >output
  set -m
  (set -e; eval "$1") >output 2>&1 &
  set +m
  until grep -qE -- "$2" output; do
    kill -0 $! || exit 1
    sleep 0.2
  done
  kill -- -$!
  wait $!
  cat output
}
