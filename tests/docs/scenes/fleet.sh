vigil up --name hq
block_with 'labels: {kind: shop, region' > shop.yaml
VIGIL_CONFIG=shop.yaml add_member shop-1 127.0.0.1:8081 127.0.0.1:7703
add_member kiosk 127.0.0.1:8082 127.0.0.1:7705 --restricted
eventually prints kind=shop vigil fleet
