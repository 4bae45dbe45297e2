variable "nodes" {
  description = "The name of each node, and the DNS name or fixed IPv4 address at which its peers reach it."
  type        = map(string)
  validation {
    condition     = alltrue([for name, address in var.nodes : can(regex("^[\\w.-]{1,64} [\\w.-]+$", "${name} ${address}"))])
    error_message = "Names and addresses may have only letters, digits, dots, dashes and underscores."
  }
}

variable "founder" {
  description = "The node that founds the cluster and creates the first credentials."
  type        = string
}

variable "package_url" {
  description = "Where the machines download the .deb."
  type        = string
}

variable "package_sha256" {
  description = "The checksum of the .deb."
  type        = string
  validation {
    condition     = can(regex("^[0-9a-f]{64}$", var.package_sha256))
    error_message = "The checksum must be 64 hexadecimal digits in lower case."
  }
}

variable "secret_command" {
  description = "A shell script that prints the secret named by $1: join-secret, admin-password or tokens. Each machine runs it as root, so that no secret is in the state or in user data."
  type        = string
  default     = null
}

variable "join_secret" {
  description = "A random secret. Whoever has it can join the cluster."
  type        = string
  default     = null
  sensitive   = true
  validation {
    condition     = var.join_secret == null ? true : length(var.join_secret) >= 32
    error_message = "The secret must have at least 32 characters."
  }
}

variable "admin" {
  description = "The name of the first administrator."
  type        = string
  default     = "admin"
}

variable "admin_password" {
  description = "The first password of that administrator."
  type        = string
  default     = null
  sensitive   = true
}

variable "tokens" {
  description = "Tokens by name. A secret is vigil_token_ and at least 32 random letters and digits."
  type        = map(object({ role = string, secret = string }))
  default     = {}
  sensitive   = true
}

variable "settings" {
  description = "Merged into vigil.yaml. Without tls_cert and tls_key, a node serves HTTPS with a certificate of its own."
  type        = any
  default     = {}
  # The merge is shallow, so these keys would replace all that forms the cluster and protects it.
  validation {
    condition     = !can(var.settings.join) && !can(var.settings.bootstrap)
    error_message = "The module sets join and bootstrap itself."
  }
}
