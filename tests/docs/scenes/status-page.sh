start_node
for check in website checkout payments; do
    echo "{name: $check, heartbeat: 1h}" | vigil checks save "$check" - --activate
    curl "$(vigil checks url "$check")"
done
