"""The client that all recipes share. It reads the same variables as the command line."""

import os
from pathlib import Path

from pygmy_client import Client

token_file = os.environ.get("PYGMY_TOKEN_FILE")
store = Client(
    os.environ.get("PYGMY_URL", "http://127.0.0.1:8080"),
    token=Path(token_file).read_text("utf-8") if token_file else os.environ.get("PYGMY_TOKEN"),
    ca_file=os.environ.get("PYGMY_CA_FILE"),
)
