var e=`scrape:
  scrape_configs:
    - job_name: node
      static_configs:
        - targets: ["localhost:9100"]`;export{e as t};