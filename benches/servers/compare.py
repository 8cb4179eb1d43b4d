#!/usr/bin/env python3
"""Compares the speed of the key-value server in examples/kv with etcd and with a server on openraft.

Each cluster has three processes on this machine, which sync their disks. The clusters take turns, so that all of them
meet the same conditions. Results are printed as Markdown tables, progress goes to standard error.
"""

import argparse
import contextlib
import json
import pathlib
import shutil
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request

from common import etcd_command, free_ports, print_row, time_sync

HERE = pathlib.Path(__file__).resolve().parent
KV = HERE.parent.parent / "examples" / "kv"
SERVERS = ["kv", "etcd", "openraft"]
NAMES = {"write": "Writes", "read": "Linearizable reads"}


def main():
    options = read_options()
    programs = build(options.only)
    (HERE / "target").mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(dir=HERE / "target") as folder:
        folder = pathlib.Path(folder)
        print(f"A 4 KiB append with `fdatasync` takes {time_sync(folder / 'sync') * 1e3:.2f} ms here.")
        results = {}
        for number in range(options.rounds):
            for connections in options.connections:
                for server in options.only:
                    with Cluster(server, programs, folder) as cluster:
                        for operation in options.operations:
                            result = cluster.load(operation, connections, options.seconds)
                            results.setdefault((operation, connections, server), []).append(result)
                            progress(number, operation, connections, server, result)
    for operation in options.operations:
        print_tables(operation, options, results)


def read_options():
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("--seconds", type=float, default=5, help="how long each measurement takes")
    parser.add_argument("--rounds", type=int, default=3, help="how often each one is made; the median counts")
    parser.add_argument("--connections", type=numbers, default=[1, 16, 64, 256], help="for example 1,16,64,256")
    parser.add_argument("--only", type=servers, default=SERVERS, help="some of " + ",".join(SERVERS))
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--writes", dest="operations", action="store_const", const=["write"], help="no reads")
    which.add_argument("--reads", dest="operations", action="store_const", const=["read"], help="no writes")
    parser.set_defaults(operations=["write", "read"])
    return parser.parse_args()


def numbers(text):
    return [int(number) for number in text.split(",")]


def servers(text):
    names = text.split(",")
    if not set(names) <= set(SERVERS):
        raise argparse.ArgumentTypeError("choose from " + ",".join(SERVERS))
    return names


def build(wanted):
    """Builds the programs, and returns where they are."""
    programs = {"etcd": shutil.which("etcd")}
    if "etcd" in wanted and not programs["etcd"]:
        sys.exit("etcd is missing: apt-get install etcd-server, or micromamba install -c conda-forge etcd")
    for folder in [HERE, KV] if "kv" in wanted else [HERE]:
        command = ["cargo", "build", "--release", "--message-format=json-render-diagnostics"]
        output = subprocess.run(command, cwd=folder, check=True, stdout=subprocess.PIPE).stdout
        for artifact in map(json.loads, output.splitlines()):
            if artifact.get("executable"):
                programs[artifact["target"]["name"]] = artifact["executable"]
    return programs


class Cluster:
    """Three processes of a server, with empty disks."""

    def __init__(self, server, programs, folder):
        self.server, self.load_program = server, programs["load"]
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=folder))
        ports = free_ports(6)
        self.clients = [f"127.0.0.1:{port}" for port in ports[:3]]
        self.peers = [f"127.0.0.1:{port}" for port in ports[3:]]
        self.program = programs["openraft-kv" if server == "openraft" else server]
        self.processes = [None] * 3
        for number in range(3):
            self.start(number)

    def start(self, number):
        arguments = etcd_command if self.server == "etcd" else kv_command
        command = [self.program, *arguments(number, self.folder / str(number), self.clients, self.peers)]
        with open(self.folder / "log", "ab") as log:
            self.processes[number] = subprocess.Popen(command, stdout=log, stderr=log)

    def __enter__(self):
        deadline = time.monotonic() + 30
        while not all(self.is_ready(address) for address in self.clients):
            if time.monotonic() > deadline:
                log = (self.folder / "log").read_text(errors="replace")
                self.__exit__()
                sys.exit(f"{self.server} does not start:\n{log[-2000:]}")
            time.sleep(0.1)
        return self

    def __exit__(self, *_):
        for process in self.processes:
            process.kill()
            process.wait()
        shutil.rmtree(self.folder)

    def is_ready(self, address):
        """Whether this server answers, which it only does when there is a leader."""
        with contextlib.suppress(OSError):
            if self.server == "etcd":
                with urllib.request.urlopen(f"http://{address}/health", timeout=5) as answer:
                    return json.load(answer)["health"] == "true"
            host, port = address.split(":")
            with socket.create_connection((host, port), timeout=5) as connection:
                connection.sendall(b"*3\r\n$3\r\nSET\r\n$5\r\nready\r\n$3\r\nyes\r\n")
                return connection.recv(100) == b"+OK\r\n"
        return False

    def load(self, operation, connections, seconds):
        """Puts the cluster under load, and returns what it achieves."""
        command = [self.load_program, "--protocol", "etcd" if self.server == "etcd" else "redis"]
        command += ["--servers", ",".join(self.clients), "--operation", operation]
        command += ["--pids", ",".join(str(process.pid) for process in self.processes)]
        command += ["--connections", str(connections), "--seconds", str(seconds)]
        return json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout)


def kv_command(number, data, clients, peers):
    """The arguments of our server, which the one on openraft understands, too."""
    everyone = ",".join(f"{peer}={address}" for peer, address in enumerate(peers))
    return [
        *("--id", str(number), "--data", data, "--listen", clients[number]),
        *("--peer-listen", peers[number], "--peers", everyone),
    ]


def progress(number, operation, connections, server, result):
    print(
        f"round {number + 1}, {operation}, {connections} connections, {server}: {result['per_second']:.0f}/s, "
        f"p50 {result['p50_ms']:.2f} ms, p99 {result['p99_ms']:.2f} ms, max {result['max_ms']:.0f} ms, "
        f"{result['servers_us']:.0f} µs of the servers, {result['client_us']:.0f} µs of the client",
        file=sys.stderr,
    )


def print_tables(operation, options, results):
    """A table with speeds, and one with processor times."""

    def median(connections, server, field):
        return statistics.median(result[field] for result in results[operation, connections, server])

    others = [server for server in options.only if server != "kv"]
    compares = "kv" in options.only and others
    heads = options.only + [f"kv : {server}" for server in others if compares]
    print(f"\n{NAMES[operation]} per second (p50, p99 in ms)\n")
    print_row("connections", *heads)
    print_row(*["---:"] * (1 + len(heads)))
    for connections in options.connections:
        rates = {server: median(connections, server, "per_second") for server in options.only}
        cells = [
            f"{rates[server]:,.0f} ({median(connections, server, 'p50_ms'):.1f}, "
            f"{median(connections, server, 'p99_ms'):.1f})"
            for server in options.only
        ]
        ratios = [f"{rates['kv'] / rates[server]:.1f}" for server in others if compares]
        print_row(connections, *cells, *ratios)
    print(f"\nProcessor time per {operation} in µs: all servers + the client\n")
    print_row("connections", *options.only)
    print_row(*["---:"] * (1 + len(options.only)))
    for connections in options.connections:
        times = [
            f"{median(connections, server, 'servers_us'):.0f} + {median(connections, server, 'client_us'):.0f}"
            for server in options.only
        ]
        print_row(connections, *times)


if __name__ == "__main__":
    main()
