#!/usr/bin/env python3
"""deploy/k8s, rendered and held against what we want of it. apiserver_test.py checks that Kubernetes accepts it.

  manifests_test.py --catamarand PATH [unittest arguments]

It renders with kubectl 1.27 or newer. Without one, it fetches kustomize.
"""

import argparse
import functools
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import tomllib
import unittest

import chart_files
import yaml

ROOT = pathlib.Path(__file__).resolve().parents[2]
K8S = ROOT / "deploy/k8s"
KUSTOMIZE_MAJOR_MIN = 5
CATAMARAND = None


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


def render_overlays() -> dict[str, list[dict]]:
    """As an operator would switch components on: each overlay opened, and production with all."""
    overlays = {}
    with tempfile.TemporaryDirectory(prefix="catamaran-k8s.") as copied:
        shutil.copytree(K8S, pathlib.Path(copied, "k8s"))
        for file in sorted(pathlib.Path(copied).glob("k8s/overlays/*/kustomization.yaml")):
            file.write_text(file.read_text().replace("# - ../../components/open", "- ../../components/open"))
            overlays[file.parent.name] = render(file.parent)
        production = pathlib.Path(copied, "k8s/overlays/production/kustomization.yaml")
        text = production.read_text()
        for component in (K8S / "components").iterdir():
            assert f"- ../../components/{component.name}\n" in text, f"production doesn't offer {component.name}"
        production.write_text(re.sub(r"# (- \.\./\.\./components/)", r"\1", text))
        overlays["production with components"] = render(production.parent)
    return overlays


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
        cls.overlays = render_overlays()

    def test_sizes_and_components(self):
        replicas = {name: one(documents, "StatefulSet")["spec"]["replicas"]
                    for name, documents in self.overlays.items()}
        self.assertEqual(replicas, {"development": 1, "production": 3, "production with components": 3})
        kinds = {document["kind"] for document in self.overlays["production with components"]}
        self.assertLessEqual({"NetworkPolicy", "PodMonitor"}, kinds)

    def test_production_guards_its_rollouts(self):
        documents = self.overlays["production"]
        binding = one(documents, "ValidatingAdmissionPolicyBinding")["spec"]
        stateful_set = one(documents, "StatefulSet")
        self.assertEqual(binding["policyName"], one(documents, "ValidatingAdmissionPolicy")["metadata"]["name"])
        self.assertEqual(binding["paramRef"]["name"], stateful_set["metadata"]["name"])
        self.assertEqual(binding["matchResources"]["objectSelector"], stateful_set["spec"]["selector"])

    def test_the_files_of_the_chart_are_current(self):
        for file, text in chart_files.contents().items():
            self.assertEqual(file.read_text(), text, "run tests/deploy/chart_files.py")
        sample = subprocess.run([CATAMARAND, "--sample-config"], capture_output=True, text=True, check=True).stdout
        sections = tomllib.loads(re.sub(r"^#(?=\S+ = )", "", sample, flags=re.MULTILINE))
        named = {f"{section}.{key}" for section, keys in sections.items() for key in keys}
        # The sample has no named listener, and lacks the topic settings that have no effect.
        self.assertEqual(named, {name for name in chart_files.settings()
                                 if name in named or not name.startswith(("listeners.", "topic."))})

    def test_only_brokers_reach_the_ports_between_brokers(self):
        for name in ("production", "production with components"):
            rules = one(self.overlays[name], "NetworkPolicy")["spec"]["ingress"]
            brokers = {"matchLabels": {"app.kubernetes.io/name": "catamaran"}}
            self.assertEqual(rules[0]["from"], [{"podSelector": brokers}])
            others = [port["port"] for rule in rules[1:] for port in rule["ports"]]
            self.assertEqual(sorted(others), ["client", "http", "kafka"], name)
            clients = next(rule for rule in rules[1:] if {"port": "client"} in rule["ports"])
            self.assertIn({"port": "kafka"}, clients["ports"], name)

    @in_each_overlay
    def test_each_listener_has_a_named_port_in_its_services(self, documents):
        listen = tomllib.loads(one(documents, "ConfigMap")["data"]["broker.toml"])["listen"]
        ports = {name: int(address.removeprefix("0.0.0.0:")) for name, address in listen.items()}
        container = one(documents, "StatefulSet")["spec"]["template"]["spec"]["containers"][0]
        self.assertEqual({port["name"]: port["containerPort"] for port in container["ports"]}, ports)
        services = {each["metadata"]["name"]: {port["targetPort"]: port["port"] for port in each["spec"]["ports"]}
                    for each in documents if each["kind"] == "Service"}
        self.assertEqual(services, {"catamaran": {"client": 7400, "kafka": 9092}, "catamaran-peers": ports})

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
    def test_tainted_nodes_do_not_count_as_empty(self, documents):
        spread = one(documents, "StatefulSet")["spec"]["template"]["spec"]["topologySpreadConstraints"]
        self.assertEqual([each.get("nodeTaintsPolicy") for each in spread
                          if each["whenUnsatisfiable"] == "DoNotSchedule"], ["Honor"])

    @in_each_overlay
    def test_probes_ask_the_broker_alone(self, documents):
        container = one(documents, "StatefulSet")["spec"]["template"]["spec"]["containers"][0]
        probes = {name: container[name]["httpGet"] for name in ("startupProbe", "livenessProbe", "readinessProbe")}
        self.assertEqual({name: probe["path"] for name, probe in probes.items()}, {
            "startupProbe": "/startupz", "livenessProbe": "/livez", "readinessProbe": "/readyz"})
        ports = {port["name"] for port in container["ports"]}
        self.assertLessEqual({probe["port"] for probe in probes.values()}, ports)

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

    def test_no_overlay_opens_a_cluster_by_itself(self) -> None:
        for folder in (K8S / "overlays").iterdir():
            self.assertIn("set security.profile=open", print_config(render(folder)).stderr, folder.name)

    @in_each_overlay
    def test_the_broker_takes_the_configuration(self, documents):
        printed = print_config(documents)
        self.assertEqual(printed.returncode, 0, printed.stderr)
        self.assertRegex(printed.stdout, r'client = "catamaran-1\.catamaran-peers\.default\.svc:7400"')


def print_config(documents: list[dict]) -> subprocess.CompletedProcess[str]:
    """In the second pod."""
    container = one(documents, "StatefulSet")["spec"]["template"]["spec"]["containers"][0]
    environment = environment_of(container, "catamaran-1", "default", 1)
    with tempfile.NamedTemporaryFile("w", suffix=".toml") as file:
        file.write(one(documents, "ConfigMap")["data"]["broker.toml"])
        file.flush()
        return subprocess.run([str(CATAMARAND), f"--config={file.name}", "--print-config"], capture_output=True,
                              text=True, check=False, env={"PATH": os.environ["PATH"], **environment})


def environment_of(container, pod, namespace, ordinal, address="192.0.2.2"):
    """A container's variables, as the kubelet makes them."""
    fields = {"metadata.name": pod, "metadata.namespace": namespace, "status.hostIP": "192.0.2.1",
              "status.podIP": address,
              "metadata.labels['apps.kubernetes.io/pod-index']": str(ordinal)}
    environment = {}
    for variable in container["env"]:
        if "value" in variable:
            value = re.sub(r"\$\((\w+)\)", lambda name: environment[name[1]], variable["value"])
        elif "secretKeyRef" in variable["valueFrom"]:
            value = "from-a-secret"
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
