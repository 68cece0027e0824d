#!/usr/bin/env python3
"""What docs/operate/kubernetes.md promises, in real pods. run.sh starts this on the node."""

import argparse
import contextlib
import json
import pathlib
import re
import secrets
import shlex
import shutil
import sys
import tempfile
import time
import unittest
from collections.abc import Iterator
from typing import Any

from kube import CommandFailed, Namespace, wait_for
from load import PARTITIONS, Load, lists_topics
from watch import Watch

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import certificates

DEPLOY = pathlib.Path(__file__).resolve().parents[2] / "deploy"
CHART = DEPLOY / "helm/catamaran"
OLD_CHART = pathlib.Path()
IMAGE = ""
START_SECONDS_MAX = 5
PODS = [f"catamaran-{ordinal}" for ordinal in range(3)]
SMALL = {"smallCluster": True}
# Without the secret `fuse`, a new pod can't start. Running pods don't notice.
FUSE = {"extraEnv": [{"name": "FUSE", "valueFrom": {"secretKeyRef": {"name": "fuse", "key": "key"}}}]}
NO_FUSE: dict[str, Any] = {"extraEnv": []}
CHANGE = {"config": {"topic": {"retention.ms": 86400000}}}
ANOTHER_IS_DOWN = "The rollout waits, because another broker isn't ready"


class PodsTest(unittest.TestCase):

    def setUp(self) -> None:
        self.started = time.monotonic()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.space = Namespace(self._testMethodName.removeprefix("test_").replace("_", "-"))
        self.kubectl = self.space.kubectl
        self.kubectl("create", "namespace", self.space.name)
        self.kubectl("label", "namespace", self.space.name, "pod-security.kubernetes.io/enforce=restricted")
        self.addCleanup(self.remove_brokers)
        self.create_fuse()
        self.watch = Watch(self.space.name)
        self.addCleanup(self.watch.close)

    def remove_brokers(self) -> None:
        """Keeps the state and the output of the last pods with the node's logs."""
        with pathlib.Path(f"/var/log/{self.space.name}.log").open("w") as log:
            log.write(self.kubectl("get", "statefulsets,pods,events", "--output=wide"))
            with contextlib.suppress(CommandFailed):
                log.write(self.kubectl("logs", "--selector=app.kubernetes.io/name=catamaran", "--prefix", "--tail=-1",
                                       "--ignore-errors"))
        self.space.helm("uninstall", "catamaran", "--ignore-not-found")
        self.kubectl("delete", "statefulsets,pods", "--all", "--grace-period=1")

    def install(self, values: dict[str, Any], chart: pathlib.Path = CHART) -> str:
        repository, tag = IMAGE.split(":")
        # Earlier charts pass their own value on only with an administrator.
        consent = {"security": {"profile": "open"}}
        return self.space.deploy("install", chart, {
            "image": {"repository": repository, "tag": tag}, **consent,
            **({} if chart == CHART else {"config": consent}), **values})

    def upgrade(self, values: dict[str, Any], *flags: str, chart: pathlib.Path = CHART) -> None:
        self.space.deploy("upgrade", chart, values, "--reuse-values", *flags)

    def await_ready(self, names: list[str] = PODS) -> dict[str, str]:
        """Returns the pods' uids."""
        wait_for(f"just {names} to be ready", lambda: sorted(self.watch.ready) == names)
        return dict(self.watch.ready)

    def await_replaced(self, before: dict[str, str]) -> None:
        wait_for(f"new pods for {sorted(before)}",
                 lambda: all(self.watch.ready.get(name, uid) != uid for name, uid in before.items()))

    def create_fuse(self) -> None:
        self.kubectl("create", "secret", "generic", "fuse", "--from-literal=key=value")

    def break_first_pod(self) -> dict[str, str]:
        """Returns the uids of the others."""
        self.kubectl("delete", "secret", "fuse")
        self.kubectl("delete", "pod", PODS[0])
        return self.await_ready(PODS[1:])

    @contextlib.contextmanager
    def under_load(self, topic: str = "load", settings: dict[str, str] | None = None) -> Iterator[Load]:
        self.await_ready()
        self.space.catamaran("topic", "create", topic, "--partitions", PARTITIONS, "--replication-factor", 3)
        load = Load(self.space.name, topic, settings or {})
        self.addCleanup(load.stop)
        load.await_progress()
        yield load
        summary = load.verify()
        self.space.catamaran("cluster", "health", "--exit-when-healthy=100s")
        print(f"{summary}; replaced brokers ready after {self.watch.start_seconds} s; "
              f"{time.monotonic() - self.started:.0f} s so far ... ", end="", file=sys.stderr)
        self.assertEqual(self.watch.away_together, [], "a second broker was taken away")
        with self.subTest("the time of a start"):
            self.assertLessEqual(max(self.watch.start_seconds, default=0), START_SECONDS_MAX)

    def assert_rollout_waits(self, serving: dict[str, str], load: Load, words: str = ANOTHER_IS_DOWN) -> None:
        """Until the controller has seen the latest change and an event has the reason, no serving pod is touched."""
        def has_tried() -> bool:
            self.assertEqual(self.watch.ready, serving)
            found = self.space.get("statefulset/catamaran")
            return found["status"]["observedGeneration"] == found["metadata"]["generation"] and self.space.says(words)

        wait_for("the reason why the rollout waits", has_tried)
        load.await_progress()
        self.assertEqual(self.watch.ready, serving)
        self.assertEqual(self.space.in_service(), set(serving))

    def fix_by_upgrade(self, *flags: str) -> None:
        """Breaks a pod, and does what the refusal of the upgrade says."""
        serving = self.break_first_pod()
        with self.assertRaisesRegex(CommandFailed, f"catamaran-0 isn't ready.*`{' '.join(flags)}`"):
            self.upgrade(NO_FUSE)
        self.upgrade({**SMALL, **NO_FUSE}, *flags)
        self.kubectl("delete", "pod", PODS[0])
        self.assertLessEqual(serving.items(), self.await_ready().items())
        self.upgrade({"updateStrategy": {"type": "RollingUpdate"}})
        self.await_replaced(serving)

    def test_small_cluster(self) -> None:
        notes = self.install({})
        wait_for("two pods without a node", lambda: self.kubectl("get", "pods", "--output=json").count(
            "didn't match pod topology spread constraints") == 2)
        self.assertIn("--set smallCluster=true", notes)
        self.upgrade(SMALL)
        self.kubectl(*shlex.split(re.findall(r"kubectl (.* delete pods .*)", notes)[0]))
        self.space.await_rollout()

    def test_deleted_pod(self) -> None:
        self.install(SMALL)
        with self.under_load() as load:
            # One of them is the controller.
            for name, uid in self.await_ready().items():
                self.kubectl("delete", "pod", name)
                self.await_replaced({name: uid})
                load.await_progress()

    def test_lost_volume(self) -> None:
        self.install(SMALL)
        with self.under_load():
            uid, volume = self.watch.ready["catamaran-1"], self.space.get("pvc/data-catamaran-1")["spec"]["volumeName"]
            self.kubectl("delete", "pvc", "data-catamaran-1", "--wait=false")
            self.kubectl("delete", "pod", "catamaran-1")
            self.await_replaced({"catamaran-1": uid})
            self.assertNotEqual(self.space.get("pvc/data-catamaran-1")["spec"]["volumeName"], volume)

    def test_upgrade_from_old_chart_and_rollback(self) -> None:
        self.install(CHANGE, OLD_CHART)
        with self.under_load() as load:
            before = self.await_ready()
            self.upgrade({**SMALL, **FUSE, "commonLabels": {"team": "logs"}, "podLabels": {"tier": "data"}})
            self.await_replaced(before)
            serving = self.break_first_pod()
            self.space.helm("rollback", "catamaran")
            self.assert_rollout_waits(serving, load)
            self.kubectl("delete", "pod", PODS[0])
            self.await_replaced(serving)
            # These pods have the old chart's probes, which ask only every 10 s.
            del self.watch.start_seconds[len(PODS):]

    def test_upgrade_from_old_chart_while_down(self) -> None:
        self.install(FUSE, OLD_CHART)
        with self.under_load():
            self.fix_by_upgrade("--set", "updateStrategy.type=OnDelete", "--server-side=false")

    def test_old_chart_takes_a_second_broker(self) -> None:
        # Shows that the other cases can fail.
        self.install(FUSE, OLD_CHART)
        self.await_ready()
        self.break_first_pod()
        self.upgrade(CHANGE, chart=OLD_CHART)
        self.assertEqual(wait_for("a second broker to go", lambda: self.watch.away_together)[0], [PODS[0], PODS[2]])

    def test_upgrade_while_down(self) -> None:
        self.install({**SMALL, **FUSE})
        with self.under_load():
            self.fix_by_upgrade("--set", "updateStrategy.type=OnDelete")

    def test_restart_while_down(self) -> None:
        self.install({**SMALL, **FUSE})
        with self.under_load() as load:
            serving = self.break_first_pod()
            self.kubectl("rollout", "restart", "statefulset/catamaran")
            self.assert_rollout_waits(serving, load)
            # For a moment, no pod shows that the broker is down.
            self.kubectl("delete", "pod", PODS[0])
            self.assert_rollout_waits(serving, load)
            self.create_fuse()
            self.await_replaced(serving)

    def test_bad_upgrade(self) -> None:
        self.install(SMALL)
        with self.under_load():
            self.kubectl("delete", "secret", "fuse")
            for undo in (lambda: self.space.helm("rollback", "catamaran"), lambda: self.upgrade(NO_FUSE)):
                self.upgrade(FUSE)
                serving = self.await_ready(PODS[:2])
                wait_for("the broken pod", lambda: "CreateContainerConfigError" in self.kubectl("get", "pods"))
                undo()
                self.assertLessEqual(serving.items(), self.await_ready().items())

    def test_scale(self) -> None:
        self.install(SMALL)
        with self.under_load() as load:
            self.upgrade({"replicas": 4})
            self.await_ready([*PODS, "catamaran-3"])
            self.upgrade({"replicas": 5})
            serving = self.await_ready([*PODS, "catamaran-3", "catamaran-4"])
            self.space.catamaran("partition", "rebalance", "--yes", "--wait")
            with self.assertRaisesRegex(CommandFailed, "still in the cluster: catamaran-4"):
                self.upgrade({"replicas": 4})
            self.space.helm("rollback", "catamaran")
            self.assert_rollout_waits(serving, load, "Scaling in waits")
            for ordinal in (4, 3):
                self.space.catamaran("broker", "decommission", ordinal, "--yes", "--wait")
                self.await_ready(sorted(serving)[:ordinal])
                self.upgrade({"replicas": ordinal})
                self.kubectl("wait", "--for=delete", f"pod/catamaran-{ordinal}", "--timeout=120s")
                self.watch.forget(f"catamaran-{ordinal}")

    def test_scale_to_zero_while_down(self) -> None:
        # The recovery from a lost majority starts with this.
        self.install({**SMALL, **FUSE})
        self.await_ready()
        self.break_first_pod()
        self.upgrade({"replicas": 0})
        wait_for("the end of all pods", lambda: not self.space.get("pods")["items"])

    def test_kustomize_while_down(self) -> None:
        def apply(environment: list[Any]) -> None:
            changes = {"containers/0/image": IMAGE, "containers/0/resources": {}, "containers/0/envFrom": environment,
                       "topologySpreadConstraints": []}
            patch = [{"op": "add", "path": f"/spec/template/spec/{path}", "value": value}
                     for path, value in changes.items()]
            (self.folder / "kustomization.yaml").write_text(json.dumps({
                "resources": ["k8s/overlays/production"], "components": ["k8s/components/open"],
                "patches": [{"target": {"kind": "StatefulSet"}, "patch": json.dumps(patch)}]}))
            self.kubectl("apply", "--kustomize", self.folder)

        shutil.copytree(DEPLOY / "k8s", self.folder / "k8s")
        apply([{"secretRef": {"name": "fuse"}}])
        # This guard would cover the later cases, too.
        scope = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": self.space.name}}}
        self.addCleanup(self.kubectl, "patch", "validatingadmissionpolicybinding/catamaran-rollout-guard",
                        "--type=merge", "--patch", json.dumps({"spec": {"matchResources": scope}}))
        with self.under_load() as load:
            serving = self.break_first_pod()
            apply([])
            self.assert_rollout_waits(serving, load)
            self.kubectl("delete", "pod", PODS[0])
            self.await_replaced(serving)

    def test_close(self) -> None:
        def step(tls: dict[str, str], security: dict[str, Any]) -> None:
            before = self.await_ready()
            self.upgrade({"tls": {"secret": "tls"}, "security": {"adminSecret": "admin"},
                          "config": {"tls": tls, "security": security}})
            self.await_replaced(before)

        names = (f"catamaran.{self.space.name}.svc", f"*.catamaran-peers.{self.space.name}.svc",
                 "broker.catamaran.internal")
        identity = certificates.Authority(self.folder).issue("broker", [f"DNS:{name}" for name in names])
        password = secrets.token_hex()
        self.kubectl("create", "secret", "generic", "tls", f"--from-file=tls.crt={identity.certificate}",
                     f"--from-file=tls.key={identity.key}", f"--from-file=ca.crt={identity.ca}")
        self.kubectl("create", "secret", "generic", "admin", "--from-literal=username=admin",
                     f"--from-literal=password={password}")
        tls = {"security.protocol": "SSL", "ssl.ca.location": str(identity.ca)}
        login = {**tls, "security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-256", "sasl.username": "admin",
                 "sasl.password": password}
        self.install(SMALL)
        with self.under_load("open"):
            # False is what YAML makes of `off`.
            step(dict.fromkeys(("brokers", "client", "kafka"), "optional"), {"login": "optional", "permissions": False})
            step({"brokers": "required"}, {"permissions": "log"})
        with self.under_load("closed", login):
            step({"client": "required", "kafka": "required"}, {"login": "required", "permissions": "enforce"})
        self.assertEqual([lists_topics(self.space.name, each) for each in
                          (login, {}, tls, {**login, "sasl.password": "wrong"})], [True, False, False, False])


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--image", required=True)
    parser.add_argument("--old-chart", required=True, type=pathlib.Path)
    options, rest = parser.parse_known_args()
    IMAGE, OLD_CHART = options.image, options.old_chart
    unittest.main(argv=[sys.argv[0], *rest], verbosity=2)
