"""Lints and renders the chart with Helm, runs its pods as plain processes, and installs it in a real API server."""

import json
from datetime import UTC, datetime
from pathlib import Path

import pytest
import yaml

from harness import DEPLOY, Node, Processes, assert_one_cluster, assert_signs_in, attempt, eventually, run
from kubelet import Object, Release, passes
from network import GATEWAY, Network

CHART = DEPLOY / "helm/vigil"
IMAGE = "--set=image.repository=registry.example.com/vigil"
EVERYTHING = [
    "--set=edge.enabled=true",
    "--set=ingress.enabled=true,ingress.host=logs.example.com,ingress.path=/vigil,ingress.tlsSecret=certificate",
    "--set=settings.sources.syslog.listen={udp://0.0.0.0:5514}",
    "--set=extraPorts[0].name=syslog,extraPorts[0].port=5514,extraPorts[0].protocol=UDP",
]
STORES = ["vigil-0", "vigil-1", "vigil-2"]


def render(*flags: str) -> list[Object]:
    rendered = run("helm", "template", "vigil", CHART, "--namespace=logs", IMAGE, *flags)
    return [document for document in yaml.safe_load_all(rendered) if document]


def write_pod_log(release: Release, pod_directory: str) -> None:
    log = release.host_path(f"/var/log/pods/{pod_directory}/app/0.log")
    log.parent.mkdir(parents=True)
    log.write_text(f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%S.%fZ} stdout F the till is open\n")


def test_the_chart_passes_lint() -> None:
    run("helm", "lint", "--strict", CHART, IMAGE, *EVERYTHING, "--set=serviceMonitor.enabled=true")


@pytest.mark.parametrize(
    ("value", "complaint"),
    [
        ("image.repository=", "/image/repository"),
        ("replica=5", "replica"),
        ("tokens.shop=root", "/tokens/shop"),
        ("ingress.enabled=true", "/ingress/host"),
        ("settings.http=0.0.0.0:80", "/settings/http"),
    ],
)
def test_wrong_values_are_refused(value: str, complaint: str) -> None:
    result = attempt("helm", "template", "vigil", CHART, IMAGE, f"--set={value}")
    assert result.returncode != 0
    assert complaint in result.stderr


def test_edge_nodes_link_to_the_ingress_in_their_notifications() -> None:
    (config,) = [
        each for each in render(*EVERYTHING) if (each["kind"], each["metadata"]["name"]) == ("ConfigMap", "vigil-edge")
    ]
    assert yaml.safe_load(config["data"]["vigil.yaml"])["web"] == {"public_url": "https://logs.example.com/vigil"}


def test_all_pods_get_the_annotations() -> None:
    objects = render("--set=podAnnotations.team=platform", *EVERYTHING)
    pods = [each["spec"]["template"] for each in objects if each["kind"] in ("StatefulSet", "DaemonSet")]
    assert [pod["metadata"]["annotations"]["team"] for pod in pods] == ["platform", "platform"]


@pytest.mark.parametrize("account", ["", "discovery"])
def test_stores_get_a_token_only_with_a_service_account(account: str) -> None:
    objects = render(f"--set=serviceAccountName={account}")
    (pod,) = [each["spec"]["template"]["spec"] for each in objects if each["kind"] == "StatefulSet"]
    assert pod.get("serviceAccountName", "") == account
    assert pod["automountServiceAccountToken"] == bool(account)


def test_an_existing_secret_replaces_the_generated_one() -> None:
    objects = render("--set=existingSecret=mine,serviceMonitor.enabled=true", *EVERYTHING)
    assert "Secret" not in [each["kind"] for each in objects]
    pods = [each["spec"]["template"]["spec"] for each in objects if each["kind"] in ("StatefulSet", "DaemonSet")]
    mounted = [volume["secret"]["secretName"] for pod in pods for volume in pod["volumes"] if "secret" in volume]
    assert mounted == ["mine", "mine"]


@pytest.mark.parametrize(
    ("flags", "name"), [([], "vigil-edge"), (["--set=existingSecret=mine,edge.existingSecret=other"], "other")]
)
def test_edge_nodes_get_only_the_restricted_secret(flags: list[str], name: str) -> None:
    (pod,) = [each["spec"]["template"]["spec"] for each in render(*flags, *EVERYTHING) if each["kind"] == "DaemonSet"]
    assert [volume["secret"]["secretName"] for volume in pod["volumes"] if "secret" in volume] == [name]
    variables = [each["name"] for each in pod["containers"][0]["env"] if "SECRET" in each["name"]]
    assert variables == ["VIGIL_JOIN__RESTRICTED_SECRET_FILE"]


def test_pods_form_a_cluster_and_find_each_other_at_new_addresses(network: Network, tmp_path: Path) -> None:
    release = Release(render(*EVERYTHING), "logs", tmp_path)
    secrets = release.files("Secret", "vigil")
    stateful_set, daemon_set = release.get("StatefulSet", "vigil"), release.get("DaemonSet", "vigil-edge")
    write_pod_log(release, "shop_till-7d9_0a1b2c3d-0000-4000-8000-000000000001")

    # The founder comes last, so the others start before its name resolves.
    edge = release.pod(daemon_set, "vigil-edge-x7k2p")
    stores = [release.pod(stateful_set, name) for name in STORES]
    for pod in [edge, *reversed(stores)]:
        pod.start(network)
    for pod in stores:
        for probe in ("startupProbe", "livenessProbe", "readinessProbe"):
            eventually(f"{probe} passes", lambda pod=pod, probe=probe: passes(pod, stateful_set, probe))
    eventually("the edge node is ready", lambda: passes(edge, daemon_set, "readinessProbe"))

    nodes = [pod.node(secrets["token-admin"]) for pod in stores]
    assert_one_cluster(nodes, [*STORES, "worker-1"])
    assert [peer["name"] for peer in nodes[0].peers() if peer.get("role") == "restricted"] == ["worker-1"]
    assert_signs_in(nodes[1], "admin", secrets["admin-password"])
    assert b"vigil_accepting 1" in nodes[2].with_token(secrets["token-metrics"]).request("/metrics")
    (event,) = eventually("the pod's log arrives", lambda: nodes[2].rows('"till is open"'))
    assert [event[f"k8s.{part}.name"] for part in ("namespace", "pod", "container")] == ["shop", "till-7d9", "app"]
    assert_policy_admits_peers(release, stores[0].host.enter())
    identities = {peer["node"] for peer in nodes[0].peers()}

    # All pods are replaced at once by those of the upgrade that the notes recommend, so no old address works.
    for pod in stores:
        pod.kill()
    upgraded = Release(render(*EVERYTHING, "--set=allowFounding=false,tokens.grafana=reader"), "logs", tmp_path)
    stores = [upgraded.pod(upgraded.get("StatefulSet", "vigil"), name) for name in STORES]
    for pod in stores:
        pod.start(network)
    nodes = [pod.node(secrets["token-admin"]) for pod in stores]
    assert_one_cluster(nodes, [*STORES, "worker-1"])
    assert {peer["node"] for peer in nodes[0].peers()} == identities
    assert nodes[2].with_token(upgraded.files("Secret", "vigil")["token-grafana"]).rows('"till is open"')


def assert_policy_admits_peers(release: Release, on_pod: list[str]) -> None:
    """Every port on which a node listens must be open in the network policy."""
    rules = release.get("NetworkPolicy", "vigil")["spec"]["ingress"]
    admitted = {(port["protocol"].lower(), port["port"]) for rule in rules for port in rule["ports"]}
    sockets = [line.split() for line in run(*on_pod, "ss", "-Hlntu").splitlines()]
    listening = {(columns[0], int(columns[4].rpartition(":")[2])) for columns in sockets}
    assert listening == admitted


def start_api_server(processes: Processes) -> dict[str, str]:
    """Starts Kubernetes without any worker, and returns the variables with which Helm reaches it."""
    directory = processes.directory
    run("openssl", "genrsa", "-out", directory / "accounts.key", "2048")
    (directory / "tokens.csv").write_text("test-token,test,1,system:masters\n")
    processes.start("etcd", "etcd", "--data-dir=etcd")
    flags = f"""--etcd-servers=http://127.0.0.1:2379 --cert-dir=certificates --token-auth-file=tokens.csv
        --service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key
        --service-account-issuer=https://kubernetes.default.svc --service-cluster-ip-range=10.96.0.0/16
        --advertise-address={GATEWAY} --authorization-mode=RBAC"""
    processes.start("kube-apiserver", "kube-apiserver", *flags.split())
    return {
        "KUBECONFIG": str(directory / "none"),
        "HELM_KUBEAPISERVER": f"https://{GATEWAY}:6443",
        "HELM_KUBETOKEN": "test-token",
        "HELM_KUBECAFILE": str(directory / "certificates/apiserver.crt"),
    }


@pytest.mark.full
def test_a_real_api_server_accepts_the_chart_and_upgrades_keep_secrets(network: Network, tmp_path: Path) -> None:
    access = start_api_server(network.processes)
    api = Node(access["HELM_KUBEAPISERVER"], access["HELM_KUBETOKEN"])
    eventually("the API server is ready", lambda: api.request("/readyz"))

    def create(path: str, **content: object) -> None:
        api.request(f"/api/v1/{path}?fieldValidation=Strict", json.dumps(content).encode())

    def install(*flags: str) -> dict[str, str]:
        run("helm", "upgrade", "--install", "vigil", CHART, "--namespace=logs", IMAGE, *flags, env=access)
        return json.loads(api.request("/api/v1/namespaces/logs/secrets/vigil"))["data"]

    create("namespaces", metadata={"name": "logs", "labels": {"pod-security.kubernetes.io/enforce": "restricted"}})
    create("namespaces/logs/serviceaccounts", metadata={"name": "default"})
    first = install()

    # The restricted standard is enforced on pods only, and no controller creates them here.
    spec = json.loads(api.request("/apis/apps/v1/namespaces/logs/statefulsets/vigil"))["spec"]["template"]["spec"]
    spec["volumes"].append({"name": "data", "persistentVolumeClaim": {"claimName": "data-vigil-0"}})
    create("namespaces/logs/pods", metadata={"name": "vigil-0", "labels": {"app": "till"}}, spec=spec)

    second = install(*EVERYTHING, "--set=replicas=1,tokens.grafana=reader")
    assert second.keys() - first.keys() == {"token-grafana"}
    assert {key for key in first if first[key] != second[key]} == {"tokens"}
    run("helm", "uninstall", "vigil", "--namespace=logs", env=access)
    assert install(*EVERYTHING, "--set=replicas=1,tokens.grafana=reader") == second

    # With the chart's service account, an edge node may read the labels of that pod.
    manifest = run("helm", "get", "manifest", "vigil", "--namespace=logs", env=access)
    release = Release([each for each in yaml.safe_load_all(manifest) if each], "logs", tmp_path)
    daemon_set = release.get("DaemonSet", "vigil-edge")
    account = daemon_set["spec"]["template"]["spec"]["serviceAccountName"]
    issued = json.loads(api.request(f"/api/v1/namespaces/logs/serviceaccounts/{account}/token", b'{"spec":{}}'))
    credentials = tmp_path / "serviceaccount"
    credentials.mkdir()
    (credentials / "token").write_text(issued["status"]["token"])
    (credentials / "ca.crt").write_text(Path(access["HELM_KUBECAFILE"]).read_text())
    uid = json.loads(api.request("/api/v1/namespaces/logs/pods/vigil-0"))["metadata"]["uid"]
    write_pod_log(release, f"logs_vigil-0_{uid}")

    store, edge = (
        release.pod(release.get("StatefulSet", "vigil"), "vigil-0"),
        release.pod(daemon_set, "vigil-edge-x7k2p"),
    )
    edge.read_only["/var/run/secrets/kubernetes.io/serviceaccount"] = credentials
    edge.variables |= {"KUBERNETES_SERVICE_HOST": GATEWAY, "KUBERNETES_SERVICE_PORT": "6443"}
    store.start(network)
    edge.start(network)
    node = store.node(release.files("Secret", "vigil")["token-grafana"])
    (event,) = eventually("the pod's log arrives", lambda: node.rows('"till is open"'))
    assert event["k8s.pod.label.app"] == "till"
