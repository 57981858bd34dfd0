"""Plants mistakes in a tiny project and checks that ./do check reports them. Run by ./do test lint.

The scripts, the formatter, the linters and the mutants' check are the real ones. The generator and the checks of layers
and man pages have tests of their own, so stand-ins report a file named after them."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
COPIED = ["do", ".clang-format", ".clang-tidy", ".gitignore", ".prettierignore", ".prettierrc.json", ".python-version",
          "tests/run_files.mjs", "tests/sim/mutants.py",
          "tests/integration/package-lock.json", "tests/integration/requirements.txt",
          "tests/integration/requirements-indirect.txt", "tests/e2e/package-lock.json"]
LINKED = ["build-tools", "build-lint", "node_modules", "scripts/lint/node_modules", "tests/integration/node_modules",
          "tests/e2e/node_modules"]
MAIN = "int main(void)\n{\n    return 0;\n}\n"
FAILING = "process.exitCode = 1;\n"
PROJECT = {
    "CMakePresets.json":
        '{"version": 3, "configurePresets": [{"name": "dev", "generator": "Ninja", "binaryDir": "build"}]}',
    "CMakeLists.txt": """cmake_minimum_required(VERSION 3.22)
project(tiny C)
enable_testing()
add_executable(raftogram node/chat/files/main.c)
add_executable(raftogramctl ctl/main.c)
add_executable(files_test EXCLUDE_FROM_ALL tests/unit/chat/files/files_test.c)
foreach(target raftogram_descriptors man completions)
  add_custom_target(${target})
endforeach()
add_test(NAME files_test COMMAND files_test)
set_tests_properties(files_test PROPERTIES LABELS "unit/chat;unit/files")
add_test(NAME check_layers COMMAND test ! -e ${CMAKE_SOURCE_DIR}/bad_layers)
set_tests_properties(check_layers PROPERTIES LABELS layers)
""",
    "node/chat/files/main.c": MAIN,
    "ctl/main.c": MAIN,
    "tests/unit/chat/files/files_test.c": MAIN,
    "tests/sim/mutants/one.patch": "# caught by: files_test test_one\n--- a/ctl/main.c\n+++ b/ctl/main.c\n"
                                   "@@ -2,3 +2,3 @@\n {\n-    return 0;\n+    return 1;\n }\n",
    "scripts/generate.py":
        'import os\nimport sys\n\nsys.exit("out of date" if os.path.exists("bad_generated") else 0)\n',
    "scripts/languages/generate.mjs": "",
    "scripts/lint/exempt.txt": "baseline 0000000000000000000000000000000000000000\n",
    "tests/integration/daemon/install.test.mjs":
        "import assert from 'node:assert';\nimport { existsSync } from 'node:fs';\nimport { test } from 'node:test';\n"
        "test('has man pages', () => assert.ok(!existsSync('bad_man')));\n",
    "tests/integration/files/quick.test.mjs": "",
    "tests/integration/files/long.test.mjs": "// Long: it must not run.\n" + FAILING,
    "tests/integration/manual/links.test.mjs": "",
    "tests/integration/search/other.test.mjs": FAILING,
    "tests/e2e/files/page.test.mjs": "",
}


class Check(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        caches = self.enterContext(tempfile.TemporaryDirectory())
        self.env = {name: value for name, value in os.environ.items() if not name.startswith(("GIT_", "RAFTOGRAM_"))}
        self.env |= {"XDG_CACHE_HOME": caches, "CCACHE_DIR": caches}
        left_out = shutil.ignore_patterns("node_modules", "demo", "guarded.txt")  # the project has no web UI
        shutil.copytree(ROOT / "scripts", self.root / "scripts", ignore=left_out)
        self.write(PROJECT)
        for name in COPIED:
            shutil.copy(ROOT / name, self.root / name)
        for name in LINKED:
            (self.root / name).symlink_to(ROOT / name)
        self.run_in_tree("git", "init", "--quiet", "--initial-branch=main")
        self.write({".git/info/exclude": "build-*\n"})
        self.commit()

    def write(self, files):
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)

    def run_in_tree(self, *command, code=0):
        result = subprocess.run(command, cwd=self.root, env=self.env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                text=True, check=False)
        self.assertEqual(result.returncode, code, result.stdout)
        return result.stdout

    def commit(self):
        self.run_in_tree("git", "add", "--all")
        self.run_in_tree("git", "-c", "user.name=a", "-c", "user.email=a@example.com", "commit", "--quiet", "-m", "a")

    def test_all_static_findings_are_reported_from_commits_edits_and_new_files(self):
        self.run_in_tree("git", "checkout", "--quiet", "-b", "topic")
        self.write({"node/chat/files/new.h": "#define TWICE(n) n * 2\n"})
        self.commit()
        self.write({"ctl/main.c": "int main(void) {return 0;}\n", "tests/new.sh": "#!/bin/sh\nrm $1\n",
                    "web/vendor/theirs.js": "missing();\n", "bad_generated": "", "bad_layers": "", "bad_man": ""})
        output = self.run_in_tree("./do", "check", code=1)
        self.assertRegex(output, r"after \d+ s: format, mutants apply, generated files, lint, layers, man pages\n")
        for finding in ["the base is main", "clang-format-violations", "one.patch: the code has changed", "SC2086",
                        "bugprone-macro-parentheses", "because a check has failed: unit:files"]:
            self.assertIn(finding, output)
        self.assertNotIn("no-undef", output)

    def test_the_paths_select_the_tests(self):
        self.write({"node/chat/files/notes.txt": "", "docs/search/page.md": "", "conf/new.yaml": "",
                    "node/search/manual/notes.txt": "",
                    "tests/integration/files/new.test.mjs": FAILING})
        self.commit()
        output = self.run_in_tree("./do", "check", "HEAD~", code=1)
        self.assertRegex(output, r"failed after \d+ s: integration:tests/integration/files/new.test.mjs\n")
        self.assertEqual(sorted(re.findall(r"^ok .* s  (\S+)", output, re.MULTILINE)),
                         ["files/page.test.mjs", "files/quick.test.mjs", "manual/links.test.mjs"])
        self.assertRegex(output, r"files_test \.+ +Passed")
        self.assertIn("name no folder of tests: conf/new.yaml\n", output)

    def test_a_stage_is_left_out_only_on_the_commit_that_has_passed(self):
        stage = ["bash", "-c", 'BUILD=build; say() { :; }; source scripts/check.sh; was_checked format']
        # Without the scripts, the tree has little to lint.
        scripts = self.run_in_tree("git", "ls-files", "do", "scripts", "tests/*.py", "tests/*.mjs")
        self.write({"scripts/lint/exempt.txt": PROJECT["scripts/lint/exempt.txt"] + scripts})
        self.commit()
        self.run_in_tree("./do", "check", "--tree")
        self.run_in_tree(*stage)
        self.write({"node/new.h": "#define TWICE(n) n * 2\n"})
        self.run_in_tree(*stage, code=1)
        self.commit()
        self.run_in_tree(*stage, code=1)
        self.assertRegex(self.run_in_tree("./do", "check", "--tree", code=1), r"failed after \d+ s: clang-tidy\n")
        self.run_in_tree(*stage, code=1)

    def test_a_shard_of_a_step_runs_and_leaves_its_time_for_ci(self):
        output = self.run_in_tree("./do", "test", "integration:quick", "--shard", "2/4")
        self.assertEqual(re.findall(r"^ok .* s  (\S+)", output, re.MULTILINE), ["files/quick.test.mjs"])
        self.assertRegex((self.root / "build/step_times").read_text(), r"^ +\d+ s .* integration:quick\n$")
        self.assertIn("--shard needs K/N", self.run_in_tree("./do", "test", "e2e", "--shard", "3/2", code=1))

    def test_nothing_is_compiled_again_when_ccache_arrives(self):
        without = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for folder in os.get_exec_path():
            for program in Path(folder).glob("*"):
                if program.name != "ccache" and not (without / program.name).is_symlink():
                    (without / program.name).symlink_to(program)
        self.assertEqual(self.run_in_tree("env", f"PATH={without}", "./do", "build").count("Building C"), 2)
        self.env["CCACHE_BASEDIR"] = str(self.root)
        self.assertNotIn("Building C", self.run_in_tree("./do", "build"))
        self.write({"ctl/main.c": MAIN + "\n"})
        self.assertEqual(self.run_in_tree("./do", "build").count("Building C"), 1)
        self.assertIn("cache_miss\t1\n", self.run_in_tree("ccache", "--print-stats"))


if __name__ == "__main__":
    unittest.main()
