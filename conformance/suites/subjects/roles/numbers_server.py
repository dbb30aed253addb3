"""numbers_server.py FILE: on port 8080, POST /N appends N to the file, and GET returns it."""

import socketserver
import sys
from http.server import BaseHTTPRequestHandler
from pathlib import Path

numbers = Path(sys.argv[1])


class Handler(BaseHTTPRequestHandler):
    """Serves one request."""

    def do_GET(self) -> None:
        """Returns all numbers."""
        self.send_response(200)
        self.end_headers()
        self.wfile.write(numbers.read_bytes())

    def do_POST(self) -> None:
        """Stores the number in the path."""
        with numbers.open("a") as file:
            print(self.path[1:], file=file)
        self.do_GET()


numbers.touch()
socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("10.95.0.100", 8080), Handler).serve_forever()
