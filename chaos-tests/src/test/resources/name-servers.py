"""Changes the name server under a running node, then lets it hang. NameServerIT runs this in namespaces of its own."""
import json
import os
import socket
import subprocess
import sys
import threading
import time
import urllib.request
from pathlib import Path

# Each name server that still answers, and the address that it gives for every name.
answers = {"127.0.0.53": "127.0.0.2"}


def serve_names(address):
    server = socket.socket(type=socket.SOCK_DGRAM)
    server.bind((address, 53))
    while True:
        query, sender = server.recvfrom(512)
        question = query[12 : query.index(0, 12) + 5]
        if address in answers:
            # RFC 1035, section 4.1: one record for type A, none for any other.
            is_a = question[-3] == 1
            record = b"\xc0\x0c\0\1\0\1\0\0\0\1\0\4" + socket.inet_aton(answers[address]) if is_a else b""
            server.sendto(query[:2] + bytes([0x81, 0x80, 0, 1, 0, is_a, 0, 0, 0, 0]) + question + record, sender)


def web():
    try:
        return json.load(urllib.request.urlopen("http://127.0.0.1:8080/v1/clients/web"))
    except OSError:
        return {}


def until(what, condition):
    print("waiting for", what, flush=True)
    while not condition(web()):
        time.sleep(0.2)


resolver = Path("resolv.conf")
resolver.write_text("nameserver 127.0.0.53\n")
subprocess.run("ip link set lo up && mount --bind resolv.conf /etc/resolv.conf", shell=True, check=True)
for address in "127.0.0.53", "127.0.0.54":
    threading.Thread(target=serve_names, args=[address], daemon=True).start()
target = subprocess.Popen([sys.executable, "-m", "http.server", "9000", "--bind", "127.0.0.3"], stderr=subprocess.DEVNULL)
subprocess.Popen(
    [sys.argv[1], "node", "--node-data-dir=none"],
    env={**os.environ, "PHIAL_PROBE_TARGETS": "web http://web.test:9000/ interval=1s"},
)
until("a probe of the old address", lambda it: "refused" in it.get("reason", ""))

answers = {"127.0.0.54": "127.0.0.3"}
resolver.write_text("nameserver 127.0.0.54\n")
until("the address from the new name server", lambda it: it.get("verdict") == "ALIVE")

answers = {}
until("a death by the name server", lambda it: it.get("verdict") == "DEAD" and "name server" in it["reason"])

answers = {"127.0.0.54": "127.0.0.3"}
until("its return", lambda it: it.get("verdict") == "ALIVE")

target.kill()
until("the death", lambda it: it.get("verdict") == "DEAD" and "refused" in it["reason"])
