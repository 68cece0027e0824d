#!/usr/bin/env python3
"""Which packages deploy/install-deps.sh chooses, and when it gives up.

The real apt and dpkg read a made-up distribution in a temporary folder. sudo is played: it installs nothing.
"""

import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "deploy/install-deps.sh"
SKIPPED = 77
UNAVAILABLE = 3
CLANG_14 = {"clang-14", "clang-format-14", "libclang-rt-14-dev", "llvm-14"}
CLANG = {"clang", "libclang-rt-dev", "llvm"}
# Every word of the script is the name of a package here, so the test needs no copy of its lists.
EVERYTHING = dict.fromkeys(re.findall(r"[a-z][a-z0-9.+-]+", SCRIPT.read_text()), "1")
DEBIAN_12 = EVERYTHING | {"clang": "1:14.0-55.7~deb12u1", "cmake": "3.25.1-1", "g++": "4:12.2.0-3",
                          "libboost-dev": "1.74.0.3", "libgrpc++-dev": "1.51.1-3+b1"}
SUDO = """#!/bin/bash
while [[ $1 == -* ]]; do shift; done
[[ ! -e $HOME/refusal ]] || { cat "$HOME/refusal" >&2; exit 1; }
case "$*" in
  apt-get*update) exec "$@" ;;
  *' install '*) echo "$*" | sed 's/.*--no-remove //' >>"$HOME/installed"; [[ ! -e $HOME/broken ]] ;;
  tee*) cat ;;
esac
"""


def without(packages, *names):
    return {name: version for name, version in packages.items() if name not in names}


DEBIAN_13 = without(DEBIAN_12, "libboost1.81-dev", "postgresql-15", "postgresql-16", *CLANG_14) | {
    "clang": "1:19.0-63", "cmake": "3.31.6-2", "g++": "4:14.2.0-1", "libboost-dev": "1.83.0.2+b2"}


def paragraphs(packages, fields):
    return "".join(f"Package: {name}\nVersion: {version}\nArchitecture: all\nMaintainer: a\nDescription: a\n{fields}\n"
                   for name, version in packages.items())


class InstallDeps(unittest.TestCase):
    def system(self, offered, installed=None):
        """A machine without package lists, and a user who can use sudo. `offered` is None if the mirror is away."""
        self.root = root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        files = {
            "deploy/install-deps.sh": SCRIPT.read_text(),
            "tests/tools/fetch.sh": "#!/bin/sh\n",
            "bin/id": "#!/bin/sh\necho 1000\n",
            "bin/sudo": SUDO,
            "dpkg/status": paragraphs(installed or {}, "Status: install ok installed\n"),
            "apt.conf": f'Dir "{root}"; Dir::State::status "{root}/dpkg/status"; APT::Sandbox::User "root";\n',
            "etc/apt/sources.list": f"deb [trusted=yes] copy:{root}/mirror ./\n",
            "installed": "",
        }
        if offered is not None:
            files["mirror/Packages"] = paragraphs(offered, "Filename: a.deb\nSize: 1\n")
        for name, text in files.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
            (root / name).chmod(0o755)
        for folder in ("var/lib/apt/lists/partial", "var/cache/apt/archives/partial"):
            (root / folder).mkdir(parents=True)

    def run_script(self, name="build", code=0, path="/usr/bin:/bin"):
        """Returns the packages that the script has given to apt-get. `self.said` has its lines."""
        result = subprocess.run(
            [shutil.which("bash"), self.root / "deploy/install-deps.sh", name], capture_output=True, text=True,
            check=False, start_new_session=True, stdin=subprocess.DEVNULL,
            env={"PATH": f"{self.root}/bin:{path}", "HOME": str(self.root), "APT_CONFIG": f"{self.root}/apt.conf",
                 "DPKG_ADMINDIR": f"{self.root}/dpkg"})
        self.assertEqual(result.returncode, code, result.stderr)
        self.said = result.stderr.splitlines()
        return set((self.root / "installed").read_text().split())

    def test_debian_12_gets_the_names_with_versions(self):
        self.system(DEBIAN_12)
        chosen = self.run_script("test")
        self.assertLessEqual(CLANG_14 | {"libboost1.81-dev", "g++"}, chosen)
        self.assertFalse(chosen & (CLANG | {"libboost-dev"}))

    def test_debian_13_gets_the_alternatives(self):
        self.system(DEBIAN_13)
        chosen = self.run_script("test")
        self.assertLessEqual(CLANG | {"libboost-dev", "g++"}, chosen)
        self.assertFalse(chosen & (CLANG_14 | {"libboost1.81-dev"}))

    def test_a_plugin_comes_with_its_own_server(self):
        self.system(DEBIAN_13)
        self.assertEqual({name for name in self.run_script("recipes") if name.startswith("postgresql-1")},
                         {"postgresql-17", "postgresql-17-wal2json"})

    def test_an_installed_alternative_counts_only_if_it_is_new_enough(self):
        self.system(DEBIAN_12, without(DEBIAN_12, "libboost1.81-dev", "clang-format-14"))
        self.assertEqual(self.run_script("test"), {"libboost1.81-dev", "clang-format-14"})

    def test_the_build_gets_the_headers_of_libc_that_the_tests_would_bring(self):
        self.system(DEBIAN_12 | {"libc6-dev": "2"}, without(DEBIAN_12, "mold"))
        self.assertEqual(self.run_script("build"), {"mold", "libc6-dev"})

    def test_with_nothing_missing_it_needs_neither_mirror_nor_rights(self):
        for distribution in (DEBIAN_12, DEBIAN_13):
            self.system(None, distribution)
            (self.root / "refusal").write_text("")
            self.assertEqual(self.run_script("test"), set())
            self.assertEqual(self.said, [])

    def test_old_versions_are_unavailable_whether_installed_or_not(self):
        for name, version, named in [("cmake", "3.22.1-1ubuntu1", "cmake (3.25 or newer)"),
                                     ("g++", "4:11.2.0-1ubuntu1", "g++ (12 or newer)"),
                                     ("libgrpc++-dev", "1.30.2-3", "libgrpc++-dev (1.51 or newer)"),
                                     ("libboost-dev", "1.74.0.3", "libboost1.81-dev or libboost-dev (1.81 or newer)")]:
            for installed in ({}, {name: version}):
                with self.subTest(name=name, installed=installed):
                    self.system(DEBIAN_13 | {name: version}, installed)
                    self.assertEqual(self.run_script(code=UNAVAILABLE), set())
                    self.assertIn(f"doesn't offer {named}. ", self.said[-1])

    def test_a_package_that_isnt_offered_is_unavailable(self):
        self.system(without(DEBIAN_13, "mold"))
        self.assertEqual(self.run_script(code=UNAVAILABLE), set())
        self.assertIn("doesn't offer mold. ", self.said[-1])

    def test_without_the_rights_it_says_so_in_one_line(self):
        for refusal in ("Sorry, user a may not run sudo on b.", "sudo: a password is required"):
            self.system(DEBIAN_13)
            (self.root / "refusal").write_text(refusal)
            self.assertEqual(self.run_script(code=UNAVAILABLE), set())
            self.assertEqual(len(self.said), 1, self.said)
            self.assertIn("neither root nor able to use sudo", self.said[0])

    def test_without_apt_it_says_so_in_one_line(self):
        self.system(DEBIAN_13)
        self.run_script(code=UNAVAILABLE, path=self.root / "nowhere")
        self.assertEqual(len(self.said), 1, self.said)
        self.assertIn("no apt-get", self.said[0])

    def test_a_mirror_that_is_away_says_nothing_about_the_distribution(self):
        self.system(None)
        self.assertEqual(self.run_script(code=1), set())
        self.assertIn("Check the network", self.said[-1])

    def test_a_failed_installation_is_tried_three_times(self):
        self.system(DEBIAN_13, without(DEBIAN_13, "mold"))
        (self.root / "broken").touch()
        self.run_script(code=1)
        self.assertEqual((self.root / "installed").read_text(), "mold libc6-dev\n" * 3)


if __name__ == "__main__":
    if shutil.which("apt-get") is None:
        print("SKIPPED: this test needs apt-get.")
        sys.exit(SKIPPED)
    unittest.main()
