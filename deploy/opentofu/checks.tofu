# Only OpenTofu reads this file. The module also supports versions of Terraform that have no checks.

check "secrets" {
  assert {
    condition     = var.secret_command != null
    error_message = "Vigil's secrets are in the state, and in user data that any program on a machine may read. Use secret_command."
  }
}
