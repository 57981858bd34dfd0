#!/usr/bin/env python3
"""Checks that inside a module no files need each other in a circle, nor any services.

    check_circles.py SOURCE_DIR BUILD_DIR

Reads the symbols of the objects in each module of node/ and frontends/, and in ctl/: a file needs the files that
define what it leaves undefined. Prints each circle and exits 1 if one is not allowed. Begins
with a test of itself.
"""

import pathlib
import sys

sys.dont_write_bytecode = True  # the source directory may be read-only

from check_layers import symbols  # pylint: disable=wrong-import-position

# Module -> sets of files that may need each other.
ALLOWED = {
    # One algorithm: each part changes the state of the others.
    "node/raft": [{"election", "membership", "raft", "reads", "replication", "snapshot", "transfer"}],
    # A server owns its calls, and the last call ends the server.
    "node/peer": [{"call", "server"}],
    # One connection: who it is, what it sends, its calls and its subscriptions.
    "frontends/ws": [{"ws", "ws_call", "ws_login", "ws_send", "ws_subscription"}],
}


def circles(objects):
    """The sets of objects that need each other (Tarjan's strongly connected components)."""
    definer = {symbol: name for name, (defined, _) in objects.items() for symbol in defined}
    needs = {name: {definer[s] for s in undefined if s in definer} - {name}
             for name, (_, undefined) in objects.items()}
    index, low, stack, found = {}, {}, [], []

    def visit(name):
        index[name] = low[name] = len(index)
        stack.append(name)
        for other in sorted(needs[name]):
            if other not in index:
                visit(other)
                low[name] = min(low[name], low[other])
            elif other in stack:
                low[name] = min(low[name], index[other])
        if low[name] == index[name]:
            at = stack.index(name)
            found.append({member.removesuffix(".c") for member in stack[at:]})
            del stack[at:]

    for name in sorted(needs):
        if name not in index:
            visit(name)
    return [circle for circle in found if len(circle) > 1]


def by_folder(objects):
    folders = {}
    for source, (defined, undefined) in objects.items():
        folder = folders.setdefault(source.partition("/")[0], (set(), set()))
        folder[0].update(defined)
        folder[1].update(undefined)
    return folders


def self_test():
    made_up = {
        "a.c": ({"a_open"}, {"b_open", "malloc"}),
        "b.c": ({"b_open"}, {"c_open"}),
        "c.c": ({"c_open"}, {"a_open", "d_open"}),
        "d.c": ({"d_open", "d_close"}, {"free"}),
    }
    assert circles(made_up) == [{"a", "b", "c"}]
    made_up["c.c"] = ({"c_open"}, {"d_open"})
    assert not circles(made_up)
    services = {"x/a.c": ({"a"}, {"b"}), "y/b.c": ({"b"}, set()), "y/c.c": ({"c"}, {"a"})}
    assert circles(by_folder(services)) == [{"x", "y"}]


def main(arguments):
    if len(arguments) != 2:
        print(__doc__.strip(), file=sys.stderr)
        return 2
    self_test()
    source_dir, build_dir = (pathlib.Path(argument).resolve() for argument in arguments)
    modules = [f"{top}/{path.parent.name}" for top in ("node", "frontends")
               for path in sorted((build_dir / top).glob("*/CMakeFiles"))] + ["ctl"]
    breaches = 0
    for module in modules:
        objects = {source.removeprefix(f"{module}/"): found
                   for source, found in symbols(source_dir, build_dir, module).items()}
        if not objects and any((source_dir / module).rglob("*.c")):
            breaches += 1
            print(f"{module}: has no objects; build first")
        if module == "node/services":
            # A service's files find their state by the struct that lists their functions.
            found = circles(by_folder(objects)) + circles(
                {source: names for source, names in objects.items() if not source.endswith("/service.c")})
        else:
            found = circles(objects)
        for circle in found:
            if any(circle <= allowed for allowed in ALLOWED.get(module, [])):
                continue
            breaches += 1
            print(f"{module}: {', '.join(sorted(circle))} need each other")
    print(f"{len(modules)} modules: circles checked")
    print("circles: ok" if breaches == 0 else f"circles: {breaches} breaches")
    return 1 if breaches else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
