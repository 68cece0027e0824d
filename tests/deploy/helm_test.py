#!/usr/bin/env python3
"""deploy/helm, rendered and held against deploy/k8s and the broker. apiserver_test.py checks that Kubernetes takes it.

  helm_test.py --catamarand PATH [unittest arguments]

The programs of fetch.sh must be in the PATH, as `tests/packages/run.sh BUILD kubernetes` puts them.
"""

import argparse
import fnmatch
import functools
import json
import pathlib
import re
import subprocess
import sys
import tempfile
import tomllib
import unittest

import yaml
from manifests_test import ROOT, environment_of, one, render_overlays

CHART = ROOT / "deploy/helm/catamaran"
CATAMARAND = ""
PRODUCTION_SIZES = {"resources": {"requests": {"cpu": "2", "memory": "4Gi"}, "limits": {"memory": "8Gi"}},
                    "storage": {"size": "200Gi"}}
# The values that give what an overlay of deploy/k8s gives.
OVERLAYS = {
    "development": {"replicas": 1, "founders": 1, "networkPolicy": {"enabled": False}, "rolloutGuard": False,
                    "resources": {"requests": {"cpu": "100m", "memory": "256Mi"}, "limits": {"memory": "1Gi"}}},
    "production": PRODUCTION_SIZES,
    "production with components": {**PRODUCTION_SIZES, "networkPolicy": {"restrictClients": True},
                                   "podMonitor": {"enabled": True}},
}
KEPT = {"helm.sh/resource-policy": "keep"}
OF_RELEASE = (KEPT, {"matchLabels": {"kubernetes.io/metadata.name": "logs"}})
CLOSED = {"tls": {"certManager": True}, "security": {"profile": "production", "adminSecret": "admin"}}
WEB = {"schemaRegistry": {"enabled": True}, "console": {"enabled": True, "hosts": ["console.example"]}}
USUAL = {
    **CLOSED, **WEB, "commonLabels": {"team": "logs"}, "podLabels": {"tier": "data"}, "image": {"pullPolicy": "Always"},
    "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {
        "nodeSelectorTerms": [{"matchExpressions": [{"key": "disk", "operator": "Exists"}]}]}}},
    "serviceAccount": {"annotations": {"role": "logs"}},
    "ingress": {"enabled": True, "className": "proxy", "annotations": {"a": "b"}, "hosts": [{"host": "logs.example"}],
                "tls": [{"secretName": "logs", "hosts": ["logs.example"]}]},
}
AMAZON = {"url": "s3://logs/a", "region": "eu-west-1"}
VARIANTS = {
    "usual values": USUAL,
    "small and by hand": {"smallCluster": True, "updateStrategy": {"type": "OnDelete"}},
    "default": {},
    "load balancers": {**CLOSED, "podMonitor": {"enabled": True, "loginSecret": "prometheus"},
                       "external": {"type": "LoadBalancer", "domain": "log.example", "sourceRanges": ["10.0.0.0/8"]}},
    "node ports": {**CLOSED, "tls": {"certManager": True, "issuerRef": {"kind": "ClusterIssuer", "name": "company"}},
                   "external": {"type": "NodePort", "host": "nodes.example"}},
    "open node ports": {"external": {"type": "NodePort", "protocols": ["kafka"], "withoutLogin": True,
                                     "firstNodePorts": {"kafka": 32000}}},
    "own secrets": {**CLOSED, "tls": {"secret": "outer", "brokerSecret": "inner", "clientCaSecret": "clients"},
                    "image": {"pullSecrets": ["pull"]}, "nodeSelector": {"disk": "fast"}, "podAnnotations": {"a": "b"},
                    "storage": {"className": "fast"}, "extraEnv": [{"name": "TZ", "value": "UTC"}],
                    "config": {"limits": {"partitions": 1000000}, "topic": {"retention.ms": 604800000}}},
    # False is what YAML makes of `off`.
    "bare off": {"config": {"security": {"permissions": False, "metrics_login": False}, "tls": {"http": False},
                            "topic": {"schema.validation.key": False, "min.cleanable.dirty.ratio": 0.25,
                                      "cleanup.policy": "compact,delete"},
                            "listeners.more": {"protocol": "kafka", "listen": "0.0.0.0:9095", "tls": False,
                                               "login": ""}}},
    "bucket": {"tier": {"url": "https://store.example/logs", "keysSecret": "keys", "caSecret": "store"}},
    "mirror": {"mirror": {"sourcesSecret": "sources"}},
    "mesh": {**CLOSED, "mesh": {"enabled": True}, "networkPolicy": {"restrictClients": True}},
    "open web ports": WEB,
    "closed web ports": {**CLOSED, **WEB, "networkPolicy": {"restrictClients": True},
                         "external": {"type": "LoadBalancer", "domain": "log.example"}},
    "on the way to TLS": {"tls": {"secret": "one"}, "security": {"profile": "open", "adminSecret": "admin"},
                          "config": {"tls": {"client": "optional", "http": "off"},
                                     "security": {"login": "optional", "metrics_login": False}}},
}


def helm(command, release, values, *flags):
    """Values that don't have `security` are those of an open cluster."""
    values = {"security": {"profile": "open"}, **values}
    done = subprocess.run(["helm", command, release, CHART, "--namespace=logs", "--values=-", *flags],
                          input=json.dumps(values), capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise AssertionError(done.stderr)
    return done.stdout


def render_chart(values, *flags, release="catamaran"):
    return [document for document in yaml.safe_load_all(helm("template", release, values, *flags)) if document]


@functools.cache
def variant(name):
    return render_chart(VARIANTS[name])


def pod_of(documents):
    return one(documents, "StatefulSet")["spec"]["template"]["spec"]


def toml_of(documents):
    return one(documents, "ConfigMap")["data"]["broker.toml"]


def environment_in(documents, ordinal):
    return environment_of(pod_of(documents)["containers"][0], f"catamaran-{ordinal}", "logs", ordinal)


def comparable(value):
    """Without what Helm and Kustomize do in their own ways: the scope of a release, and restarts for a changed file."""
    if isinstance(value, list):
        return [comparable(each) for each in value]
    if isinstance(value, dict):
        return {key: tomllib.loads(each) if key == "broker.toml" else comparable(each) for key, each in value.items()
                if key != "app.kubernetes.io/instance" and each not in OF_RELEASE
                and (key != "annotations" or set(each) != {"checksum/config"})}
    return re.sub(r"(?<=^catamaran)-[a-z0-9]{10}$|(?<=-guard)\.logs$", "", value) if isinstance(value, str) else value


def by_name(documents):
    found = {(each["kind"], each["metadata"]["name"]): each for each in comparable(documents)}
    # A patch changes their order.
    variables = pod_of(found.values())["containers"][0]["env"]
    variables.sort(key=lambda variable: variable["name"])
    # The chart opens a cluster in the file, and an overlay by a variable.
    if one(found.values(), "ConfigMap")["data"]["broker.toml"].pop("security", None) != {"profile": "open"}:
        variables.remove({"name": "CATAMARAN_SECURITY_PROFILE", "value": "open"})
    # Kubernetes labels the claims itself.
    one(found.values(), "StatefulSet")["spec"]["volumeClaimTemplates"][0]["metadata"].pop("labels", None)
    return found


class HelmTest(unittest.TestCase):
    maxDiff = None

    def test_it_gives_what_the_overlays_give(self):
        for name, documents in render_overlays().items():
            with self.subTest(name):
                self.assertEqual(by_name(render_chart(OVERLAYS[name])), by_name(documents))

    def test_lint(self):
        done = subprocess.run(["helm", "lint", "--strict", "--set=security.profile=open", CHART], capture_output=True,
                              text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_the_broker_takes_each_configuration(self):
        for name in VARIANTS:
            with self.subTest(name), tempfile.TemporaryDirectory() as folder:
                file = pathlib.Path(folder, "broker.toml")
                file.write_text(toml_of(variant(name)))
                done = subprocess.run([CATAMARAND, f"--config={file}", "--print-config"], capture_output=True,
                                      text=True, check=False, env=environment_in(variant(name), 1))
                self.assertEqual(done.returncode, 0, done.stderr)

    def test_each_file_comes_from_the_right_secret(self):
        def secrets(name):
            pod = pod_of(variant(name))
            volumes = {each["name"]: each.get("secret", {}).get("secretName") for each in pod["volumes"]}
            folders = {each["mountPath"]: volumes.get(each["name"]) for each in pod["containers"][0]["volumeMounts"]}
            return {key: folders[folder] for key, folder in re.findall(r'(\w+) = "(/run/.*)/', toml_of(variant(name)))}

        def wanted(outer, inner):
            return {"certificate": outer, "key": outer, "broker_certificate": inner, "broker_key": inner,
                    "broker_ca": inner, "admin_password_file": "admin"}

        self.assertEqual(secrets("own secrets"), {**wanted("outer", "inner"), "ca": "clients"})
        self.assertEqual(secrets("on the way to TLS"), wanted("one", "one"))
        self.assertEqual(secrets("bucket"), {"keys_file": "keys", "ca": "store"})
        issued = {name: one(variant("node ports"), "Certificate", name)["spec"]
                  for name in ("catamaran-tls", "catamaran-broker-tls")}
        self.assertEqual(secrets("node ports"), wanted(*(each["secretName"] for each in issued.values())))
        self.assertEqual([each["issuerRef"]["name"] for each in issued.values()], ["company", "catamaran-ca"])

    def test_new_keys_of_the_bucket_reach_a_running_pod(self):
        self.assertNotRegex(json.dumps(pod_of(variant("bucket"))), "subPath|secretKeyRef")

    def test_web_identity_and_a_folder_need_no_secret(self):
        role = {"serviceAccount": {"annotations": {"eks.amazonaws.com/role-arn": "arn:aws:iam::1:role/logs"}}}
        for values in ({"tier": AMAZON, **role}, {"tier": {"url": "file:///mnt/logs"}}, {"tier": None}):
            documents = render_chart(values)
            self.assertEqual(tomllib.loads(toml_of(documents)).get("tier"), values["tier"])
            self.assertEqual(pod_of(documents), pod_of(variant("default")))

    def test_settings_for_uploads_join_those_of_the_bucket(self):
        uploads = {"encryption": "aws:kms", "kms_key": "alias/logs", "storage_class": "STANDARD_IA", "checksum": "md5"}
        documents = render_chart({"tier": {**AMAZON, "keysSecret": "keys"}, "config": {"tier": uploads}})
        self.assertLessEqual({**AMAZON, **uploads}.items(), tomllib.loads(toml_of(documents))["tier"].items())

    def test_the_folder_of_sources_is_the_whole_secret(self):
        pod, folder = pod_of(variant("mirror")), tomllib.loads(toml_of(variant("mirror")))["mirror"]["sources"]
        self.assertIn({"name": "mirror-sources", "mountPath": folder, "readOnly": True},
                      pod["containers"][0]["volumeMounts"])
        self.assertIn({"name": "mirror-sources", "secret": {"secretName": "sources", "defaultMode": 0o440}},
                      pod["volumes"])
        self.assertEqual(render_chart({"mirror": None}), variant("default"))

    def test_probes_and_scrapes_follow_the_port(self):
        for name, scheme in (("load balancers", "HTTPS"), ("on the way to TLS", None)):
            container = pod_of(variant(name))["containers"][0]
            for probe in ("startupProbe", "livenessProbe", "readinessProbe"):
                self.assertEqual(container[probe]["httpGet"].get("scheme"), scheme)
        for scrape in one(variant("load balancers"), "PodMonitor")["spec"]["podMetricsEndpoints"]:
            self.assertEqual((scrape["scheme"], scrape["basicAuth"]["password"]["name"]), ("https", "prometheus"))

    def test_each_broker_advertises_its_own_service(self):
        for name, host in (("load balancers", "catamaran-2.log.example"), ("node ports", "nodes.example"),
                           ("open node ports", "[192.0.2.1]")):
            documents = variant(name)
            service = one(documents, "Service", "catamaran-2-outside")["spec"]
            self.assertEqual(service["selector"]["statefulset.kubernetes.io/pod-name"], "catamaran-2")
            ports = {each["name"]: each["containerPort"] for each in pod_of(documents)["containers"][0]["ports"]}
            listeners = tomllib.loads(toml_of(documents))["listeners"]
            self.assertEqual(len(service["ports"]), len(listeners))
            for port in service["ports"]:
                listener = f"outside_{port['name']}"
                self.assertEqual(environment_in(documents, 2)[f"CATAMARAN_LISTENERS_{listener.upper()}_ADVERTISED"],
                                 f"{host}:{port.get('nodePort', port['port'])}")
                self.assertEqual(listeners[listener]["listen"], f"0.0.0.0:{ports[port['targetPort']]}")
                self.assertIn({"port": port["targetPort"]},
                              one(documents, "NetworkPolicy")["spec"]["ingress"][-1]["ports"])

    def test_clients_reach_the_listener_for_a_mesh(self):
        documents = variant("mesh")
        self.assertEqual(tomllib.loads(toml_of(documents))["listeners"]["mesh"],
                         {"protocol": "kafka", "listen": "0.0.0.0:9096", "tls": "off", "cleartext_logins": True})
        self.assertEqual(environment_in(documents, 2)["CATAMARAN_LISTENERS_MESH_ADVERTISED"],
                         "catamaran-2.catamaran-peers.logs.svc:9096")
        self.assertIn({"name": "mesh", "containerPort": 9096}, pod_of(documents)["containers"][0]["ports"])
        for service in (each for each in documents if each["kind"] == "Service"):
            self.assertIn({"name": "mesh", "port": 9096, "targetPort": "mesh"}, service["spec"]["ports"])
        self.assertIn({"port": "mesh"}, one(documents, "NetworkPolicy")["spec"]["ingress"][1]["ports"])

    def test_the_certificate_has_each_name_that_clients_get(self):
        for name in ("load balancers", "node ports"):
            patterns = one(variant(name), "Certificate", "catamaran-tls")["spec"]["dnsNames"]
            environment = environment_in(variant(name), 2)
            for address in ("catamaran", "catamaran.logs", "catamaran.logs.svc", "catamaran.logs.svc.cluster.local",
                            environment["CATAMARAN_ADVERTISED_CLIENT"],
                            environment["CATAMARAN_LISTENERS_OUTSIDE_KAFKA_ADVERTISED"]):
                host = address.partition(":")[0]
                self.assertTrue(any(fnmatch.fnmatch(host, each) and host.count(".") == each.count(".")
                                    for each in patterns), host)

    def test_clients_reach_the_registry_and_the_console(self):
        for name, tls in (("open web ports", None), ("closed web ports", "required")):
            documents = variant(name)
            config = tomllib.loads(toml_of(documents))
            service = one([each for each in documents if each["metadata"]["name"] == "catamaran"], "Service")["spec"]
            targets = {each["port"]: each["targetPort"] for each in service["ports"]}
            ports = {each["name"]: each["containerPort"] for each in pod_of(documents)["containers"][0]["ports"]}
            for_clients = one(documents, "NetworkPolicy")["spec"]["ingress"][1]["ports"]
            for key, port in (("schemas", 8081), ("console", 7404)):
                self.assertEqual(config["listen"][key], f"0.0.0.0:{ports[targets[port]]}")
                self.assertEqual(config.get("tls", {}).get(key), tls)
                self.assertIn({"port": targets[port]}, for_clients)
            self.assertLessEqual({"catamaran:7404", "catamaran.logs.svc:7404", "console.example"},
                                 set(config["console"]["hosts"].split(", ")))

    def test_each_web_port_needs_its_own_value(self):
        for values, wanted in (({}, set()), ({"schemaRegistry": {"enabled": True}}, {"schemas"}),
                               ({"console": {"enabled": True}}, {"console"})):
            text = json.dumps(render_chart({**CLOSED, **values}))
            self.assertEqual(set(re.findall("schemas|console", text)), wanted)

    def test_the_notes_have_the_urls(self):
        for name, scheme in (("open web ports", "http"), ("closed web ports", "https")):
            notes = helm("install", "catamaran", VARIANTS[name], "--dry-run=client").partition("NOTES:")[2]
            self.assertIn(f"Schema registry: {scheme}://catamaran.logs.svc:8081\n", notes)
            self.assertIn(f"Console: {scheme}://catamaran.logs.svc:7404\n", notes)

    def test_two_releases_share_no_name(self):
        text = yaml.safe_dump_all(render_chart(VARIANTS["load balancers"], release="other"))
        self.assertEqual(set(re.findall(r"\bcatamaran-[\w-]+", text)), {"catamaran-log", "catamaran-detail"})

    def test_only_a_changed_configuration_restarts_the_brokers(self):
        def template(values):
            return one(render_chart(values), "StatefulSet")["spec"]["template"]

        self.assertEqual(template({}), template({"replicas": 5}))
        self.assertNotEqual(template({}), template({"config": {"log": {"level": "debug"}}}))

    def test_the_guard_needs_its_kubernetes_and_outlives_the_release(self):
        for values, version, count in (({}, "1.30.0-a", 2), ({}, "1.29.9", 0), ({"rolloutGuard": False}, "1.34.0", 0)):
            guard = [each for each in render_chart(values, f"--kube-version={version}") if "Admission" in each["kind"]]
            self.assertEqual([each["metadata"]["annotations"] for each in guard], [KEPT] * count)

    def test_a_small_cluster_needs_one_value(self):
        pod = pod_of(variant("small and by hand"))
        self.assertEqual({each["whenUnsatisfiable"] for each in pod["topologySpreadConstraints"]}, {"ScheduleAnyway"})
        self.assertEqual(pod["containers"][0]["resources"]["requests"], {"cpu": "100m", "memory": "256Mi"})
        pod = pod_of(render_chart({"smallCluster": True, **PRODUCTION_SIZES}))
        self.assertEqual(pod["containers"][0]["resources"], PRODUCTION_SIZES["resources"])
        self.assertIn("--set smallCluster=true", helm("install", "catamaran", {}, "--dry-run=client"))

    def test_the_usual_values_arrive(self):
        documents = render_chart({**USUAL, "prometheusRule": {"enabled": True, "labels": {"release": "watch"}}})
        template = one(documents, "StatefulSet")["spec"]["template"]
        self.assertEqual({each["metadata"]["labels"].get("team") for each in (*documents, template)}, {"logs"})
        self.assertEqual(template["metadata"]["labels"]["tier"], "data")
        self.assertEqual(template["spec"]["affinity"], USUAL["affinity"])
        self.assertEqual(template["spec"]["containers"][0]["imagePullPolicy"], "Always")
        self.assertEqual(one(documents, "ServiceAccount")["metadata"]["annotations"], {"role": "logs"})
        rules = one(documents, "PrometheusRule")
        self.assertEqual(rules["metadata"]["labels"]["release"], "watch")
        self.assertEqual(rules["spec"], yaml.safe_load((ROOT / "deploy/prometheus/catamaran.rules.yml").read_text()))
        ingress = one(documents, "Ingress")["spec"]
        self.assertEqual((ingress["ingressClassName"], ingress["tls"]), ("proxy", USUAL["ingress"]["tls"]))
        self.assertEqual(ingress["rules"], [{"host": "logs.example", "http": {"paths": [{
            "path": "/", "pathType": "Prefix",
            "backend": {"service": {"name": "catamaran", "port": {"name": "console"}}}}]}}])
        self.assertIn("logs.example", tomllib.loads(toml_of(documents))["console"]["hosts"].split(", "))

    def test_labels_reach_no_selector_and_no_claim(self):
        documents = render_chart({**USUAL, "podMonitor": {"enabled": True, "loginSecret": "a"},
                                  "external": {"type": "LoadBalancer", "domain": "log.example"}})
        del one(documents, "StatefulSet")["spec"]["template"]["metadata"]
        self.assertNotRegex(json.dumps([each.get("spec") for each in documents]), '"team"|"tier"')

    def test_mistakes_are_refused(self):
        open_ports = {"type": "NodePort", "withoutLogin": True}
        for values, words in (
                ({"replica": 5}, "replica"),
                ({"terminationGracePeriodSeconds": 90}, "must be more than config.shutdown.timeout_ms"),
                ({"config": {"shutdown": {"timeout_ms": "2min"}}}, "must be more than"),
                ({"config": {"shutdown": {"timeout_ms": 120_000}}}, "must be more than"),
                ({"resources": {"limit": {}}}, "limit"),
                ({"affinity": {"nodeAfinity": {}}}, "nodeAfinity"),
                ({"podLabels": {"app.kubernetes.io/name": "a"}}, "app.kubernetes.io/name"),
                ({"config": {"log": {"levl": "debug"}}}, "config.log.levl isn't a valid setting"),
                ({"config": {"topics": {"retention.ms": 1}}}, "config.topics.retention.ms isn't a valid setting"),
                ({"mesh": {"enabled": True}}, "mesh.enabled is a listener for logins"),
                ({"config": {"listeners.a": {"port": 1}}}, "config.listeners.a.port isn't a valid setting"),
                ({"config": {"tls": {"client": True}}}, "true isn't a valid value of config.tls.client"),
                ({"ingress": USUAL["ingress"]}, "Set console.enabled"),
                ({**WEB, "ingress": USUAL["ingress"]}, "open the records to everybody"),
                ({"tier": {"url": "logs"}}, "tier.url"),
                ({"tier": {"keysSecret": "a"}}, "need tier.url"),
                ({"tier": {"url": "s3://logs", "keysSecret": "a"}}, "needs tier.region"),
                ({"tier": AMAZON}, "The bucket needs keys"),
                ({"config": {"tier": {"encryption": "kms"}}}, "isn't a valid value of config.tier.encryption"),
                ({**VARIANTS["mirror"], "config": {"mirror": {"sources": "/mnt"}}}, "Set either mirror"),
                ({"replicas": 1}, "set both to 1"),
                ({"tls": {"certManager": True, "secret": "a"}}, "Set either"),
                ({"tls": {"issuerRef": {"name": "a"}}}, "needs tls.certManager"),
                ({"security": {"adminSecret": "a"}}, "need TLS"),
                ({"security": {}}, "needs security.adminSecret.* --set security.profile=open"),
                ({"config": {"security": {"profile": "production"}}}, "needs security.adminSecret"),
                ({**VARIANTS["on the way to TLS"], "security": {"adminSecret": "a"}},
                 "open: tls.client, tls.http, security.login, security.metrics_login. .* security.profile=open"),
                ({**CLOSED, "config": {"listeners.a": {"protocol": "grpc", "listen": "0.0.0.0:1", "login": False,
                                                       "tls": "optional"}}}, "listeners.a.login, listeners.a.tls"),
                ({"external": {"type": "NodePort"}}, "open the cluster to everybody"),
                ({"external": {**open_ports, "firstNodePorts": {"kafka": 31091}}}, "firstNodePorts"),
                ({"external": open_ports, "replicas": 11}, "10 brokers at most"),
                ({**WEB, "external": {**open_ports, "ports": {"kafka": 8081}}}, "8081, which listen.schemas uses"),
                ({"console": {"hosts": ["https://console.example"]}}, "hosts"),
                ({**CLOSED, "external": {"type": "NodePort"}}, "needs external.host"),
                ({**CLOSED, "external": {"type": "LoadBalancer"}}, "needs external.domain"),
                ({**CLOSED, "podMonitor": {"enabled": True}}, "Set podMonitor.loginSecret")):
            with self.subTest(words), self.assertRaisesRegex(AssertionError, words):
                render_chart(values)

    def test_the_values_in_the_manual_are_valid(self):
        page = (ROOT / "docs/operate/kubernetes.md").read_text()
        values = yaml.safe_load(re.search(r"```yaml\n(# values.yaml\n.*?)```", page, re.DOTALL)[1])
        self.assertEqual(tomllib.loads(toml_of(render_chart(values)))["security"]["profile"], "production")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--catamarand", required=True)
    options, rest = parser.parse_known_args()
    CATAMARAND = options.catamarand
    unittest.main(argv=[sys.argv[0], *rest])
