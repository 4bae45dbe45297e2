printf 'lake: {to: "file:///mnt/lake"}\n' > vigil.yaml
mkdir /mnt/lake
vigil up --name hq
