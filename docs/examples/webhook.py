"""Receives Phial's webhooks on port 9100 and raises an alert for each DEAD verdict."""
import hmac
import json
import os
import time
from http.server import BaseHTTPRequestHandler, HTTPServer

KEY = bytes.fromhex(os.environ["PHIAL_WEBHOOKS_SECRET"])


def alert(text):
    print("ALERT", text, flush=True)  # call your pager or chat here


class Receiver(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        sent = self.headers.get("phial-timestamp", "0")
        expected = "v1=" + hmac.digest(KEY, sent.encode() + b"." + body, "sha256").hex()
        signed = hmac.compare_digest(expected, self.headers.get("phial-signature", ""))
        if not signed or abs(time.time() - int(sent)) > 300:
            return self.send_error(401)
        for event in json.loads(body)["events"]:
            if event["to"] == "DEAD":
                alert("{kind} {id} is DEAD: {reason}".format(**event))
        self.send_response(204)
        self.end_headers()


HTTPServer(("127.0.0.1", 9100), Receiver).serve_forever()
