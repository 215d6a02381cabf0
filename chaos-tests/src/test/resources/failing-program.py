"""A program that fails on command, and a relay that plays its network. See WhatPhialNoticesIT.

    failing-program.py serve|curl|mqtt|work ID PORT [checked]
    failing-program.py tcp-relay|udp-relay FROM_PORT TO_PORT

The main thread does the work. Another thread sends the beats, unless they are "checked".
Standard input takes the commands throw, block and stop.
"""
import http.server, os, queue, socket, subprocess, sys, threading, time

mode, name, port, checked = sys.argv[1], sys.argv[2], int(sys.argv[3]), "checked" in sys.argv
HOST = "127.0.0.1"


def in_thread(work, *args):
    threading.Thread(target=work, args=args, daemon=True).start()


def copy(source, target):
    try:
        while data := source.recv(4096):
            target.sendall(data)
    finally:
        target.shutdown(socket.SHUT_WR)


def join(client):
    with client, socket.create_connection((HOST, port)) as server:
        in_thread(copy, client, server)
        copy(server, client)


def relay_tcp(listener):
    while True:
        in_thread(join, listener.accept()[0])


def relay_udp(own):
    own.bind((HOST, int(name)))
    while True:
        data, sender = own.recvfrom(4096)
        if sender[1] != port:
            client = sender
        own.sendto(data, client if sender[1] == port else (HOST, port))


class Healthy(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()


def curl(method):
    url = f"http://{HOST}:{port}/v1/clients/{name}/beat?interval=1s&incarnation={started}"
    subprocess.run(["curl", "-s", "--noproxy", "*", "-o", os.devnull, "-m", "1", "-X", method, url])


def mqtt(kind, *texts, header=b"", payload=b""):
    body = header + b"".join(bytes([0, len(text)]) + text.encode() for text in texts) + payload
    broker.sendall(bytes([kind, len(body)]) + body)


def beat_if_due():
    global due
    if time.monotonic() >= due:
        due = max(due + 1, time.monotonic())
        if mode == "curl":
            curl("PUT")
        elif mode == "mqtt":
            mqtt(0x30, f"tele/{name}/STATE", payload=b"21.5")


def beat_forever():
    while True:
        with beating:
            beat_if_due()
        time.sleep(max(0, due - time.monotonic()))


started, due = int(time.time() * 1000), time.monotonic()
commands, beating = queue.Queue(), threading.Lock()
if mode == "tcp-relay":
    in_thread(relay_tcp, socket.create_server((HOST, int(name))))
elif mode == "udp-relay":
    in_thread(relay_udp, socket.socket(type=socket.SOCK_DGRAM))
elif mode == "serve":
    server = http.server.HTTPServer((HOST, port), Healthy)
    server.timeout = 0.1
elif mode == "mqtt":
    broker = socket.create_connection((HOST, port))
    # MQTT 3.1.1, a clean session with a last will, and no keep-alive.
    mqtt(0x10, name, f"tele/{name}/LWT", "offline", header=b"\0\4MQTT\4\6\0\0")
    broker.recv(4)
if not checked:
    in_thread(beat_forever)
in_thread(lambda: [commands.put(line.strip()) for line in open(0, closefd=False)])
print(os.getpid(), flush=True)

while commands.empty():
    server.handle_request() if mode == "serve" else time.sleep(0.1)
    if checked:
        beat_if_due()
command = commands.get()
if command == "throw":
    raise RuntimeError("out of ink")
if command == "block":
    threading.Event().wait()
beating.acquire()
if mode == "curl":
    curl("DELETE")
elif mode == "mqtt":
    mqtt(0xE0)
