"""The cases of the generic call, with which a library reaches all administration."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor

from brokers import wait_for
from cluster import Cluster
from day import case
from driver import CaseFailed, Driver, Json, Library, shorten

# A request that changes nothing for each service but those of the quorum and of tables, and a field of its answer.
READS: list[tuple[str, Json, str]] = [
    ("ActivityService/GetActivity", {}, "all_topics"),
    ("BrokerService/ListBrokers", {}, "brokers"),
    ("ClusterService/DiagnoseCluster", {}, "results"),
    ("ConfigService/GetClusterConfig", {}, "config"),
    ("MirrorService/CheckSource", {"source": "old", "selection": {"topics": ["*"]}}, "problems"),
    ("PartitionService/ListReplicaSizes", {}, "replicas"),
    ("SchemaService/GetSchemaSettings", {}, "effective"),
    ("SecurityService/CheckAccess", {"operation": "ACL_OPERATION_READ", "resource": "ACL_RESOURCE_TOPIC", "name": "t"},
     "explanation"),
    ("TierService/CheckBucket", {}, "brokers"),
    ("TopicService/ListTopics", {}, "topics"),
]


def call(driver: Driver, method: str, request: Json) -> Json:
    response: Json = driver.do("call", method=method, request=request)["response"]
    return response


def expect(what: str, found: object, expected: object) -> None:
    if found != expected:
        raise CaseFailed(f"{what}: {shorten(found)}, expected {shorten(expected)}")


def failure_of(answer: Json) -> list[str | None]:
    return [answer.get("error", {}).get(part) for part in ("reason", "outcome")]


@case(brokers=1, quick=True)
def any_call(cluster: Cluster, library: Library) -> str:
    """The generic call reaches the services that have no function, and its errors have the broker's reason."""
    driver = library.connect(cluster.bootstrap)
    request = {"name": "t", "assignments": [{"replicas": [1]}] * 2, "configs": {"retention.ms": "60000"}}
    expect("partitions", len(call(driver, "TopicService/CreateTopic", request)["topic"]["partitions"]), 2)
    driver.do("send", topic="t", records=[{"value": "a"}])
    driver.do("flush")
    for method, request, field in READS:
        response = call(driver, method, request)
        if not response.get(field):
            raise CaseFailed(f"{method} answers without {field}: {shorten(response)}")
    answer = driver.call("call", method="BrokerService/DrainBroker", request={"broker_id": 9})
    expect("an unknown broker", failure_of(answer), ["UNKNOWN_BROKER", "rejected"])
    return ""


@case(brokers=1, quick=True)
def call_in_doubt(cluster: Cluster, library: Library) -> str:
    """After a lost answer, the generic call repeats a change only if that can't make a second one."""
    driver = library.connect(cluster.bootstrap)

    def with_lost_answer(method: str, request: Json, kind: str, name: str, *then: str) -> list[str | None]:
        """The call creates something of this kind and name. The commands `then` run before the connections break."""
        cluster.proxies[cluster.brokers[0]].loses_after = name.encode()
        with ThreadPoolExecutor(1) as pool:
            answer = pool.submit(driver.call, "call", method=method, request=request)
            wait_for(f"the change of {method}", lambda: f'"{name}"' in cluster.run(kind, "list", "--output=json"))
            for command in then:
                cluster.run(*command.split())
            cluster.break_connections()
            return failure_of(answer.result())

    success, unknown = [None, None], ["OUTCOME_UNKNOWN", "unknown"]
    found = with_lost_answer("TopicService/CreateTopic", {"name": "bicycles"}, "topic", "bicycles")
    expect("with a request id", found, success)
    request = {"queue": "repairs", "topics": ["bicycles"]}
    found = with_lost_answer("QueueService/CreateQueue", request, "queue", "repairs")
    expect("without one", found, unknown)
    register, schema = "SchemaService/RegisterSchema", {"text": '"string"'}
    found = with_lost_answer(register, {"subject": "wheels", "schema": schema}, "schema", "wheels")
    expect("idempotent", found, success)
    refused = with_lost_answer(register, {"subject": "saddles", "schema": schema}, "schema", "saddles",
                               "schema delete saddles --yes", "schema settings saddles --mode READONLY")
    expect("idempotent, and refused the second time", refused[1], "unknown")
    return ""


@case(brokers=3, quick=True)
def quorum_call(cluster: Cluster, library: Library) -> str:
    """A call that only the controller serves succeeds with the address of any broker."""
    for address in cluster.bootstrap:
        quorum = call(library.connect([address]), "QuorumService/DescribeQuorum", {})["quorum"]
        expect("members", len(quorum["members"]), 3)
    return ""
