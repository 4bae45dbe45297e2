# Nothing listens at the target, so its job is degraded.
echo "scrape: {scrape_configs: [{job_name: web, scrape_interval: 1s, static_configs: [{targets: ['127.0.0.1:9100']}]}]}" > vigil.yaml
start_node
eventually prints web vigil promql up
cp "$(grep -l '^groups:' blocks/*.yaml)" hosts.yml
