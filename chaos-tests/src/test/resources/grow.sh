# Follows one-server.md and then grow.md, for DocumentedCommandsIT. Run it as root, in new mount, network and process
# namespaces. nginx, the user phial and the files' modes are real. The functions ssh and systemctl are stand-ins.
set -e
[ $$ = 1 ] # refuses to mount over the real machine
unset "${!PHIAL_@}" # the build sets PHIAL_NODE_DATA_DIR
trap '[ $? = 0 ] || { echo "failed: $BASH_COMMAND"; tail -n 30 output *.log; }' EXIT

# Prints the first code block of a guide that contains a text.
block() { awk -v RS='```[a-z]*\n' -v text="$2" 'NR % 2 == 0 && index($0, text) { print; found = 1; exit } END { exit !found }' "$ROOT/docs/guides/$1.md"; }
follow() { echo "${SECONDS}s: $*"; block "$@" >step; . ./step; }
await() {
  local end=$((SECONDS + 180))
  until "${@:2}" >output 2>&1 && [[ $(<output) =~ $1 ]]; do
    ((SECONDS < end)) || { echo "no match: $*"; exit 1; }
    sleep 2
  done
}
api() { curl -fsS -H "Authorization: Bearer $(<"$1.token")" "${@:2}"; }

ssh() { MACHINE=${1#root@} unshare --mount bash -ec "new_machine; $2"; }
new_machine() {
  mount -t tmpfs -o mode=755 none /etc/phial
  mount -t tmpfs -o "mode=700,uid=$(id -u phial)" none /var/lib/phial
}
systemctl() {
  case $* in
    'enable --now phial')
      env -C /var/lib/phial -u PHIAL_NODE -u PHIAL_TOKEN_FILE -u PHIAL_CA_FILE setpriv --reuid phial --regid phial --clear-groups \
        /var/lib/release/bin/phial node --config /etc/phial/phial.yaml >>"$MACHINE.log" 2>&1 &
      node=$! ;;
    'restart phial') systemctl stop phial; systemctl enable --now phial ;;
    'stop phial') kill $node && wait $node || true ;;
    'kill --signal KILL phial') kill -KILL $node ;;
    'reload nginx') nginx -s reload ;;
    *) return 1 ;;
  esac
}
export -f new_machine systemctl
export MACHINE=10.0.0.1 PHIAL_JAVA_OPTS=-XX:TieredStopAtLevel=1 PATH=$ROOT/bin:$PATH no_proxy='*' NO_PROXY='*'

# The machine, a chat and a broker.
ip link set lo up
for n in 1 2 3; do ip address add 10.0.0.$n dev lo; done
for directory in /var/lib /var/log /run; do mount -t tmpfs -o mode=755 none $directory; done
cp -a /etc /run/etc
mount --bind /run/etc /etc
mkdir -p /etc/phial /var/lib/{phial,nginx,release} /var/log/nginx
mount --bind "$ROOT" /var/lib/release
id phial 2>/dev/null || useradd --system --user-group phial
new_machine
echo 127.0.0.1 {phial,chat,watchdog,broker}.example.com >>/etc/hosts
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=example -addext 'subjectAltName=DNS:*.example.com' \
  -keyout /etc/ssl/phial.key -out /etc/ssl/phial.crt 2>/dev/null
install -m 644 /etc/ssl/phial.crt /etc/phial/ca.pem
export PHIAL_CA_FILE=/etc/phial/ca.pem CURL_CA_BUNDLE=/etc/phial/ca.pem
python3 "$ROOT/docs/examples/chat.py" >chat.log 2>&1 &
mosquitto >/dev/null 2>&1 &
echo "error_log $PWD/nginx.log; events {} http { include $PWD/*.conf; }" >/etc/nginx/nginx.conf
block one-server proxy_pass | tee phial.conf | sed 's/phial.example/*.example/; s/8080/9200/' >chat.conf
nginx

# One server, with something to lose.
follow one-server 'cat >phial.yaml'
echo 'outbound: {ca-file: /etc/phial/ca.pem}' >>phial.yaml
follow one-server keygen
await '' curl -fsS localhost:8080/readyz
follow one-server 'token ada'
follow one-server 'expect jobs/backup' >declared
ping=$(grep -om1 'https://[^ ]*/ping/[A-Za-z0-9_-]*' declared)
curl -fsS "$ping/3"
phial mute shop/web --for 2h
phial revoke - <jobs.token
while sleep 1; do api shop -X PUT "$PHIAL_NODE/v1/clients/shop/worker/beat?interval=10s" || true; done >/dev/null 2>&1 &
await '"told"' api bob 'localhost:8080/v1/history?prefix=jobs/'

state() {
  api bob -w '\n' "$1:8080/v1/"{expectations,mutes}
  api bob "$1:8080/v1/history?prefix=jobs/" | grep -oP '\{"at".*?\}(?=[],])'
  api bob "$1:8080/v1/alerts" | grep -o '"episode":"client:jobs/backup@[0-9]*'
  api jobs "$1:8080/v1/whoami" 2>&1 | grep -o 'error: 401'
}
lost() { grep -vxFf <(state "$1") before || echo nothing; }
state localhost >before

follow grow keygen
block grow proxy_pass >location
sed -i -e '/proxy_pass/{r location' -e 'd}' phial.conf
block grow 'upstream phial' >upstream.conf
follow grow restart
follow grow 'add_node n2'
await '' curl -fsS 10.0.0.2:8080/readyz # cheaper to repeat than a command
await jobs/backup follow grow 'expect --node 10.0.0.2'
follow grow 'add_node n3'
await '' curl -fsS 10.0.0.3:8080/readyz
await 'jobs/backup.*jobs/backup.*n1 .*ALIVE.*n2 .*ALIVE.*n3 .*ALIVE' follow grow 'phial members'
block grow 10.0.0.3:8080 >upstream.conf
systemctl reload nginx
for n in 1 2 3; do
  await '^nothing$' lost 10.0.0.$n
  await OK curl -fsS "10.0.0.$n:8080/ping/${ping##*/}/3"
done

# nginx must not wait for a node that hangs. 28 is curl's timeout.
kill -STOP $node
# All at once, because nginx avoids a node for a while after one timeout.
curl -sS --max-time 30 --parallel --parallel-immediate "$ping/3?try=[1-6]"
for _ in 1 2 3 4; do api shop --max-time 30 -X PUT "$PHIAL_NODE/v1/clients/shop/worker/beat?interval=10s" || [ $? != 28 ]; done
kill -CONT $node
await '' curl -fsS 10.0.0.1:8080/readyz

follow grow KILL
await 'Phial n1`: `this node is DEAD' cat chat.log
for n in 2 3; do await '^nothing$' lost 10.0.0.$n; done
await '' api shop -X PUT "$PHIAL_NODE/v1/clients/shop/api/beat?interval=1s"
await OK curl -fsS "$ping/0"
await 'ALERT: `shop/api`' cat chat.log
await 'RESOLVED[^`]*`jobs/backup`' cat chat.log
if grep shop/worker chat.log; then exit 1; fi
