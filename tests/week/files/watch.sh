# What Ada lets the sites watch, once the shop runs.
# shellcheck shell=bash
vigil rules import /week/logins/rules --activate
vigil rules import /opt/week/files/host-silent.yml --activate
vigil rules import /opt/week/files/exporters.yml --activate

vigil checks save shop - --activate <<'END'
name: Shop
http: http://shop.example.org/
quorum: 2
END

vigil status-pages save main - --activate <<'END'
title: Example Shop
url: https://site-a.example.org:8443
components:
  - {name: Website, checks: [shop]}
END

vigil workflows save shop-down - --activate <<'END'
name: Tell the team that the shop is down
conditions: ["check:=shop"]
workflow:
  - notify: team
END
