"""A single-threaded web server that works for a moment on each request."""

import hashlib
import signal
import socket
from http.server import BaseHTTPRequestHandler, HTTPServer


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path != "/health":
            hashlib.pbkdf2_hmac("sha256", b"password", b"salt", 5_000)
        body = f"{socket.gethostname()}\n".encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Server(HTTPServer):
    request_queue_size = 128
    timeout = 1


stopping = []
# shoal sends no new requests to a replica that it stops, so it only has to finish the one at hand.
signal.signal(signal.SIGTERM, lambda *_: stopping.append(True))
server = Server(("", 8000), Handler)
while not stopping:
    server.handle_request()
