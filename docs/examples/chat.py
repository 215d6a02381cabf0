#!/usr/bin/env python3
"""Stands in for a chat while you try Phial: prints each message posted to http://127.0.0.1:9200/."""
import json
from http.server import BaseHTTPRequestHandler, HTTPServer


class Chat(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        print(json.loads(body).get("text", body) if body.startswith("{") else body, flush=True)
        self.send_response(200)
        self.end_headers()

    def log_message(self, *args):
        pass


HTTPServer(("127.0.0.1", 9200), Chat).serve_forever()
