"""Plays the week of a shop with one place, and of one with branches: play.py PROGRAM"""

import signal
import sys
import tempfile
import time
from contextlib import chdir, closing
from pathlib import Path

from branches import BranchWeek
from secured import Cluster
from shop import WebShop
from week import Week, open_shop


def play(week: type[Week]) -> None:
    program, start = Path(sys.argv[1]).resolve(), time.monotonic()
    with (
        tempfile.TemporaryDirectory() as scratch,
        chdir(scratch),
        closing(Cluster(program)) as cluster,
    ):
        try:
            cluster.start()
            shelf = open_shop(cluster, week)
            with closing(WebShop(cluster, shelf)) as web:
                week(cluster, shelf, web).play()
        except Exception:
            for log in sorted(Path().glob("*.log")):
                print(f"--- {log}", *log.read_text().splitlines()[-5:], sep="\n", flush=True)
            raise
    seconds = time.monotonic() - start
    print(f"shelf, cash and books agree after {len(web.sale_times)} web orders and {seconds:.0f} s")


signal.signal(signal.SIGTERM, signal.default_int_handler)
play(Week)
play(BranchWeek)
