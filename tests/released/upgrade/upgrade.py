"""Checks that a cluster of released servers can be upgraded, and keeps its promises meanwhile."""

import argparse
import os
import shutil
import sys
import tempfile
from contextlib import closing
from pathlib import Path

from load import Load
from rolling import Rolling
from servers import Cluster, Wrong, expect, until


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("old", type=Path, help="the released althing-market")
    parser.add_argument("new", type=Path, help="the althing-market to test")
    args = parser.parse_args()
    old, new = args.old.resolve(), args.new.resolve()
    for name in ("ALTHING_TOKEN", "ALTHING_CA"):
        os.environ.pop(name, None)
    os.environ["NO_COLOR"] = "1"
    folder = Path(tempfile.mkdtemp(prefix="althing-upgrade-"))
    try:
        with closing(Cluster(folder / "leases")) as cluster:
            switch_with_different_leases(cluster, old, new)
        with closing(Cluster(folder / "rolling")) as cluster, closing(Load(cluster)) as load:
            Rolling(cluster, load, old, new).run()
    except Wrong as problem:
        sys.exit(f"{problem}\nLogs and data are in {folder}")
    shutil.rmtree(folder)
    print("The upgrade has kept every promise.")


def switch_with_different_leases(cluster: Cluster, old: Path, new: Path) -> None:
    """A task that is held at the switch gets the longest lease of any member, whichever server answers."""
    print("servers with different leases", flush=True)
    leases = dict(zip(cluster.servers, [300, 900, 1_800], strict=True))
    for server, lease in leases.items():
        server.start(old, lease)
    cluster.must("POST", "/v1/tasks", {"title": "held", "key": "held"})
    work = cluster.must("POST", "/v1/work", {"agent": "ada", "id": 1})
    # The server with the longest lease comes last, so that another one leads at the switch.
    for server, lease in leases.items():
        server.stop()
        server.start(new, lease)
        cluster.catch_up(server)
    until("all use version 2", lambda: all(server.metric("data_version") == 2 for server in cluster.servers))
    for server in cluster.servers:
        body = {"agent": "ada", "token": work["token"]}
        seconds = cluster.must("POST", f"/v1/tasks/{work['task']}/renew", body, server.number)["seconds"]
        expect(seconds == 1_800, f"server {server.number} renews for {seconds} s instead of 1800")


if __name__ == "__main__":
    main()
