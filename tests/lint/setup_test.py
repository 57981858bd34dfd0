"""Checks that ./do runs the tools that it has just installed, and not the machine's. Run by ./do test lint."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# A stand-in for the machine's Python, whose environments need no download. It gets: -m venv --clear DIRECTORY.
MACHINE_PYTHON = """#!/bin/sh
[ "$1" = -m ] || exec echo machine
mkdir -p "$4/bin"
ln -s /bin/true "$4/bin/pip"
ln -s /bin/echo "$4/bin/python3"
"""


class FreshClone(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copy(ROOT / "do", self.root)
        shutil.copy(ROOT / ".python-version", self.root)
        (self.root / "scripts").mkdir()
        for script in [*(ROOT / "scripts").glob("*.sh"), ROOT / "scripts/toolchain"]:
            shutil.copy(script, self.root / "scripts")

    def last_line_of(self, commands: str) -> str:
        """Runs the commands in place of the steps of ./do test."""
        with (self.root / "scripts/test.sh").open("a") as script:
            script.write(f"run_steps() {{\n    use_tools\n{commands}\n}}\n")
        path = f"{self.root}/machine:/usr/bin:/bin"
        result = subprocess.run([self.root / "do", "test"], env=os.environ | {"PATH": path},
                                capture_output=True, text=True, check=False)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        return result.stdout.splitlines()[-1]

    def test_python_is_that_of_the_new_environment(self) -> None:
        (self.root / "requirements.txt").touch()
        python = self.root / "machine/python3"
        python.parent.mkdir()
        python.write_text(MACHINE_PYTHON)
        python.chmod(0o755)
        python.with_name(f"python{(ROOT / '.python-version').read_text().strip()}").symlink_to(python)
        output = self.last_line_of("""
            setup_venv "$TOOLS/python" requirements.txt
            python3 environment""")
        self.assertEqual(output, "environment")

    def test_any_new_tool_replaces_one_that_has_already_run(self) -> None:
        output = self.last_line_of("""
            uname
            mkdir -p "$TOOLS/bin"
            ln -s /bin/echo "$TOOLS/bin/uname"
            uname installed""")
        self.assertEqual(output, "installed")

    def test_ci_begins_with_the_quick_tests(self) -> None:
        commands = [line for line in (ROOT / ".ci/run").read_text().splitlines() if line.startswith("./do ")]
        self.assertEqual(commands[0], "./do test")


if __name__ == "__main__":
    unittest.main()
