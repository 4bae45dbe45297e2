//! What a process learns from running in a pod of Kubernetes.

/// Returns the address that Kubernetes gives to every container.
pub(crate) fn api_server_url() -> Option<String> {
    let variable = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
    let host = variable("KUBERNETES_SERVICE_HOST")?;
    let port = variable("KUBERNETES_SERVICE_PORT").unwrap_or_else(|| "443".to_owned());
    let is_ipv6 = host.contains(':');
    Some(if is_ipv6 { format!("https://[{host}]:{port}") } else { format!("https://{host}:{port}") })
}
