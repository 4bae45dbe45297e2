"""Finds targets in a real Kubernetes API server and a real name server, and compares them with those of Prometheus."""

import json
import re
import shutil
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import pytest

from api_server import NAMESPACE, RELAY_PORT, ApiServer, Relay
from harness import TOOLS, VIGIL, Node, Processes, eventually, run, start_node

SANDBOX = ["bwrap", "--die-with-parent", "--dev-bind", "/", "/"]
META = "__meta_kubernetes_"
# Prometheus 3 has these labels, but the version that the tests compare with does not.
NEWER_LABELS = re.compile(META + "(node_condition_|pod_container_(id|image)|service_(port_number|loadbalancer_ip))")


@pytest.fixture(scope="module")
def api(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ApiServer]:
    with Processes(tmp_path_factory.mktemp("kubernetes")) as processes:
        server = ApiServer(processes)
        server.allow_watching("pods", "nodes", "services", "endpointslices")
        create_shop(server)
        yield server


def start_scraper(processes: Processes, jobs: dict[str, dict[str, Any]], inside: Sequence[str | Path] = ()) -> Node:
    """Starts a node whose jobs drop all targets, so that they are listed but never contacted."""
    configs = [{"job_name": name, "relabel_configs": [{"action": "drop"}]} | keys for name, keys in jobs.items()]
    (processes.directory / "prometheus.yml").write_text(json.dumps({"scrape_configs": configs}))
    (processes.directory / "vigil.yaml").write_text("scrape: {config_file: prometheus.yml}")
    return start_node(processes, "node", 7770, inside=inside)


def start_prometheus(processes: Processes, *command: str | Path) -> Node:
    flags = ["--config.file=prometheus.yml", "--storage.tsdb.path=samples", "--web.listen-address=127.0.0.1:7775"]
    processes.start("prometheus", *command, *flags)
    return Node("http://127.0.0.1:7775")


def discovered(server: Node) -> list[dict[str, str]]:
    targets = []
    for target in server.prometheus("targets")["droppedTargets"]:
        labels = target["discoveredLabels"]
        targets.append({name: value for name, value in labels.items() if value and not NEWER_LABELS.match(name)})
    return sorted(targets, key=lambda labels: (labels["job"], labels["__address__"]))


def assert_same_targets(node: Node, prometheus: Node, count: int) -> None:
    for server in (prometheus, node):
        eventually(f"{server.url} has {count} targets", lambda server=server: len(discovered(server)) == count)
    assert discovered(node) == discovered(prometheus)


def wait_for_warning(node: Node, text: str) -> None:
    eventually(text, lambda: text in str(json.loads(node.request("/api/v1/targets")).get("warnings")))


def create_pod(api: ApiServer, name: str, app: str) -> None:
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "tills", "uid": "1", "controller": True}
    metadata = {"labels": {"app": app, "empty": ""}, "annotations": {"shop.io/a-b": "c"}, "ownerReferences": [owner]}
    ports = [{"name": "web", "containerPort": 80}, {"containerPort": 81, "protocol": "UDP"}]
    spec = {
        "nodeName": "worker",
        "containers": [{"name": "app", "image": "till:1", "ports": ports}],
        "initContainers": [{"name": "setup", "image": "setup:1"}],
    }
    status = {
        "phase": "Running",
        "podIP": "192.0.2.10",
        "hostIP": "192.0.2.1",
        "conditions": [{"type": "Ready", "status": "True"}],
        "containerStatuses": [{"name": "app", "containerID": "containerd://1"}],
    }
    api.create(f"{NAMESPACE}/pods", name, metadata, spec=spec, status=status)


def create_shop(api: ApiServer) -> None:
    labelled = {"labels": {"app": "shop"}}
    addresses = [{"type": "Hostname", "address": "worker"}, {"type": "InternalIP", "address": "192.0.2.1"}]
    status = {"addresses": addresses, "daemonEndpoints": {"kubeletEndpoint": {"Port": 10250}}}
    api.create("/api/v1/nodes", "worker", labelled, spec={"providerID": "rack://1"}, status=status)
    create_pod(api, "till", "shop")
    ports = [{"name": "web", "port": 80, "appProtocol": "http"}]
    for name, spec in {
        "tills": {},
        "bank": {"type": "ExternalName", "externalName": "bank.example.com"},
        "front": {"type": "LoadBalancer", "loadBalancerIP": "192.0.2.99"},
    }.items():
        api.create(f"{NAMESPACE}/services", name, labelled, spec={"ports": ports} | spec)
    slices = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"
    pod = {"kind": "Pod", "namespace": "default", "name": "till"}
    endpoints = [
        {"addresses": ["192.0.2.10"], "targetRef": pod, "nodeName": "worker", "conditions": {"ready": True}},
        {"addresses": ["192.0.2.11"], "hostname": "outside", "conditions": {"serving": False, "terminating": True}},
    ]
    of_service = {"labels": {"app": "shop", "kubernetes.io/service-name": "tills"}}
    api.create(slices, "tills-1", of_service, addressType="IPv4", endpoints=endpoints, ports=ports)
    api.create(slices, "empty", of_service, addressType="IPv4")


def shop_job(api: ApiServer, role: str, **keys: object) -> dict[str, Any]:
    source = {
        "api_server": api.admin.url,
        "authorization": {"credentials": api.issue_token(role)},
        "tls_config": {"ca_file": str(api.certificate)},
        "role": role,
        "selectors": [{"role": role, "label": "app=shop"}],
    }
    return {"kubernetes_sd_configs": [source | keys]}


def test_pods_nodes_and_services_have_the_labels_of_prometheus(api: ApiServer, processes: Processes) -> None:
    node = start_scraper(processes, {role: shop_job(api, role) for role in ("pod", "node", "service")})
    assert_same_targets(node, start_prometheus(processes, TOOLS / "reference/bin/prometheus"), 7)


def test_endpoints_have_the_labels_of_their_service_pod_and_node(api: ApiServer, processes: Processes) -> None:
    """The Prometheus of the other test knows only a version of endpoint slices that the server no longer has."""
    node = start_scraper(processes, {"slices": shop_job(api, "endpointslice", attach_metadata={"node": True})})
    targets = eventually("there are targets", lambda: discovered(node))
    assert [target["__address__"] for target in targets] == ["192.0.2.10:80", "192.0.2.10:81", "192.0.2.11:80"]
    for label, values in {
        "service_name": ["tills", "tills", "tills"],
        "pod_name": ["till", "till", None],
        "pod_container_port_protocol": ["TCP", "UDP", None],
        "node_label_app": ["shop", None, None],
        "endpointslice_port_name": ["web", None, "web"],
        "endpointslice_endpoint_hostname": [None, None, "outside"],
        "endpointslice_endpoint_conditions_ready": ["true", None, None],
        "endpointslice_endpoint_conditions_serving": [None, None, "false"],
    }.items():
        assert [target.get(META + label) for target in targets] == values, label


def test_a_pod_follows_changes_through_an_expired_watch_and_a_new_token(api: ApiServer, processes: Processes) -> None:
    account = processes.directory / "account"
    account.mkdir()
    (account / "token").write_text(api.issue_token("first"))
    (account / "namespace").write_text("default")
    shutil.copy(api.certificate, account / "ca.crt")
    in_pod = [*SANDBOX, "--tmpfs", "/run", "--ro-bind", account, "/run/secrets/kubernetes.io/serviceaccount"]
    in_pod += ["env", "KUBERNETES_SERVICE_HOST=127.0.0.1", f"KUBERNETES_SERVICE_PORT={RELAY_PORT}"]
    source = {"role": "pod", "namespaces": {"own_namespace": True}, "selectors": [{"role": "pod", "label": "app=job"}]}

    def wait_for_pods(*names: str) -> None:
        label = "__meta_kubernetes_pod_name"
        eventually(f"the pods are {names}", lambda: {target[label] for target in discovered(node)} == set(names))

    def replace_pod(old: str, new: str) -> None:
        api.delete(f"{NAMESPACE}/pods/{old}")
        create_pod(api, new, "job")

    def cut_off() -> None:
        relay.is_open = False
        wait_for_warning(node, "its previous targets are still scraped")

    with Relay() as relay:
        create_pod(api, "listed", "job")
        node = start_scraper(processes, {"pods": {"kubernetes_sd_configs": [source]}}, in_pod)
        run(VIGIL, "log-level", "info", "--url", node.url)
        wait_for_pods("listed")
        replace_pod("listed", "watched")
        wait_for_pods("watched")

        cut_off()
        replace_pod("watched", "missed")
        api.forget_changes()
        wait_for_pods("watched")
        relay.is_open = True
        wait_for_pods("missed")
        assert "a watch has expired" in (processes.directory / "0-node.log").read_text()

        # The server remembers a valid token for ten seconds, so this one is revoked before its first use.
        (account / "token").write_text(api.issue_token("revoked"))
        api.delete(f"{NAMESPACE}/secrets/revoked")
        cut_off()
        relay.is_open = True
        wait_for_warning(node, "401 Unauthorized")
        replace_pod("missed", "last")
        (account / "token").write_text(api.issue_token("rotated"))
        wait_for_pods("last")


def test_dns_yields_the_targets_of_prometheus_and_they_outlast_the_server(processes: Processes) -> None:
    # So many records do not fit in a datagram.
    records = [f"--srv-host=_metrics._tcp.shop.test,till-{number}.shop.test,9100" for number in range(40)]
    records += ["--host-record=db.shop.test,192.0.2.1,2001:db8::1", "--cname=alias.shop.test,db.shop.test"]
    records += ["--mx-host=shop.test,db.shop.test"]
    flags = "--no-daemon --conf-file=/dev/null --no-resolv --no-hosts --local=/#/ --bind-interfaces"
    name_server = processes.start("dnsmasq", "dnsmasq", "--listen-address=127.0.0.1", *flags.split(), *records)
    settings = processes.directory / "resolv.conf"
    settings.write_text("nameserver 127.0.0.1\nsearch other.test shop.test\n")
    inside = [*SANDBOX, "--ro-bind", settings, Path("/etc/resolv.conf").resolve()]
    jobs = {}
    for record, name in {"SRV": "_metrics._tcp", "A": "alias", "AAAA": "db.shop.test.", "MX": "shop.test"}.items():
        source = {"names": [name, "missing.test"], "type": record, "port": 80, "refresh_interval": "1s"}
        jobs[record] = {"dns_sd_configs": [source]}
    node = start_scraper(processes, jobs, inside)
    assert_same_targets(node, start_prometheus(processes, *inside, "prometheus"), 43)

    name_server.kill()
    wait_for_warning(node, "its previous targets are still scraped")
    assert len(discovered(node)) == 43
