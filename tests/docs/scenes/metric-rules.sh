start_node
cp "$(grep -l '^groups:' blocks/*.yaml)" hosts.yml
