"""Plants mistakes in small trees and checks that ./do lint reports them. Run by ./do test lint."""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

LINT = Path(__file__).resolve().parents[2] / "scripts/lint/lint.py"
LIST = "scripts/lint/exempt.txt"

NULL_DEREFERENCE = "static inline int get(void) { int *p = 0; return *p; }\n"
UNTYPED_JS = "export function twice(n) {\n  return 2 * n;\n}\n"
UNTYPED_PYTHON = "def twice(n):\n    return 2 * n\n"
UNQUOTED_SHELL = "#!/bin/sh\nrm $1\n"


class Tree(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        commands = [{"directory": str(self.root), "file": "node/new.c", "command": "cc -c node/new.c"}]
        self.write({"build/compile_commands.json": json.dumps(commands), "package.json": '{"type": "module"}'})
        self.write({LIST: ""})
        self.outside = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.env = {**os.environ, "XDG_CACHE_HOME": str(self.outside)}

    def write(self, files):
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)

    def lint(self, code, *files):
        result = subprocess.run([sys.executable, "-B", LINT, "--build", "build", *files],
                                cwd=self.root, env=self.env, capture_output=True, text=True, check=False)
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        self.assertEqual(result.stderr, "")
        return result.stdout


class BrowserSupport(Tree):
    def test_what_the_oldest_ios_lacks_is_reported_unless_it_is_listed(self):
        self.write({
            "web/a.css": "a { color: light-dark(red, blue); user-select: none; cursor: pointer; b { top: 0 } }\n"
                         "p { -webkit-hyphens: auto; hyphens: auto; color: color-mix(in srgb, red, blue) }\n"
                         "@starting-style { :popover-open { top: 1rcap } }\n",
            "web/a.js": "document.body.checkVisibility();\nURL.canParse('');\nrequestIdleCallback(() => {});\n"
                        "new Set().union(new Set());\nObject.groupBy([], String);\n"
                        "export const show = (untyped) => untyped.showPopover();\n"
                        "document.addEventListener('scrollend', show);\n"
                        "new Response('').json();\n[].findLast(show);\n({ union() {} }).union();\n",
            "web/b.js": "requestIdleCallback(() => {});\n",
            "scripts/lint/guarded.txt": "css.properties.cursor: no mouse\napi.Gone: unused\n"
                                        "api.Window.requestIdleCallback in web/b.js: tested for\n",
        })
        self.assertIn("light-dark", self.lint(1, "web/a.css"))
        output = self.lint(1, "scripts/lint/guarded.txt")
        self.assertCountEqual(re.findall(r"web/a\.\w+:\d+: iOS 16.4 lacks \S+\.([\w-]+);", output), [
            "light-dark", "user-select", "nesting", "starting-style", "popover-open", "rcap", "checkVisibility",
            "canParse_static", "requestIdleCallback", "union", "groupBy", "showPopover", "scrollend_event"])
        self.assertNotIn("web/b.js", output)
        self.assertIn("remove api.Gone", output)


class Tools(Tree):
    def test_each_tool_reports_its_mistake(self):
        mistakes = [
            ("clang-tidy", "node/new.c", NULL_DEREFERENCE, "clang-analyzer-core.NullDereference"),
            ("clang-tidy", "node/new.h", "#define TWICE(n) n * 2\n", "bugprone-macro-parentheses"),
            ("clang-tidy", "tests/a.c", '#include <stdlib.h>\nint f(void) { return atoi("1"); }\n', "cert-err34-c"),
            ("eslint", "tests/a.test.mjs", "missing();\n", "no-undef"),
            ("eslint", "tests/node_script", "#!/usr/bin/env node\nconst unused = 1;\n", "no-unused-vars"),
            ("prettier", "tests/ugly.test.mjs", "export const  ugly=1\n", "ugly.test.mjs"),
            ("ruff", "tests/a.py", "import os\n", "F401"),
            ("ruff", "tests/python_script", "#!/usr/bin/env python3\nmissing()\n", "F821"),
            ("shellcheck", "tests/shell_script", UNQUOTED_SHELL, "SC2086"),
            ("tsc", "web/new.js", UNTYPED_JS, "TS7006"),
            ("tsc", "bench/new.mjs", "process.exit({});\n", "TS2345"),
            ("mypy", "bench/script", "#!/usr/bin/python3\n" + UNTYPED_PYTHON, "no-untyped-def"),
            ("mypy", "tests/clients/drivers/python/driver.py", UNTYPED_PYTHON, "no-untyped-def"),
            ("gofmt", "go/ugly.go", "package a\nvar  Ugly = 1\n", "+var Ugly"),
            ("go vet", "go/wrong.go", "package a\n\nfunc F(n int) {\n\tn = n\n}\n", "self-assignment"),
        ]
        self.write({"go/go.mod": "module a\n\ngo 1.19\n", **{name: text for _, name, text, _ in mistakes}})
        output = self.lint(1)
        reports = re.split(r"^--- (?=[a-z -]+$)", output, flags=re.MULTILINE)
        for tool, name, _, finding in mistakes:
            with self.subTest(name):
                own = "".join(report for report in reports if report.startswith(tool + "\n"))
                self.assertIn(Path(name).name, own, output)
                self.assertIn(finding, own, output)

    def test_exempt_files_are_not_reported_through_new_ones_and_tests_need_no_types(self):
        old = {"node/old.h": "#define TWICE(n) n * 2\n" + NULL_DEREFERENCE, "web/old.js": UNTYPED_JS,
               "bench/old.py": UNTYPED_PYTHON, "old.sh": UNQUOTED_SHELL}
        self.write({
            **old,
            LIST: "\n".join(old),
            "node/new.c": '#include "old.h"\n',
            "web/new.js": "import { twice } from './old.js';\ndocument.title = String(twice(1));\n",
            "bench/new.py": "import old\n\nprint(old.twice(1))\n",
            "tests/a.mjs": UNTYPED_JS,
            "tests/a.py": UNTYPED_PYTHON,
            "clients/python/src/raftogram/v1/generated_pb2.py": UNTYPED_PYTHON,
        })
        self.assertIn("5 files checked, 4 exempt", self.lint(0))

    def test_only_the_named_files_are_checked(self):
        self.write({"bad.sh": UNQUOTED_SHELL, "good.sh": "#!/bin/sh\n"})
        self.lint(0, "good.sh")
        self.lint(1, "./bad.sh")

    def test_each_file_is_in_one_shard(self):
        self.write(dict.fromkeys(["a.sh", "b.sh", "c.sh"], UNQUOTED_SHELL))
        reported = [re.findall(r"^In (\S+)", self.lint(1, "--shard", shard), re.MULTILINE) for shard in ["1/2", "2/2"]]
        self.assertEqual(reported, [["a.sh", "c.sh"], ["b.sh"]])

    def test_files_that_clang_tidy_had_no_time_for_are_counted_and_have_not_passed(self):
        self.write({"node/new.c": NULL_DEREFERENCE})
        self.assertIn("clang-tidy ran on 0, and NOT on 1 more", self.lint(0, "--tidy-seconds=0"))
        self.lint(1, "--tidy-seconds=600")


class Cache(Tree):
    HEADER = "#ifndef DIVISOR\n#define DIVISOR 1\n#endif\n"

    def setUp(self):
        super().setUp()
        spy = self.outside / "clang-tidy-22"
        spy.write_text(f'#!/bin/sh\necho >>"$0.runs"\nexec {shutil.which(spy.name)} "$@"\n')
        spy.chmod(0o755)
        self.env["PATH"] = f"{self.outside}:{self.env['PATH']}"
        self.write({"node/new.c": '#include "outer.h"\nint f(int n) { return n / DIVISOR; }\n',
                    "include/outer.h": '#include "inner.h"\n', "include/inner.h": self.HEADER})
        self.check(0)

    def check(self, code, flags=""):
        file = f"{self.root}/node/new.c"
        command = {"directory": f"{self.root}/build", "file": file,
                   "command": f"cc -I{self.root}/include {flags} -c {file}"}
        self.write({"build/compile_commands.json": json.dumps([command])})
        self.assertEqual("DivideZero" in self.lint(code, "node/new.c"), code == 1)

    def test_a_file_that_has_passed_is_not_checked_in_another_clone(self):
        self.root = shutil.copytree(self.root, self.outside / "clone")
        self.check(0)
        self.assertEqual((self.outside / "clang-tidy-22.runs").read_text(), "\n")

    def test_a_changed_include_is_noticed_and_a_failure_is_not_kept(self):
        self.root = shutil.copytree(self.root, self.outside / "clone")
        self.write({"include/inner.h": "#define DIVISOR 0\n"})
        self.check(1)
        self.check(1)

    def test_a_header_that_hides_another_is_noticed(self):
        self.write({"node/outer.h": "#define DIVISOR 0\n"})
        self.check(1)

    def test_a_finding_in_an_exempt_header_passes_only_while_that_is_exempt(self):
        self.write({LIST: "node/old.h", "node/old.h": "static inline int g(int n) { return 1 / n; }\n",
                    "node/new.c": '#include "old.h"\nint f(void) { return g(0); }\n'})
        self.check(0)
        self.check(0)
        self.assertEqual((self.outside / "clang-tidy-22.runs").read_text(), "\n\n")
        self.write({LIST: ""})
        self.check(1)

    def test_changed_flags_are_noticed(self):
        self.check(1, "-DDIVISOR=0")

    def test_flags_and_comments_that_change_no_finding_are_ignored(self):
        self.write({"include/inner.h": f"/* It's new,\n * \"and\" long. */\n\n{self.HEADER}// So is this.\n"})
        self.check(0, "-O0 -g1 -Wall -Werror -fPIC -fstack-protector-strong -D_FORTIFY_SOURCE=2")
        self.assertEqual((self.outside / "clang-tidy-22.runs").read_text(), "\n")

    def test_code_that_looks_like_a_comment_is_noticed(self):
        for header in ['#define A "/*"\n#define DIVISOR {}\n#define B "*/"\n',
                       "// /*\n#define DIVISOR {}\n// */\n",
                       "#define A '\"' /* \" // */ 1\n#define DIVISOR /**/ {} /**/\n"]:
            for divisor, code in [(1, 0), (0, 1)]:
                self.write({"include/inner.h": header.format(divisor)})
                self.check(code)

    def test_a_comment_that_silences_a_finding_in_a_header_is_noticed(self):
        self.write({"node/new.c": '#include "inner.h"\nint f(void) { return g(0); }\n'})
        for comment, code in [("/* NOLINT */", 0), ("/* lint */", 1)]:
            self.write({"include/inner.h": f"static inline int g(int n) {{ return 1 / n; }} {comment}\n"})
            self.check(code)

    def test_a_removed_comment_is_noticed(self):
        for comment, code in [("/* NOLINT */", 0), ("", 1)]:
            self.write({"node/new.c": f"int f(int n) {{ return n / 0; }} {comment}\n"})
            self.check(code)


class ExemptList(Tree):
    def setUp(self):
        super().setUp()
        (self.root / LIST).unlink()
        self.write({"a.sh": UNQUOTED_SHELL, "b.sh": "#!/bin/sh\n"})
        self.git("init")
        self.commit()
        self.baseline = self.git("rev-parse", "HEAD").strip()

    def git(self, *arguments):
        settings = ["-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"]
        return subprocess.run(["git", *settings, *arguments], cwd=self.root, capture_output=True, text=True,
                              check=True).stdout

    def commit(self):
        self.git("add", ".")
        self.git("commit", "-m", "test")

    def exempt(self, *lines):
        self.write({LIST: "\n".join([f"baseline {self.baseline}", *lines])})

    def test_a_new_file_cannot_be_added(self):
        self.write({"new.sh": UNQUOTED_SHELL})
        self.exempt("a.sh", "new.sh")
        self.assertRegex(self.lint(1), r"exempt.txt:3: .*never grows.*new\.sh")

    def test_a_file_cannot_return_to_the_list(self):
        self.exempt("a.sh")
        self.commit()
        self.exempt("a.sh", "b.sh")
        self.commit()
        self.assertRegex(self.lint(1), r"exempt.txt:3: .*never grows.*b\.sh")

    def test_a_moved_file_stays_exempt_once_the_move_is_recorded(self):
        self.exempt("a.sh")
        self.commit()
        self.git("mv", "a.sh", "moved.sh")
        self.assertRegex(self.lint(1), r"exempt.txt:2: a\.sh no longer exists")
        self.exempt("moved.sh <- a.sh")
        self.lint(0)

    def test_a_copy_is_not_a_move(self):
        self.write({"copy.sh": UNQUOTED_SHELL})
        self.exempt("a.sh", "copy.sh <- b.sh")
        self.assertRegex(self.lint(1), r"exempt.txt:3: b\.sh still exists")
        self.git("mv", "a.sh", "moved.sh")
        self.exempt("moved.sh <- a.sh", "copy.sh <- a.sh")
        self.assertRegex(self.lint(1), r"exempt.txt:3: a\.sh is listed twice")


if __name__ == "__main__":
    unittest.main()
