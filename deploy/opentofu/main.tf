# Renders cloud-init user data for Debian or Ubuntu machines that form one cluster. It needs no provider.

terraform {
  required_version = ">= 1.3"
}

locals {
  # In memory, and readable only by root until install.sh has created the user that may read the files.
  staging = "/run/vigil-setup"

  shared_settings = {
    http = "0.0.0.0:8080"
    tls  = !can(var.settings.tls_cert)
    join = {
      secret_file = "/etc/vigil/secrets/join-secret"
      url         = [for address in values(var.nodes) : "https://${address}:8080"]
      founder     = var.founder
    }
  }

  # Only the founder reads the first credentials, so no other machine gets them.
  founder_settings = {
    bootstrap = {
      admin               = var.admin
      admin_password_file = "/etc/vigil/secrets/admin-password"
      tokens_file         = "/etc/vigil/secrets/tokens"
    }
  }
  founder_files = {
    "secrets/admin-password" = var.admin_password == null ? "" : var.admin_password
    "secrets/tokens"         = join("", [for name, token in var.tokens : "${name} ${token.role} ${token.secret}\n"])
  }

  settings = {
    for name, address in var.nodes : name => merge(
      local.shared_settings,
      name == var.founder ? local.founder_settings : {},
      var.settings,
      { name = name, peers = merge(try(var.settings.peers, {}), { advertise = "${address}:7701" }) },
    )
  }

  files = {
    for name in keys(var.nodes) : name => merge(
      {
        "install.sh"          = file("${path.module}/install.sh")
        "vigil.yaml"          = yamlencode(local.settings[name])
        "secrets/join-secret" = var.join_secret == null ? "" : var.join_secret
      },
      var.secret_command == null ? {} : { "fetch-secret.sh" = var.secret_command },
      name == var.founder ? local.founder_files : {},
    )
  }
}

output "user_data" {
  description = "The cloud-init user data of each node, by name."
  sensitive   = true
  value = {
    for name, files in local.files : name => "#cloud-config\n${yamlencode({
      package_update = true
      packages       = ["ca-certificates", "curl"]
      write_files    = [for path, content in files : { path = "${local.staging}/${path}", content = content, permissions = "0600" }]
      runcmd         = [["sh", "${local.staging}/install.sh", var.package_url, var.package_sha256]]
    })}"
  }

  precondition {
    condition     = contains(keys(var.nodes), var.founder)
    error_message = "The founder must be one of the nodes."
  }

  precondition {
    condition = (
      var.secret_command == null
      ? var.join_secret != null && var.admin_password != null
      : var.join_secret == null && var.admin_password == null && length(var.tokens) == 0
    )
    error_message = "Set either secret_command, or join_secret, admin_password and any tokens."
  }
}
