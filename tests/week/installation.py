"""What an operator installs on a machine: Vigil by the production checklist, and the programs that feed it."""

import shlex

from clock import FAKETIME
from machine import Machine
from tools import SHARED, SOURCES


def url_of(site: str) -> str:
    return f"https://{site}.example.org:8080"


def install_package(machine: Machine) -> None:
    machine.run("apt-get install -qq -y --no-install-recommends /week/vigil.deb; systemctl stop vigil")
    variables = shlex.join(f"{name}={value}" for name, value in FAKETIME.items())
    machine.write("/usr/local/bin/vigil", f'#!/bin/sh\nexec env {variables} /usr/bin/vigil "$@"\n')
    machine.run("chmod +x /usr/local/bin/vigil")


def prepare_site(machine: Machine) -> None:
    machine.boot("/var/lib/vigil", "/mnt/backup")
    install_package(machine)
    machine.copy("vigil.service.conf", "/etc/systemd/system/vigil.service.d/override.conf")
    _, login_sources = (SHARED / "logins/sources.yaml").read_text().split("sources:\n")
    machine.write("/etc/vigil/vigil.yaml", (SOURCES / "files/vigil.yaml").read_text() + login_sources)
    variables = {
        "VIGIL_NAME": machine.name,
        "VIGIL_WEB__PUBLIC_URL": url_of(machine.name),
        "NTFY_URL": "https://ntfy.example.org",
        "NTFY_TOKEN": "the-token-of-the-week",
        "AWS_ACCESS_KEY_ID": "test",
        "AWS_SECRET_ACCESS_KEY": "test-secret",
    }
    machine.write("/etc/vigil/vigil.env", assignments(variables))
    machine.run(f"""
        install -d -o vigil -g vigil -m 0700 /mnt/backup/vigil
        install -g vigil -m 0640 /week/join.secret /week/admin.password /etc/vigil/
        install -g vigil -m 0640 /week/{machine.name}.crt /etc/vigil/tls.crt
        install -g vigil -m 0640 /week/{machine.name}.key /etc/vigil/tls.key
        openssl rand -hex 32 | install -o vigil -m 0600 /dev/stdin /etc/vigil/disk.key
        systemctl daemon-reload
        vigil config check --env-file /etc/vigil/vigil.env /etc/vigil/vigil.yaml
    """)


def start_node(machine: Machine) -> None:
    machine.run(f"systemctl start vigil; cp /var/lib/vigil/node.key /week/{machine.name}.node.key")


def start_agents(machine: Machine) -> None:
    machine.copy("rsyslog.conf", "/etc/rsyslog.d/vigil.conf")
    machine.fake_time_of("rsyslog")
    collectors = "--collector.disable-defaults --collector.cpu --collector.loadavg --collector.meminfo"
    machine.write("/etc/default/prometheus-node-exporter", assignments({"ARGS": collectors}))
    machine.write("/etc/systemd/system/till.service", "[Service]\nExecStart=python3 /opt/week/programs/till.py\n")
    # The kernel and its timestamps belong to the real machine, so rsyslog itself dates the messages, as of sshd.
    machine.run("""
        sed -i -e '/imklog/d' -e 's/load="imuxsock"/& SysSock.UseSysTimeStamp="off"/' /etc/rsyslog.conf
        systemctl daemon-reload
        systemctl restart rsyslog ssh prometheus-node-exporter till
    """)


def start_shop(machine: Machine) -> None:
    token = (SHARED / "agents.token").read_text().strip()
    variables = {
        "PYTHONPATH": "/opt/modules",
        "OTEL_SERVICE_NAME": "shop",
        "OTEL_EXPORTER_OTLP_PROTOCOL": "http/protobuf",
        "OTEL_EXPORTER_OTLP_ENDPOINT": url_of(machine.name),
        "OTEL_EXPORTER_OTLP_CERTIFICATE": "/week/authority.crt",
        "OTEL_EXPORTER_OTLP_HEADERS": f"authorization=Bearer%20{token}",
        "OTEL_METRIC_EXPORT_INTERVAL": "10000",
    }
    machine.write("/etc/default/shop", assignments(variables))
    machine.copy("shop.service", "/etc/systemd/system/shop.service")
    machine.fake_time_of("shop")
    machine.copy("shop.nginx", "/etc/nginx/conf.d/shop.conf")
    machine.fake_time_of("nginx")
    # Both nginx and PostgreSQL clear the environment of their processes.
    machine.write("/etc/nginx/modules-enabled/time.conf", "".join(f"env {name};\n" for name in FAKETIME))
    machine.write("/etc/postgresql/15/main/environment", assignments(FAKETIME))
    machine.write("/etc/postgresql/15/main/conf.d/shop.conf", "port = 5432\nlog_statement = all\n")
    machine.run("systemctl daemon-reload; systemctl start postgresql@15-main shop nginx")


def assignments(variables: dict[str, str]) -> str:
    return "".join(f"{name}='{value}'\n" for name, value in variables.items())
