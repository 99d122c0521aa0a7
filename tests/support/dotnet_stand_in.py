"""The content of a stand-in's ``Confman.Api.dll``, which Python runs in place of .NET.

It finds its settings much as ASP.NET Core does, and appends them to the file ``STAND_IN_STARTS`` if that is set. Then
it serves as a Confman cluster of one node or, with ``STAND_IN_IS_MUTE``, only listens.
"""

import json
import os
import signal
import socket
import sys
from pathlib import Path


def flattened(value, name=""):
    if not isinstance(value, dict | list):
        return {name[1:].lower(): str(value).lower()}
    items = value.items() if isinstance(value, dict) else enumerate(value)
    return {key: text for part, item in items for key, text in flattened(item, f"{name}:{part}").items()}


def settings_in_effect():
    arguments = {name[2:].lower(): text for name, text in zip(sys.argv[1::2], sys.argv[2::2], strict=True)}
    root = Path(arguments.get("contentroot", "."))
    environment = os.environ.get("DOTNET_ENVIRONMENT") or os.environ.get("ASPNETCORE_ENVIRONMENT")
    settings = {}
    for file in (root / "appsettings.json", root / f"appsettings.{environment}.json"):
        if file.exists():
            settings |= flattened(json.loads(file.read_text()))
    for name, text in os.environ.items():
        if "__" in name.strip("_") or name == "publicEndPoint":
            settings[name.replace("__", ":").lower()] = text
    return settings | arguments


def serve(port):
    import asyncio

    from tests.support.confman_server import Connection, Store

    async def forever():
        store = Store(0.0)
        store.port = port
        server = await asyncio.get_running_loop().create_server(lambda: Connection(store), "127.0.0.1", port)
        print("listening", flush=True)
        await server.serve_forever()

    asyncio.run(forever())


def main():
    settings = settings_in_effect()
    with Path(os.environ.get("STAND_IN_STARTS", os.devnull)).open("a") as starts:
        print(json.dumps({"code": Path(sys.argv[0]).with_name("DotNext.dll").read_text(), **settings}), file=starts)
    port = int(settings["urls"].rpartition(":")[2])
    if "STAND_IN_IS_MUTE" not in os.environ:
        with Path("confman.db").open("a+b"):  # by which a node is told from a tunnel
            serve(port)
    with socket.create_server(("127.0.0.1", port)):
        print("listening", flush=True)
        signal.pause()


if __name__ == "__main__":
    main()
