"""Spreads `althing walk` over the cores of a Ray cluster.

    pip install ray
    python3 examples/walks/on_ray.py raft --seeds 0..100000 > walks.jsonl

Arguments that are not listed here go to `althing walk`. Set RAY_ADDRESS to use a running cluster; otherwise Ray starts one
on this machine. The program travels with the job, so the machines only need the same system and kind of processor.

Prints a line of JSON for each walk. It stops at the first shard that fails, and exits with the code of that shard.
"""

import argparse
import subprocess
import sys
import tempfile
from pathlib import Path

import ray


# If a machine dies, Ray gives its shards to another one. The same seeds give the same walks there.
@ray.remote(num_cpus=1)
def walk(program, arguments):
    with tempfile.TemporaryDirectory() as folder:
        althing = Path(folder, "althing")
        althing.write_bytes(program)
        althing.chmod(0o700)
        return subprocess.run([althing, "walk", "--json", "--threads=1", *arguments], capture_output=True, text=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter, allow_abbrev=False)
    parser.add_argument("--althing", type=argparse.FileType("rb"), default="target/release/althing", help="the program")
    parser.add_argument("--shards", type=int, help="how many parts to make [default: 8 for each core]")
    options, arguments = parser.parse_known_args()
    ray.init(log_to_driver=False)
    program = ray.put(options.althing.read())
    shards = max(1, options.shards or 8 * int(ray.cluster_resources().get("CPU", 1)))
    waiting = [walk.remote(program, [*arguments, f"--shard={part + 1}/{shards}"]) for part in range(shards)]
    while waiting:
        [done], waiting = ray.wait(waiting)
        shard = ray.get(done)
        print(shard.stdout, end="", flush=True)
        print(f"{shard.stderr}{shards - len(waiting)} of {shards} shards have ended", file=sys.stderr)
        if shard.returncode != 0:
            return shard.returncode
    return 0


if __name__ == "__main__":
    sys.exit(main())
