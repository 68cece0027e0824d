#!/usr/bin/env python3
"""A real kube-apiserver accepts deploy/k8s and deploy/helm, and admits their pods as restricted ones.

  apiserver_test.py [unittest arguments]

Kubernetes' own controller makes the pods from the StatefulSet. There is no node, so they never run: lifecycle_test.py
plays that. The programs of fetch.sh must be in the PATH, as `tests/packages/run.sh BUILD kubernetes` puts them.
"""

import copy
import json
import pathlib
import re
import secrets
import subprocess
import sys
import unittest

import yaml
from helm_test import VARIANTS, variant
from manifests_test import ROOT, one, render_overlays

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import brokers
import namespaces


class ControlPlane(brokers.Workspace):
    """etcd, the API server and its controllers, on their usual ports. Only after namespaces.isolate()."""

    def start(self):
        self.servers = []
        key, certificate, tokens, self.config = (self.directory / name for name in ("key", "crt", "tokens", "config"))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=test", "-addext",
                        "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate],
                       check=True, capture_output=True)
        token = secrets.token_hex()
        tokens.write_text(f"{token},test,test,system:masters\n")
        self.config.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": "https://127.0.0.1:6443",
                                                      "certificate-authority": str(certificate)}}],
            "users": [{"name": "test", "user": {"token": token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))
        self.launch("etcd", f"--data-dir={self.directory}/etcd", "--listen-client-urls=http://127.0.0.1:2379",
                    "--advertise-client-urls=http://127.0.0.1:2379")
        self.launch("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1",
                    "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none",
                    "--service-cluster-ip-range=10.0.0.0/24", f"--token-auth-file={tokens}",
                    f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}", "--service-account-issuer=test",
                    f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}")
        self.wait_for("the API server", lambda: self.run("get", "--raw=/readyz").returncode == 0)
        self.launch("kube-controller-manager", f"--kubeconfig={self.config}", "--leader-elect=false", "--secure-port=0",
                    "--controllers=statefulset,serviceaccount")
        definition = pathlib.Path(__file__).with_name("pod_monitor_definition.yaml")
        self.kubectl("create", f"--filename={definition}")
        self.wait_for("the kind PodMonitor", lambda: self.run("get", "podmonitors").returncode == 0)

    def launch(self, *command):
        server = self.push(brokers.BrokerProcess(command[0]))
        self.callback(server.kill)
        server.launch(command)
        self.servers.append(server)

    def wait_for(self, what, condition):
        def holds():
            for server in self.servers:
                server.check()
            return condition()

        return brokers.wait_for(what, holds)

    def run(self, *words, stdin=""):
        return subprocess.run(["kubectl", f"--kubeconfig={self.config}", f"--cache-dir={self.directory}/cache", *words],
                              input=stdin, capture_output=True, text=True, check=False, env=brokers.environment(),
                              timeout=brokers.WAIT_SECONDS_MAX)

    def kubectl(self, *words, stdin=""):
        done = self.run(*words, stdin=stdin)
        if done.returncode != 0:
            raise AssertionError(f"kubectl {' '.join(words)}: {done.stderr}")
        return done.stdout


class ApiServerTest(unittest.TestCase):

    @classmethod
    def setUpClass(cls):
        cls.overlays = render_overlays()
        cls.plane = cls.enterClassContext(ControlPlane())

    def apply(self, documents, *options):
        """In a new namespace that enforces the standard. Returns the option that names the namespace."""
        name = f"test-{secrets.token_hex(4)}"
        namespace = f"--namespace={name}"
        self.plane.kubectl("create", "namespace", name)
        self.plane.kubectl("label", "namespace", name, "pod-security.kubernetes.io/enforce=restricted")
        self.plane.wait_for("the default account",
                            lambda: self.plane.kubectl("get", "serviceaccounts", namespace, "--output=name"))
        self.plane.kubectl("apply", namespace, "--validate=strict", "--filename=-", *options,
                           stdin=yaml.safe_dump_all(documents))
        return namespace

    def assert_pods_are_admitted(self, namespace, documents):
        wanted = [f"pod/catamaran-{ordinal}" for ordinal in range(one(documents, "StatefulSet")["spec"]["replicas"])]

        def are_there():
            if denied := self.plane.kubectl("get", "events", namespace, "--field-selector=reason=FailedCreate",
                                            "--output=jsonpath={.items[*].message}"):
                raise AssertionError(denied)
            return self.plane.kubectl("get", "pods", namespace, "--output=name").split() == wanted

        self.plane.wait_for(f"the pods {wanted}", are_there)

    def test_every_overlay_is_accepted_and_gets_its_pods(self):
        for name, documents in self.overlays.items():
            with self.subTest(name):
                self.assert_pods_are_admitted(self.apply(documents, "--warnings-as-errors"), documents)

    def test_every_variant_of_the_chart_is_accepted_and_gets_its_pods(self):
        for name in VARIANTS:
            # This API server doesn't have cert-manager's kinds.
            documents = [each for each in variant(name) if not each["apiVersion"].startswith("cert-manager.io/")]
            with self.subTest(name):
                namespace = self.apply(documents, "--warnings-as-errors")
                self.assert_pods_are_admitted(namespace, documents)
                # A load balancer takes random node ports, and a later variant might name one of them.
                self.plane.kubectl("delete", "services", "--all", namespace)

    def test_the_pod_for_recovery_is_admitted(self):
        page = (ROOT / "docs/operate/kubernetes.md").read_text()
        pod = yaml.safe_load(re.search(r"```yaml\n(apiVersion.*?)```", page, re.DOTALL)[1])
        self.apply([pod], "--warnings-as-errors")

    def test_a_pod_that_could_gain_privileges_is_denied(self):
        documents = copy.deepcopy(self.overlays["development"])
        container = one(documents, "StatefulSet")["spec"]["template"]["spec"]["containers"][0]
        del container["securityContext"]["allowPrivilegeEscalation"]
        namespace = self.apply(documents)
        with self.assertRaisesRegex(AssertionError, 'is forbidden: violates PodSecurity "restricted'):
            self.assert_pods_are_admitted(namespace, documents)

    def test_a_typing_mistake_is_rejected(self):
        for kind in ("StatefulSet", "PodMonitor"):
            document = copy.deepcopy(one(self.overlays["production with components"], kind))
            document["spec"]["selektor"] = {}
            with self.subTest(kind), self.assertRaisesRegex(AssertionError, 'unknown field "spec.selektor"'):
                self.apply([document])


if __name__ == "__main__":
    namespaces.isolate()
    namespaces.need_tools("openssl")
    brokers.run_tests(sys.argv[1:], verbosity=2)
