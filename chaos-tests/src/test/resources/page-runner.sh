# Functions for the script that DocumentedCommandsIT makes from a page. The test's timeout ends all waiting.
ip link set lo up
ln -s "$ROOT"/{bin,detector,cluster-demo,chaos-tests,docs,image} .
cp -r "$ROOT/helm" .

# Maven cannot rebuild the jars that are under test, so CI must run the very same command.
mvn() { grep -qF "mvn $*" "$ROOT/.ci/run"; }

# Unlike set -e, this trap does not reach background loops, which must outlive a refused connection.
once() {
  trap 'echo "failed: $BASH_COMMAND"; exit 1' ERR
  eval "$1"
  trap - ERR
}

expect() {
  until (eval "$1") 2>&1 | tee output | tr '\n' ' ' | grep -E -- "$2" >/dev/null; do
    sleep 1
  done
  cat output
}

stop_at() {
  : >output
  set -m
  (eval "$1") >output 2>&1 &
  set +m
  until grep -qE -- "$2" output; do
    kill -0 $! || exit 1
    sleep 0.2
  done
  kill -- -$!
  wait $!
  cat output
}
