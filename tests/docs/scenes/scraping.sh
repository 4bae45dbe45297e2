# Targets are listed by their addresses, and the first one answers.
read -r running stopped < <(printf '%s\n' http://db-1.example.org:9100 http://db-2.example.org:9100 | sort | xargs)
start_receiver "${running#*//}"
block_with 'scrape_interval: 15s' | sed "s/targets: .*/targets: ['${running#*//}', '${stopped#*//}']/" > vigil.yaml
start_node
