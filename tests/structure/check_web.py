#!/usr/bin/env python3
"""Checks the folders of the web UI.

    check_web.py SOURCE_DIR

A script names only files that exist, in its own folder or a lower layer. The service worker keeps every folder, and no
folder is named like a route of the HTTP frontend. Types in JSDoc comments are not loaded, and may come from any layer.
Only lib/worker_registration.js registers the service worker or looks it up.
No selector makes the browser restyle whole subtrees for each :has().
Prints each breach and exits 1 if there is one. Begins with a test of itself.
"""

import pathlib
import posixpath
import re
import sys

# Lowest first. Parts of one layer do not know each other. The scripts at the top that are not listed come last.
LAYERS = [
    {"client"},
    {"languages", "raftogram.js", "vendor"},
    {"store"},
    {"lib", "references.js"},
    {"backups", "keywords", "profiles", "voice"},
    {"cluster", "files", "markup", "people", "push", "retention"},
    {"link_previews"},
    {"admin_events", "groups", "guests", "mail", "make_private", "notifications", "organization", "policy",
     "emoji", "holds", "offline", "polls", "renewal", "second_factor", "trash"},
    {"messages"},
    {"blocks", "writing"},
    {"compose", "export", "search", "share", "streams"},
    {"accounts"},
    {"apps", "assistants", "channels", "provisioning"},
    {"calls"},
    {"admin", "attention", "unread", "views"},
    {"drafts", "end_users", "forward"},
    {"scheduled"},
    {"embed", "shell"},
]
LEVELS = {part: level for level, parts in enumerate(LAYERS) for part in parts}

COMMENT = re.compile(r"/\*\*.*?\*/", re.DOTALL)
NAMED_FILE = re.compile(r"""['"](\.\.?/[\w./-]+\.(?:js|css|json))['"]""")  # as the service worker finds them
KEPT_FOLDERS = re.compile(r"FOLDERS = '(.*)'")
REGISTRATION_CALL = re.compile(r"\bgetRegistrations?\(|serviceWorker\??\.register\(")
ROUTE = re.compile(r'(?:\.path =|#define \w+_PATH) "/([^/"]+)')
# Chromium keeps one invalidation set for all uses of :has(). If what follows one has no class, ID, attribute or tag,
# each change below any element that a :has() applies to restyles all its descendants.
ANYTHING_AFTER_HAS = re.compile(r":has\((?:[^()]|\([^()]*\))*\)[^\s,{]* (?:[>+~] )?(?:\*|:(?!is\(|where\())")


def import_breaches(path: str, files: dict[str, str]) -> list[str]:
    part = path.split("/")[0]
    found = []
    for name in NAMED_FILE.findall(COMMENT.sub("", files[path])):
        target = posixpath.normpath(posixpath.join(posixpath.dirname(path), name))
        other = target.split("/")[0]
        if target not in files:
            found.append(f"{path}: {name} does not exist")
        elif other != part and part in LEVELS and LEVELS.get(other, len(LAYERS)) >= LEVELS[part]:
            found.append(f"{path}: {other} is not in a lower layer")
    return found


def breaches(files: dict[str, str], routes: set[str]) -> list[str]:
    """`files` has the texts by their paths below web/, and `routes` the first segments of the frontend's paths."""
    folders = {path.split("/")[0] for path in files if "/" in path}
    kept = set("|".join(KEPT_FOLDERS.findall(files["service_worker.js"])).split("|"))
    found = [f"{folder}/: has no layer in check_web.py" for folder in sorted(folders - LEVELS.keys())]
    found += [f"{folder}/: is named like a route" for folder in sorted(folders & routes)]
    found += [f"{folder}/: is not in FOLDERS of service_worker.js" for folder in sorted(folders - kept)]
    found += [f"service_worker.js: keeps {folder}/, which does not exist" for folder in sorted(kept - folders)]
    for path in sorted(files):
        if path.endswith(".js") and not path.startswith("vendor/"):
            found += import_breaches(path, files)
            if path != "lib/worker_registration.js" and REGISTRATION_CALL.search(files[path]):
                found.append(f"{path}: use lib/worker_registration.js to register or find the service worker")
        elif path.endswith(".css"):
            found += [f"{path}: name a class or a tag at the end of '{selector}'"
                      for selector in ANYTHING_AFTER_HAS.findall(files[path])]
    return found


def self_test() -> None:
    good = {
        "service_worker.js": "const FOLDERS = 'files|lib|people';",
        "app.js": "import './people/a.js';",
        "files/a.js": "import('../lib/a.js'); new URL('./a.css', import.meta.url);",
        "files/a.css": ".a:has(> b :focus) > :is(.c, d) {}",
        "lib/a.js": "/** @type {import('../people/a.js').A} */",
        "people/a.js": "",
    }
    assert not breaches(good, {"hooks"})
    for change, words in [
        ({"lib/a.js": "import { a } from '../people/a.js';"}, "people is not in a lower layer"),
        ({"people/a.js": "import('../files/a.js');"}, "files is not in a lower layer"),
        ({"people/a.js": "import '../app.js';"}, "app.js is not in a lower layer"),
        ({"files/a.js": "new URL('./files/a.css', import.meta.url);"}, "does not exist"),
        ({"files/a.css": ".a:has(b) > :not(.c) {}"}, "name a class or a tag"),
        ({"people/a.js": "navigator.serviceWorker?.getRegistration();"}, "use lib/worker_registration.js"),
        ({"hooks/a.js": ""}, "named like a route"),
        ({"new/a.js": ""}, "has no layer"),
        ({"search/a.js": ""}, "not in FOLDERS"),
        ({"service_worker.js": "const FOLDERS = 'files|lib|people|v1';"}, "keeps v1/"),
    ]:
        assert any(words in line for line in breaches(good | change, {"hooks"})), words


def main(arguments: list[str]) -> int:
    if len(arguments) != 1:
        print(__doc__.strip(), file=sys.stderr)
        return 2
    self_test()
    root = pathlib.Path(arguments[0])
    web = root / "web"
    files = {path.relative_to(web).as_posix(): path.read_text("utf-8") if path.suffix in {".js", ".css"} else ""
             for path in web.rglob("*") if path.is_file()}
    routes = {route for path in (root / "frontends/http").rglob("*.[ch]")
              for route in ROUTE.findall(path.read_text("utf-8"))}
    assert {"hooks", "login", "v1"} <= routes, f"the routes were not found: {routes}"
    found = breaches(files, routes)
    for line in found:
        print(f"web/{line}")
    print(f"web: {len(found)} breaches" if found else f"web: {len(files)} files ok")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
