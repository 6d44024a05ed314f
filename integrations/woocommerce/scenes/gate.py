"""The network between a shop and Pygmy, which a scene can break. It passes TLS through."""

import select
import socket
import threading
from contextlib import contextmanager, suppress

from processes import split

from loopback import free_address

# In TLS 1.3, only a client's greeting has this type of record.
TLS_HANDSHAKE = 22


class Gate:
    def __init__(self, url):
        self.target, self.address = split(url.removeprefix("https://")), free_address()
        self.url, self.state = f"https://{self.address}", "open"
        self._listen()

    def _listen(self):
        self.listener = socket.create_server(split(self.address))
        threading.Thread(target=self._accept, args=[self.listener], daemon=True).start()

    def _accept(self, listener):
        with suppress(OSError):
            while True:
                caller, _ = listener.accept()
                threading.Thread(target=self._pass, args=[caller], daemon=True).start()

    def _pass(self, caller):
        with caller, suppress(OSError), socket.create_connection(self.target) as store:
            for end in (caller, store):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            is_greeted = False
            while True:
                for source in select.select([caller, store], [], [])[0]:
                    if not (data := source.recv(65536)):
                        return
                    is_reply = source is store and is_greeted
                    is_greeted |= source is caller and data[0] != TLS_HANDSHAKE
                    if self.state == "open" or (self.state == "mute" and not is_reply):
                        (store if source is caller else caller).sendall(data)

    @contextmanager
    def outage(self, kind="closed"):
        """A `closed` port refuses connections, and a `hanging` one passes nothing on.

        A `mute` one passes requests on, but not their replies.
        """
        self.state = kind
        if kind == "closed":
            self.listener.shutdown(socket.SHUT_RDWR)
            self.listener.close()
        try:
            yield
        finally:
            self.state = "open"
            if kind == "closed":
                self._listen()
