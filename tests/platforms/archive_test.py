#!/usr/bin/env python3
"""The archive in a bare Debian tree, which has no OpenSSL, no authorities and nothing of the build.

  archive_test.py ARCHIVE TREE [TEST]...

TREE is from debootstrap --variant=minbase, and isn't changed. Needs root.
"""

import http.server
import os
import pathlib
import queue
import shutil
import ssl
import subprocess
import sys
import tempfile
import threading
import unittest
import unittest.mock

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers
import certificates
import namespaces

ENVIRONMENT = pathlib.Path(__file__).resolve().parents[2] / "build/conda-forge"
UNPACKED = "srv/any name"
DEBIAN_BUNDLE = "/etc/ssl/certs/ca-certificates.crt"
RED_HAT_BUNDLE = "/etc/pki/tls/certs/ca-bundle.crt"
ONLY_TLS_12 = """openssl_conf = init
config_diagnostics = 1
[init]
ssl_conf = ssl
[ssl]
system_default = policy
[policy]
MaxProtocol = TLSv1.2
"""
# As Fedora has it.
RED_HAT_POLICY = """MaxProtocol = TLSv1.2
[init]
alg_section = algorithms
[algorithms]
rh-allow-sha1-signatures = no
"""

tree = pathlib.Path()  # a copy of TREE, with the archive


class Provider(http.server.HTTPServer):
    """Stands in for an OIDC provider. `visits` says of each connection whether the client sent a request."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.server.has_request = True
            self.send_error(404)

        def log_message(self, *_):
            pass

    def __init__(self, identity):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.url = f"https://127.0.0.1:{self.server_port}"
        self.visits = queue.Queue()
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(identity.certificate, identity.key)
        threading.Thread(target=self.serve_forever, args=[brokers.POLL_SECONDS], daemon=True).start()

    def finish_request(self, request, client_address):
        self.has_request = False
        try:
            with self.tls.wrap_socket(request, server_side=True) as encrypted:
                super().finish_request(encrypted, client_address)
        except OSError:
            pass
        self.visits.put(self.has_request)

    def server_close(self):
        self.shutdown()
        super().server_close()


class Archive(unittest.TestCase):

    def setUp(self):
        self.directory = self.enterContext(brokers.Workspace()).directory
        self.authority = certificates.Authority(self.directory)
        self.identity = self.authority.issue("server", names=certificates.BROKER_NAMES)

    def put(self, path, text):
        """Gives the host a file, until the end of the test."""
        file = tree / str(path).lstrip("/")
        made = next((each for each in reversed(file.parents) if not each.exists()), None)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        if made:
            self.addCleanup(shutil.rmtree, made)
        self.addCleanup(file.unlink)

    def set(self, variable, value):
        self.enterContext(unittest.mock.patch.dict(os.environ, {variable: str(value)}))

    def trusting(self):
        """Which of the programs' three users of TLS trust the authority, when no setting names it."""
        with Provider(self.identity) as provider, brokers.Broker(
                *self.identity.flags(), "--tls.client=required", f"--oidc.issuer={provider.url}",
                "--oidc.audience=log", "--security.login=optional") as broker:
            # The doctor checks certificates with OpenSSL, but only those of a cluster that gRPC has reached.
            with unittest.mock.patch.dict(os.environ, GRPC_DEFAULT_SSL_ROOTS_FILE_PATH=str(self.identity.ca)):
                doctor = brokers.run(broker.client, "--tls", "cluster", "doctor", "--output", "json").stdout.decode()
            self.assertRegex(doctor, "has a valid certificate|its certificate isn't valid")
            found = {"libcurl": provider.visits.get(timeout=brokers.WAIT_SECONDS_MAX),
                     "gRPC": brokers.run(broker.client, "--tls", "topic", "list").returncode == 0,
                     "OpenSSL": "has a valid certificate" in doctor}
        return {name for name, trusts in found.items() if trusts}

    def tls_version(self):
        with brokers.Broker(*self.identity.flags(), "--tls.http=required") as broker:
            context = ssl.create_default_context(cafile=self.authority.certificate)
            with context.wrap_socket(broker.connect("http"), server_hostname="localhost") as connection:
                return connection.version()

    def test_a_cluster_stores_and_reads_records(self):
        with brokers.Cluster(3) as cluster:
            cluster.run("topic", "create", "cars", "--replication-factor", 3)
            cluster.run("produce", "cars", stdin="parked\n")
            cluster.brokers[0].kill()
            cluster.run("produce", "cars", stdin="driving\n")
            self.assertEqual([each["value"] for each in cluster.records("cars")], ["parked", "driving"])

    def test_the_command_line_finds_the_broker_beside_it(self):
        data = self.directory / "dev"
        for words in (["start", "--nodes=1", "--detach"], ["stop"]):
            done = brokers.run("", "dev", *words, "--data", data)
            self.assertEqual(done.returncode, 0, done.stderr.decode() + brokers.dev_logs(self.directory))

    def test_has_the_license_and_the_version_of_each_library(self):
        documents = tree / UNPACKED / "share/doc/catamaran"
        names = {line.split("\t")[0] for line in (documents / "libraries.txt").read_text().splitlines()[1:]}
        self.assertLessEqual({"libgrpc", "libcurl", "openssl", "rocksdb", "libstdcxx", "asio"}, names)
        self.assertEqual([name for name in names if not any((documents / "licenses" / name).iterdir())], [])
        self.assertEqual(len(list((tree / UNPACKED).glob("conda-meta/*.json"))), len(names))

    def test_the_path_of_the_build_has_no_effect(self):
        files = [file for file in (tree / UNPACKED).rglob("*") if file.is_file()]
        self.assertEqual([file for file in files if bytes(ENVIRONMENT) in file.read_bytes()], [])
        for name in ("cacert.pem", "cert.pem"):
            self.put(ENVIRONMENT / "ssl" / name, self.authority.certificate.read_text())
        self.put(ENVIRONMENT / "ssl/openssl.cnf", ONLY_TLS_12)
        self.assertEqual((self.trusting(), self.tls_version()), (set(), "TLSv1.3"))

    def test_trusts_the_authorities_of_debian(self):
        self.put(DEBIAN_BUNDLE, self.authority.certificate.read_text())
        self.assertEqual(self.trusting(), {"libcurl", "gRPC", "OpenSSL"})

    def test_trusts_the_authorities_of_red_hat(self):
        self.put(RED_HAT_BUNDLE, self.authority.certificate.read_text())
        self.assertEqual(self.trusting(), {"libcurl", "gRPC", "OpenSSL"})

    def test_ssl_cert_file_adds_an_authority(self):
        self.put(DEBIAN_BUNDLE, certificates.Authority(self.directory, "other").certificate.read_text())
        self.set("SSL_CERT_FILE", self.authority.certificate)
        self.assertEqual(self.trusting(), {"libcurl", "gRPC", "OpenSSL"})

    def test_ssl_cert_file_replaces_the_hosts_file(self):
        self.put(DEBIAN_BUNDLE, self.authority.certificate.read_text())
        self.set("SSL_CERT_FILE", certificates.Authority(self.directory, "other").certificate)
        self.assertEqual(self.trusting(), set())

    def test_ssl_cert_dir_serves_all_but_grpc(self):
        folder = self.directory / "hashed"
        folder.mkdir()
        shutil.copy(self.authority.certificate, folder)
        subprocess.run(["openssl", "rehash", folder], check=True)
        self.set("SSL_CERT_DIR", folder)
        self.assertEqual(self.trusting(), {"libcurl", "OpenSSL"})

    def test_follows_the_configuration_of_debian(self):
        self.put("/etc/ssl/openssl.cnf", ONLY_TLS_12)
        self.assertEqual(self.tls_version(), "TLSv1.2")

    def test_follows_the_configuration_of_red_hat(self):
        policy = "/etc/crypto-policies/back-ends/opensslcnf.config"
        self.put(policy, RED_HAT_POLICY)
        self.put("/etc/pki/tls/openssl.cnf", ONLY_TLS_12.replace("MaxProtocol = TLSv1.2", f".include = {policy}"))
        self.assertEqual(self.tls_version(), "TLSv1.2")

    def test_openssl_conf_replaces_the_hosts_configuration(self):
        self.put("/etc/ssl/openssl.cnf", ONLY_TLS_12.replace("TLSv1.2", "TLSv1.3"))
        self.put("/etc/other.cnf", ONLY_TLS_12)
        self.set("OPENSSL_CONF", "/etc/other.cnf")
        self.assertEqual(self.tls_version(), "TLSv1.2")

    def test_both_programs_name_an_error_in_the_configuration(self):
        self.put("/etc/ssl/openssl.cnf", RED_HAT_POLICY.replace("MaxProtocol = TLSv1.2", "openssl_conf = init")
                 .replace("rh-allow-sha1-signatures", "misspelled"))
        for command in ([brokers.CATAMARAND, "--check-config"], [brokers.CATAMARAN, "topic", "list"]):
            done = subprocess.run(command, capture_output=True, text=True, check=False, env=brokers.environment())
            self.assertNotEqual(done.returncode, 0)
            self.assertRegex(done.stderr, r"'/etc/ssl/openssl.cnf' \(.*misspelled.*OPENSSL_CONF")

    def test_a_configuration_that_cannot_be_read_is_an_error(self):
        self.set("OPENSSL_CONF", "/etc/missing.cnf")
        done = subprocess.run([brokers.CATAMARAND, "--check-config"], capture_output=True, text=True, check=False,
                              env=brokers.environment())
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("can't use '/etc/missing.cnf'", done.stderr)


def unpack(archive, bare):
    subprocess.run(["cp", "--archive", bare, tree], check=True)
    # Debian 13's apt needs these libraries, on which the archive must not rely.
    for library in [*tree.glob("usr/lib/*/libssl.so*"), *tree.glob("usr/lib/*/libcrypto.so*")]:
        library.unlink()
    (tree / UNPACKED).mkdir()
    subprocess.run(["tar", "-xf", archive, "-C", tree / UNPACKED, "--strip-components=1"], check=True)


def enter(workspace):
    """Makes the harness run the programs in the tree, through links in folders that aren't on the PATH."""
    folder = workspace.directory
    for name, link in (("catamarand", "mnt/catamarand"), ("catamaran", "opt/catamaran")):
        (tree / link).symlink_to(f"/{UNPACKED}/bin/{name}")
        (folder / name).write_text(f'#!/bin/sh\nexec chroot "{tree}" /{link} "$@"\n')
        (folder / name).chmod(0o755)
    brokers.use(folder / "catamarand", folder / "catamaran")
    # The harness's files have the same paths inside.
    tempfile.tempdir = str(folder / "shared")
    os.mkdir(tempfile.tempdir)
    for shared in (tempfile.tempdir, "/proc"):
        os.makedirs(f"{tree}{shared}", exist_ok=True)
        subprocess.run(["mount", "--bind", shared, f"{tree}{shared}"], check=True)
        workspace.callback(subprocess.run, ["umount", "--lazy", f"{tree}{shared}"], check=True)


def main():
    global tree
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    namespaces.isolate(needs_root=True)
    namespaces.need_tools("openssl", "chroot")
    for name in list(os.environ):
        if "SSL" in name or "_CA_" in name:
            del os.environ[name]
    with brokers.Workspace() as workspace:
        tree = workspace.directory / "tree"
        unpack(*sys.argv[1:3])
        enter(workspace)
        brokers.run_tests(sys.argv[3:])


if __name__ == "__main__":
    main()
