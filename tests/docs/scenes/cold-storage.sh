printf 'archive: {to: "file:///mnt/archive", after: 30d}\n' > vigil.yaml
mkdir /mnt/archive
start_node
