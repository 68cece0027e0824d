#!/usr/bin/env python3
"""deploy/k8s, rendered and held against what Kubernetes knows (kubernetes_types.json) and what we want of it; offline.

  manifests_test.py --catamarand PATH [unittest arguments]

It renders with kubectl 1.27 or newer. Without one, it fetches kustomize.
"""

import argparse
import copy
import functools
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

import yaml

ROOT = pathlib.Path(__file__).resolve().parents[2]
K8S = ROOT / "deploy/k8s"
TYPES = json.loads(pathlib.Path(__file__).with_name("kubernetes_types.json").read_text())
KUSTOMIZE_MAJOR_MIN = 5
CATAMARAND = None

SCALARS = {"str": str, "int": int, "bool": bool, "datetime": str, "object": object}


def faults(value, kind, path):
    """What is wrong with a value of this type: unknown fields, missing ones, wrong types."""
    if wanted := re.fullmatch(r"list\[(.*)\]", kind):
        if not isinstance(value, list):
            return [f"{path}: not a list"]
        return [fault for index, each in enumerate(value) for fault in faults(each, wanted[1], f"{path}[{index}]")]
    if wanted := re.fullmatch(r"dict\(str, (.*)\)", kind):
        if not isinstance(value, dict):
            return [f"{path}: not a map"]
        return [fault for key, each in value.items() for fault in faults(each, wanted[1], f"{path}.{key}")]
    if kind in SCALARS:
        right = isinstance(value, SCALARS[kind]) and (kind != "int" or not isinstance(value, bool))
        return [] if right else [f"{path}: {value!r} is no {kind}"]
    if not isinstance(value, dict):
        return [f"{path}: not an object"]
    fields = TYPES[kind]["fields"]
    found = [f"{path}.{name}: missing" for name in TYPES[kind]["required"] if name not in value]
    for name, each in value.items():
        found += faults(each, fields[name], f"{path}.{name}") if name in fields else [f"{path}.{name}: unknown field"]
    return found


def faults_of(document):
    kind = document.get("kind", "")
    known = kind if kind in TYPES else f"V1{kind}"
    if known not in TYPES:
        return [f"{kind}: unknown kind"]
    return faults(document, known, f"{kind} {document['metadata']['name']}")


@functools.cache
def kustomize_command() -> list[str]:
    if shutil.which("kubectl"):
        version = subprocess.run(["kubectl", "version", "--client"], capture_output=True, text=True, check=False).stdout
        if (found := re.search(r"Kustomize Version: v(\d+)", version)) and int(found[1]) >= KUSTOMIZE_MAJOR_MIN:
            return ["kubectl", "kustomize"]
    subprocess.run([ROOT / "tests/tools/fetch.sh", "kustomize"], check=True)
    return [str(ROOT / "build/tools/kustomize"), "build"]


def render(folder):
    rendered = subprocess.run([*kustomize_command(), str(folder)], capture_output=True, text=True, check=False)
    if rendered.returncode != 0:
        raise AssertionError(f"{folder}: {rendered.stderr}")
    return list(yaml.safe_load_all(rendered.stdout))


def one(documents, kind, name="catamaran"):
    found = [each for each in documents if each["kind"] == kind and each["metadata"]["name"].startswith(name)]
    return found[0]


def milliseconds(text):
    number, unit = re.fullmatch(r"(\d+) ?(ms|s|min|h)", text).groups()
    return int(number) * {"ms": 1, "s": 1000, "min": 60_000, "h": 3_600_000}[unit]


def in_each_overlay(test):
    """Runs a test once for each overlay, with its documents."""
    @functools.wraps(test)
    def run(self):
        for name, documents in self.overlays.items():
            with self.subTest(name):
                test(self, documents)
    return run


class ManifestsTest(unittest.TestCase):

    @classmethod
    def setUpClass(cls):
        cls.overlays = {folder.name: render(folder) for folder in sorted((K8S / "overlays").iterdir())}
        # Production with all components, as an operator would switch them on.
        with tempfile.TemporaryDirectory(prefix="catamaran-k8s.") as copied:
            shutil.copytree(K8S, pathlib.Path(copied, "k8s"))
            production = pathlib.Path(copied, "k8s/overlays/production/kustomization.yaml")
            text = production.read_text()
            production.write_text(re.sub(r"# (- \.\./\.\./components/)", r"\1", text))
            cls.overlays["production with components"] = render(production.parent)

    @in_each_overlay
    def test_kubernetes_knows_every_field(self, documents):
        self.assertEqual([fault for document in documents for fault in faults_of(document)], [])

    def test_a_typing_mistake_is_found(self):
        good = one(self.overlays["production"], "StatefulSet")
        for change, fault in (
                (lambda spec: spec.update(replica=3), "spec.replica: unknown field"),
                (lambda spec: spec.update(replicas="3"), "spec.replicas: '3' is no int"),
                (lambda spec: spec.pop("selector"), "spec.selector: missing"),
                (lambda spec: spec["template"]["spec"]["containers"][0].update(livenesProbe={}),
                 "spec.template.spec.containers[0].livenesProbe: unknown field")):
            bad = copy.deepcopy(good)
            change(bad["spec"])
            self.assertEqual(faults_of(bad), [f"StatefulSet catamaran.{fault}"])

    def test_sizes_and_components(self):
        replicas = {name: one(documents, "StatefulSet")["spec"]["replicas"]
                    for name, documents in self.overlays.items()}
        self.assertEqual(replicas, {"development": 1, "production": 3, "production with components": 3})
        kinds = {document["kind"] for document in self.overlays["production with components"]}
        self.assertLessEqual({"NetworkPolicy", "PodMonitor"}, kinds)

    def test_only_brokers_reach_the_ports_between_brokers(self):
        for name in ("production", "production with components"):
            rules = one(self.overlays[name], "NetworkPolicy")["spec"]["ingress"]
            brokers = {"matchLabels": {"app.kubernetes.io/name": "catamaran"}}
            self.assertEqual(rules[0]["from"], [{"podSelector": brokers}])
            others = [port["port"] for rule in rules[1:] for port in rule["ports"]]
            self.assertEqual(sorted(others), ["client", "http"], name)

    @in_each_overlay
    def test_selectors_find_the_pods(self, documents):
        labels = one(documents, "StatefulSet")["spec"]["template"]["metadata"]["labels"].items()
        for document in documents:
            if document["kind"] == "NetworkPolicy":
                selector = document["spec"]["podSelector"]["matchLabels"]
            elif document["kind"] == "Service":
                selector = document["spec"]["selector"]
            elif "selector" in document.get("spec", {}):
                selector = document["spec"]["selector"]["matchLabels"]
            else:
                continue
            self.assertLessEqual(selector.items(), labels, document["kind"])

    @in_each_overlay
    def test_pods_are_confined(self, documents):
        pod = one(documents, "StatefulSet")["spec"]["template"]["spec"]
        self.assertTrue(pod["securityContext"]["runAsNonRoot"])
        self.assertGreater(pod["securityContext"]["runAsUser"], 0)
        self.assertEqual(pod["securityContext"]["seccompProfile"]["type"], "RuntimeDefault")
        self.assertFalse(pod["automountServiceAccountToken"])
        self.assertFalse(pod["enableServiceLinks"], "they'd be variables that look like our settings")
        for container in pod["containers"]:
            context = container["securityContext"]
            self.assertEqual(context["capabilities"], {"drop": ["ALL"]})
            self.assertTrue(context["readOnlyRootFilesystem"])
            self.assertFalse(context["allowPrivilegeEscalation"])
            self.assertIn("memory", container["resources"]["limits"])
            self.assertIn("cpu", container["resources"]["requests"])
            self.assertRegex(container["image"], r":\d+\.\d+\.\d+$", "a version, not what is latest today")

    @in_each_overlay
    def test_probes_ask_the_broker_alone(self, documents):
        container = one(documents, "StatefulSet")["spec"]["template"]["spec"]["containers"][0]
        probes = {name: container[name]["httpGet"] for name in ("startupProbe", "livenessProbe", "readinessProbe")}
        self.assertEqual({name: probe["path"] for name, probe in probes.items()}, {
            "startupProbe": "/startupz", "livenessProbe": "/livez", "readinessProbe": "/readyz"})
        ports = {port["name"] for port in container["ports"]}
        self.assertLessEqual({probe["port"] for probe in probes.values()}, ports)
        for service in ("catamaran", "catamaran-peers"):
            spec = next(each["spec"] for each in documents
                        if each["kind"] == "Service" and each["metadata"]["name"] == service)
            self.assertLessEqual({port["targetPort"] for port in spec["ports"]}, ports)

    @in_each_overlay
    def test_brokers_find_each_other_before_they_are_ready(self, documents):
        spec = one(documents, "StatefulSet")["spec"]
        peers = one(documents, "Service", spec["serviceName"])["spec"]
        self.assertTrue(peers["publishNotReadyAddresses"])
        self.assertEqual(peers["clusterIP"], "None")
        self.assertEqual(spec["podManagementPolicy"], "Parallel")
        founders = [variable["value"] for variable in spec["template"]["spec"]["containers"][0]["env"]
                    if variable["name"] == "CATAMARAN_CLUSTER_FOUNDERS"][0].split(",")
        self.assertEqual(len(founders), spec["replicas"])

    @in_each_overlay
    def test_a_stop_has_its_time(self, documents):
        pod = one(documents, "StatefulSet")["spec"]["template"]["spec"]
        text = one(documents, "ConfigMap")["data"]["broker.toml"]
        timeout = milliseconds(re.search(r'^timeout_ms = "(.*)"', text, re.MULTILINE)[1])
        self.assertLess(timeout, pod["terminationGracePeriodSeconds"] * 1000)
        self.assertEqual(one(documents, "PodDisruptionBudget")["spec"]["maxUnavailable"], 1)

    @in_each_overlay
    def test_the_broker_takes_the_configuration(self, documents):
        container = one(documents, "StatefulSet")["spec"]["template"]["spec"]["containers"][0]
        environment = environment_of(container, "catamaran-1", "default", 1)
        with tempfile.NamedTemporaryFile("w", suffix=".toml") as file:
            file.write(one(documents, "ConfigMap")["data"]["broker.toml"])
            file.flush()
            printed = subprocess.run([CATAMARAND, f"--config={file.name}", "--print-config"], capture_output=True,
                                     text=True, check=False, env={"PATH": os.environ["PATH"], **environment})
        self.assertEqual(printed.returncode, 0, printed.stderr)
        self.assertRegex(printed.stdout, r'client = "catamaran-1\.catamaran-peers\.default\.svc:7400"')


def environment_of(container, pod, namespace, ordinal):
    """A container's variables, as the kubelet makes them."""
    fields = {"metadata.name": pod, "metadata.namespace": namespace,
              "metadata.labels['apps.kubernetes.io/pod-index']": str(ordinal)}
    environment = {}
    for variable in container["env"]:
        if "value" in variable:
            value = re.sub(r"\$\((\w+)\)", lambda name: environment[name[1]], variable["value"])
        else:
            value = fields.get(variable["valueFrom"]["fieldRef"]["fieldPath"], "")
        environment[variable["name"]] = value
    return environment


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--catamarand", required=True)
    options, rest = parser.parse_known_args()
    global CATAMARAND
    CATAMARAND = options.catamarand
    unittest.main(argv=[sys.argv[0], *rest])
    return 0


if __name__ == "__main__":
    sys.exit(main())
