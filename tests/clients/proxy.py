"""A proxy between a client and a store, which injects a fault into each write of its script."""

import contextlib
import http.client
import json
import os
import socket
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from loopback import POLL_S, free_address, send, until


def lose_reply(then=lambda: None):
    """The store decides the write. The client gets a closed connection."""

    def fault(request):
        def is_decided():
            with request.forward() as reply:
                return reply.status < 500

        until(is_decided, "the store has decided the write")
        then()

    return fault


def lose_request(_request):
    """The store does not get the write. The client gets a closed connection."""


def break_tls(request):
    """The store decides the write. The client gets a reply without encryption."""
    lose_reply()(request)
    os.write(request.connection.fileno(), b"HTTP/1.1 502 Bad Gateway\r\n\r\n")


def answer(status, body="", **headers):
    """The proxy replies, and the store does not get the write."""

    def fault(request):
        request.send_response(status)
        for name, value in {**headers, "Content-Length": len(body)}.items():
            request.send_header(name, value)
        request.end_headers()
        request.wfile.write(body.encode())

    return fault


def replay(request, without=()):
    """The client gets the store's reply to an earlier request, without some of its headers."""
    with request.forward() as reply:
        dropped = ("content-length", *without)
        headers = {name: value for name, value in reply.getheaders() if name not in dropped}
        return answer(reply.status, reply.read().decode(), **headers)


def refuse(status, code, outcome="not_applied"):
    """A problem that the store has not recorded, as for a revoked token or a rate limit."""
    problem = {"type": f"about:blank#{code}", "title": code, "status": status, "code": code}
    problem |= {"detail": "It is refused. Nothing was changed.", "outcome": outcome}
    return answer(status, json.dumps({**problem, "retryable": status in (429, 503)}))


class Request(BaseHTTPRequestHandler):
    def serve(self):
        proxy = self.server
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0))) or None
        proxy.requests.append(self)
        fault = next(proxy.script, None) if self.command == "POST" else None
        fault = proxy.routes.get(self.path.partition("?")[0], fault)
        # A store that is down, and a client that has left, close the connection.
        with contextlib.suppress(OSError, http.client.HTTPException):
            (fault or proxy.otherwise)(self)

    do_GET = do_HEAD = do_POST = serve

    def forward(self):
        headers = [(name, value) for name, value in self.headers.items() if name.lower() != "host"]
        return send(self.server.target, self.command, self.path, self.body, headers)

    def relay(self):
        with self.forward() as reply:
            self.send_response_only(reply.status)
            for name, value in reply.getheaders():
                if name.lower() != "transfer-encoding":
                    self.send_header(name, value)
            self.end_headers()
            while chunk := reply.read1():
                self.wfile.write(chunk)

    def log_message(self, *_):
        pass


class Proxy(ThreadingHTTPServer):
    """`script` has the faults of the next writes, and `routes` those of all requests to a path.

    `otherwise` serves all other requests.
    """

    def __init__(self, target, script, tls=None, port=None, otherwise=Request.relay):
        super().__init__(("127.0.0.1", port or int(free_address().split(":")[1])), Request)
        self.target, self.script, self.routes, self.requests = target, iter(script), {}, []
        self.otherwise = otherwise
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=[POLL_S], daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.switch(None)
        self.server_close()

    def switch(self, target):
        """Closes all connections, and forwards later requests to another store."""
        self.target = target
        for request in self.requests:
            with contextlib.suppress(OSError):
                request.connection.shutdown(socket.SHUT_RDWR)

    def writes(self, header):
        """Returns the value of a header in each write so far."""
        return [one.headers[header] for one in self.requests if one.command == "POST"]
