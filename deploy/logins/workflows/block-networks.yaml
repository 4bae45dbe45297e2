name: Block networks that guess passwords
conditions:
  - rule:=ssh-networks
workflow:
  - action: {verb: block, target: "{{ labels.src_net }}:/64", for: 10m, level: automatic, sites: all}
