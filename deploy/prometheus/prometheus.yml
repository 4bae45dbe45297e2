# Scrapes every node, since each has its own view of the cluster. The alerts expect the job name `vigil`.
rule_files:
  - alerts.yml

scrape_configs:
  - job_name: vigil
    scrape_interval: 30s
    scheme: https
    authorization:
      # vigil token create prometheus --role operator
      credentials_file: vigil.token
    static_configs:
      - targets: [site-a.example.com:8080, site-b.example.com:8080, site-c.example.com:8080]
