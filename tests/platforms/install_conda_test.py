#!/usr/bin/env python3
"""deploy/install-conda.sh in a copy of deploy/, with stand-ins for the installers and for the system's answers."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

DEPLOY = pathlib.Path(__file__).resolve().parents[2] / "deploy"
# Notes its arguments, and creates the environment.
INSTALLER = 'echo "$*" >>calls; while [ "$1" != --prefix ]; do shift; done; mkdir "$2"'


class InstallConda(unittest.TestCase):

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.checkout = self.folder / "a checkout"
        (self.checkout / "deploy").mkdir(parents=True)
        for name in ("install-conda.sh", "environment.yml"):
            shutil.copy(DEPLOY / name, self.checkout / "deploy")
        for name in ("bash", "dirname", "mkdir", "rm", "sed", "sort"):
            (self.folder / name).symlink_to(shutil.which(name))
        self.program("uname", "echo Linux x86_64")
        self.program("getconf", "echo glibc 2.28")

    def program(self, name, script):
        (self.folder / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.folder / name).chmod(0o755)

    def install(self, code=0, **variables):
        done = subprocess.run([self.checkout / "deploy/install-conda.sh"], env={"PATH": str(self.folder), **variables},
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr

    def calls(self):
        return (self.checkout / "calls").read_text().splitlines()

    def test_names_what_the_system_lacks(self):
        for name, script, words in (("getconf", "echo glibc 2.9", "has glibc 2.9"), ("getconf", "exit 1", "musl"),
                                    ("uname", "echo Linux aarch64", "aarch64"),
                                    ("uname", "echo Darwin x86_64", "Darwin")):
            self.program(name, script)
            self.assertIn(words, self.install(code=1))

    def test_says_how_to_get_an_installer(self):
        self.assertIn("documentation of Mamba", self.install(code=1))
        self.assertFalse((self.checkout / "build").exists())

    def test_finds_a_conda_that_is_a_shell_function(self):
        (self.folder / "hidden").mkdir()
        self.program("hidden/conda", INSTALLER)
        self.install(CONDA_EXE=str(self.folder / "hidden/conda"))
        self.assertRegex(self.calls()[0], "--override-channels --channel conda-forge .*--no-default-packages")

    def test_installs_again_only_after_a_change_or_a_move(self):
        self.program("micromamba", INSTALLER)
        self.install()
        (self.checkout / "build/conda").mkdir()
        self.install()
        self.assertEqual((len(self.calls()), (self.checkout / "build/conda").exists()), (1, True))
        with open(self.checkout / "deploy/environment.yml", "a") as file:
            file.write("  - more=1  # a comment\n")
        self.install()
        self.assertTrue(self.calls()[1].endswith(" more=1"))
        self.assertFalse((self.checkout / "build/conda").exists())
        self.checkout = self.checkout.rename(self.folder / "moved")
        self.install()
        self.assertEqual(len(self.calls()), 3)

    def test_installs_again_after_a_failure(self):
        self.program("mamba", f"{INSTALLER}; exit 1")
        self.assertIn("run this again", self.install(code=1))
        self.program("mamba", INSTALLER)
        self.install()
        self.assertEqual(len(self.calls()), 2)


if __name__ == "__main__":
    unittest.main()
