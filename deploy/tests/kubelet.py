"""Turns rendered workloads into containers, as Kubernetes would: names, variables, volumes and probes."""

import base64
import re
from pathlib import Path
from typing import Any

from network import Container

Object = dict[str, Any]


class Release:
    """The objects of a rendered chart. `directory` holds their volumes."""

    def __init__(self, objects: list[Object], namespace: str, directory: Path) -> None:
        self.objects = objects
        self.namespace = namespace
        self.directory = directory

    def get(self, kind: str, name: str) -> Object:
        (found,) = [each for each in self.objects if (each["kind"], each["metadata"]["name"]) == (kind, name)]
        return found

    def files(self, kind: str, name: str) -> dict[str, str]:
        data = self.get(kind, name)["data"]
        return {key: base64.b64decode(value).decode() for key, value in data.items()} if kind == "Secret" else data

    def host_path(self, path: str) -> Path:
        return self.directory / "node" / path.lstrip("/")

    def pod(self, workload: Object, name: str, node: str = "worker-1") -> Container:
        spec = workload["spec"]["template"]["spec"]
        (declared,) = spec["containers"]
        variables = variables_of(declared, {"metadata.name": name, "spec.nodeName": node})
        container = Container(self.names(workload, name), declared["args"], variables)
        container.user = spec["securityContext"]["runAsUser"]
        claims = workload["spec"].get("volumeClaimTemplates", [])
        volumes = {claim["metadata"]["name"]: {} for claim in claims} | {each["name"]: each for each in spec["volumes"]}
        for mount in declared["volumeMounts"]:
            source = self.provide(volumes[mount["name"]], self.directory / name / mount["name"])
            (container.read_only if mount.get("readOnly") else container.writable)[mount["mountPath"]] = source
        return container

    def names(self, workload: Object, pod: str) -> list[str]:
        """A pod that is not ready has a name in DNS only if a headless Service selects and publishes it."""
        if "serviceName" not in workload["spec"]:
            return [pod]
        service = workload["spec"]["serviceName"]
        spec = self.get("Service", service)["spec"]
        assert spec["clusterIP"] == "None"
        assert spec["publishNotReadyAddresses"]
        assert spec["selector"].items() <= workload["spec"]["template"]["metadata"]["labels"].items()
        return [f"{pod}.{service}.{self.namespace}.svc.cluster.local"]

    def provide(self, volume: Object, directory: Path) -> Path:
        if "hostPath" in volume:
            directory = self.host_path(volume["hostPath"]["path"])
        directory.mkdir(parents=True, exist_ok=True)
        if source := volume.get("configMap"):
            project(self.files("ConfigMap", source["name"]), source, directory)
        if source := volume.get("secret"):
            project(self.files("Secret", source["secretName"]), source, directory)
        return directory


def variables_of(container: Object, fields: dict[str, str]) -> dict[str, str]:
    variables: dict[str, str] = {}
    for variable in container["env"]:
        if "valueFrom" in variable:
            value = fields[variable["valueFrom"]["fieldRef"]["fieldPath"]]
        else:
            value = re.sub(r"\$\((\w+)\)", lambda reference: variables[reference[1]], variable["value"])
        variables[variable["name"]] = value
    return variables


def project(files: dict[str, str], source: Object, directory: Path) -> None:
    """Writes the files of a ConfigMap or Secret, which Kubernetes makes links into a hidden directory."""
    (directory / "..data").mkdir(exist_ok=True)
    for item in source.get("items") or [{"key": key, "path": key} for key in files]:
        hidden, link = directory / "..data" / item["path"], directory / item["path"]
        hidden.write_text(files[item["key"]])
        hidden.chmod(source.get("defaultMode", 0o644))
        link.unlink(missing_ok=True)
        link.symlink_to(hidden.relative_to(directory))


def passes(container: Container, workload: Object, probe_name: str) -> bool:
    (declared,) = workload["spec"]["template"]["spec"]["containers"]
    probe = declared[probe_name]
    if "exec" in probe:
        return container.succeeds(probe["exec"]["command"])
    ports = {port["name"]: port["containerPort"] for port in declared["ports"]}
    assert ports[probe["httpGet"]["port"]] == 8080
    return bool(container.node().request(probe["httpGet"]["path"]))
