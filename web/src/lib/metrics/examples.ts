// Settings that the empty pages suggest.

export const SCRAPE_EXAMPLE = `scrape:
  scrape_configs:
    - job_name: node
      static_configs:
        - targets: ["localhost:9100"]`;
