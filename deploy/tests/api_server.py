"""A real Kubernetes API server on loopback, without controllers or workers, and a relay that can cut it off."""

import json
import select
import socket
import socketserver
import threading
from contextlib import suppress
from typing import Any

from harness import Node, Processes, eventually, run

ETCD = "http://127.0.0.1:7760"
PORT = 7762
RELAY_PORT = 7763
NAMESPACE = "/api/v1/namespaces/default"


class ApiServer:
    def __init__(self, processes: Processes) -> None:
        directory = processes.directory
        run("openssl", "genrsa", "-out", directory / "accounts.key", "2048")
        (directory / "tokens.csv").write_text("test-token,test,1,system:masters\n")
        flags = f"--listen-client-urls={ETCD} --advertise-client-urls={ETCD} --listen-peer-urls=http://127.0.0.1:7761"
        processes.start("etcd", "etcd", "--data-dir=etcd", *flags.split())
        # Without the cache, a watch expires as soon as etcd is compacted.
        flags = f"""--etcd-servers={ETCD} --watch-cache=false --cert-dir=certificates --token-auth-file=tokens.csv
            --service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key
            --service-account-issuer=https://kubernetes.default.svc --service-cluster-ip-range=10.96.0.0/16
            --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port={PORT}
            --endpoint-reconciler-type=none --authorization-mode=RBAC"""
        processes.start("kube-apiserver", "kube-apiserver", *flags.split())
        self.admin = Node(f"https://127.0.0.1:{PORT}", "test-token")
        self.certificate = directory / "certificates/apiserver.crt"
        eventually("the API server is ready", lambda: self.admin.request("/readyz"))
        eventually("the namespace exists", lambda: self.create(f"{NAMESPACE}/serviceaccounts", "default"))

    def create(self, path: str, name: str, metadata: dict[str, Any] | None = None, **content: object) -> Any:
        """Creates an object, and then sets its status, as a kubelet would."""
        content["metadata"] = {"name": name} | (metadata or {})
        created = json.loads(self.admin.request(f"{path}?fieldValidation=Strict", json.dumps(content).encode()))
        if "status" in content:
            created["status"] |= content["status"]
            self.admin.request(f"{path}/{name}/status", json.dumps(created).encode(), "PUT")
        return created

    def delete(self, path: str) -> None:
        self.admin.request(f"{path}?gracePeriodSeconds=0", method="DELETE")

    def allow_watching(self, *resources: str) -> None:
        rbac = "/apis/rbac.authorization.k8s.io/v1"
        rule = {"apiGroups": ["", "discovery.k8s.io"], "resources": resources, "verbs": ["list", "watch"]}
        self.create(f"{rbac}/clusterroles", "discovery", rules=[rule])
        account = {"kind": "ServiceAccount", "namespace": "default", "name": "default"}
        role = {"kind": "ClusterRole", "name": "discovery"}
        self.create(f"{rbac}/clusterrolebindings", "discovery", subjects=[account], roleRef=role)

    def issue_token(self, secret: str) -> str:
        """Returns a token of the service account, which is valid until the secret with this name is deleted."""
        self.create(f"{NAMESPACE}/secrets", secret)
        spec = {"boundObjectRef": {"apiVersion": "v1", "kind": "Secret", "name": secret}}
        return self.create(f"{NAMESPACE}/serviceaccounts/default/token", "default", spec=spec)["status"]["token"]

    def forget_changes(self) -> None:
        version = json.loads(self.admin.request("/api/v1/pods"))["metadata"]["resourceVersion"]
        run("etcdctl", f"--endpoints={ETCD}", "compact", version)


class Relay(socketserver.ThreadingTCPServer):
    """Passes connections on to the API server while `is_open` is set, and breaks them otherwise."""

    daemon_threads = True
    allow_reuse_address = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", RELAY_PORT), socketserver.BaseRequestHandler)
        self.is_open = True
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, client: socket.socket, _address: object) -> None:
        with suppress(OSError), socket.create_connection(("127.0.0.1", PORT)) as server:
            other_end = {client: server, server: client}
            while self.is_open:
                for readable in select.select([client, server], [], [], 0.1)[0]:
                    data = readable.recv(65536)
                    if not data:
                        return
                    other_end[readable].sendall(data)

    def server_close(self) -> None:
        self.shutdown()
        super().server_close()
