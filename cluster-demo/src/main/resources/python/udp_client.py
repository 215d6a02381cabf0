#!/usr/bin/env python3
"""A UDP heartbeat client. Usage: udp_client.py ID HOST:PORT[,HOST:PORT...] [INTERVAL_SECONDS]"""
import os, socket, struct, sys, time

ident = sys.argv[1].encode()
nodes = [(h, int(p)) for h, p in (n.rsplit(":", 1) for n in sys.argv[2].split(","))]
interval = float(sys.argv[3]) if len(sys.argv) > 3 else 1.0
incarnation = int(time.time() * 1000)
sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
MASK = (1 << 64) - 1


def rotl(x, bits):
    return (x << bits | x >> 64 - bits) & MASK


def siphash(key, data):  # SipHash-2-4
    k0, k1 = struct.unpack("<QQ", key)
    a, b = k0 ^ 0x736F6D6570736575, k1 ^ 0x646F72616E646F6D
    c, d = k0 ^ 0x6C7967656E657261, k1 ^ 0x7465646279746573
    padded = data.ljust(len(data) // 8 * 8 + 7, b"\0") + bytes([len(data) & 255])
    for word in list(struct.unpack("<%dQ" % (len(padded) // 8), padded)) + [None]:
        if word is None:
            c ^= 255
        else:
            d ^= word
        for _ in range(4 if word is None else 2):
            a, c = a + b & MASK, c + d & MASK
            b, d = rotl(b, 13) ^ a, rotl(d, 16) ^ c
            a, c = rotl(a, 32) + d & MASK, c + b & MASK
            b, d = rotl(b, 17) ^ c, rotl(d, 21) ^ a
            c = rotl(c, 32)
        a ^= word or 0
    return struct.pack("<Q", a ^ b ^ c ^ d)


def ask(node, datagram, seconds, is_answer):
    """Sends once and returns the first matching reply, or None on timeout."""
    end = time.monotonic() + seconds
    sock.sendto(datagram, nodes[node])
    while time.monotonic() < end:
        sock.settimeout(max(0.001, end - time.monotonic()))
        try:
            data = sock.recvfrom(2048)[0]
        except OSError:  # timeout, or the port is closed
            continue
        if is_answer(data):
            return data
    return None


def register(node, cookie=bytes(8)):
    """Tries the handshake (hello, challenge, hello with cookie, welcome) on each node in turn."""
    while True:
        nonce = os.urandom(8)
        for _ in range(2):
            head = struct.pack(">I2sBB", 0, b"PH", 1, 1) + nonce + cookie
            body = struct.pack(">QIB", incarnation, int(interval * 1000), len(ident)) + ident
            data = ask(node, (head + body).ljust(64, b"\0"), 1, lambda d: d[8:16] == nonce)
            if data and data[7] == 2:
                cookie = data[16:24]
            elif data and data[7] == 3:
                return node, data[16:20], data[20:36]
        node, cookie = (node + 1) % len(nodes), bytes(8)


node, session, key = register(0)
print("registered as " + sys.argv[1], flush=True)
counter, due, silent = 0, time.monotonic(), 0
while True:
    counter = (counter + 1) % 65536
    head = session + struct.pack(">H", counter)
    beat = head + siphash(key, b"\x01" + head)[:4]

    def is_ack(data):
        info = data[4:6]
        mac = siphash(key, b"\x11" + head + info)[:4]
        return len(data) == 10 and data[:4] == session and data[6:] == mac

    ack = ask(node, beat, interval / 2, is_ack)
    if ack is None:  # retry on the next node; any node forwards beats to the owner
        node = (node + 1) % len(nodes)
        ack = ask(node, beat, interval / 2, is_ack)
    silent = 0 if ack else silent + 1
    if silent == 10 or (ack and ack[4] >> 2 & 1):  # session lost: register again
        old, silent = session, 0
        node, session, key = register(node)
        counter = counter if session == old else 0
    due = max(due + interval, time.monotonic())
    time.sleep(due - time.monotonic() if due > time.monotonic() else 0)
