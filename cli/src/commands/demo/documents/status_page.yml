title: Example Shop
url: $URL/status/shop
zone: Europe/Berlin
components:
  - {name: Website, checks: [website]}
  - {name: Support}
