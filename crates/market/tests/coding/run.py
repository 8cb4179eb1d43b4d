"""Runs the manual's commands with real coding clients and a scripted model.

Each scene gets an empty environment, a fresh home, a dummy key, and namespaces that have only loopback and end with it.
"""

import argparse
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

from clients import CLIENTS
from model import Model
from scenes import SCENES, Stage, sh

TIMEOUT_SECONDS = 400


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folders", nargs="+", type=Path, help="where althing-market and the clients are")
    parser.add_argument("--clients", nargs="+", choices=CLIENTS, default=list(CLIENTS), help="[default: all]")
    parser.add_argument("--scenes", nargs="+", choices=SCENES, default=list(SCENES), help="[default: all]")
    args = parser.parse_args()
    folders = [folder.resolve() for folder in args.folders]
    for tool in ("node", "git", "ip", "unshare"):
        folders.append(Path(shutil.which(tool) or sys.exit(f"{tool} is not installed")).parent)
    path = os.pathsep.join([*map(str, folders), os.defpath])
    passed = [isolate(path, client, scene) for client in args.clients for scene in args.scenes]
    sys.exit(not all(passed))


def isolate(path: str, client: str, scene: str) -> bool:
    """Plays a scene in its own namespaces. Shows its log only if it fails."""
    user = ["--map-root-user"] if os.geteuid() else []
    unshare = ["unshare", *user, "--net", "--pid", "--kill-child", "--mount-proc"]
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryFile("w+") as log:
        for name in ("home", "tmp", "repository"):
            Path(folder, name).mkdir()
        try:
            played = subprocess.run(
                [*unshare, sys.executable, "-B", __file__, "--inside", client, scene],
                cwd=f"{folder}/repository",
                env={"HOME": f"{folder}/home", "TMPDIR": f"{folder}/tmp", "LANG": "C.UTF-8", "PATH": path},
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=log,
                text=True,
                timeout=TIMEOUT_SECONDS,
                check=True,
            )
        except subprocess.SubprocessError as error:
            log.seek(0)
            print(f"{client} {scene}: FAILED\n{log.read()}{error}", flush=True)
            return False
    print(f"{client} {scene}: {played.stdout.strip()}", flush=True)
    return True


def play(name: str, scene: str) -> None:
    if [interface for _, interface in socket.if_nameindex()] != ["lo"]:
        sys.exit("this namespace has more than loopback")
    sh("ip link set lo up")
    client = CLIENTS[name]
    os.environ.update(client.environment)
    for file, text in client.settings.items():
        (Path.home() / file).parent.mkdir()
        (Path.home() / file).write_text(text)
    sh("git config --global user.name User; git config --global user.email user@example.org")
    Path("check.sh").write_text("test -s hello.txt && touch $TMPDIR/checked\n")
    sh("git init -b main; git add .; git commit -m Begin")
    server = subprocess.Popen(["althing-market", "serve", "--data", "../data"], stdout=subprocess.PIPE)
    assert server.stdout and server.stdout.readline(), "the server did not start"
    model = Model(client.api)
    threading.Thread(target=model.serve_forever, daemon=True).start()
    try:
        print(SCENES[scene](Stage(name, client, model)))
    finally:
        results = model.last_request and client.api.results(model.last_request)
        print("The tools answered:", *(str(it)[:1000] for it in results), sep="\n", file=sys.stderr)


if __name__ == "__main__":
    if sys.argv[1:2] == ["--inside"]:
        play(*sys.argv[2:])
    else:
        main()
